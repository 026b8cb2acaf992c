package harness

import (
	"bufio"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"
)

// StepClock moves the wall clock of one running process forwards or backwards by the given time. It does not affect
// other processes or the monotonic clock. A second call replaces the first one: the times are not added up. StepClock
// needs root, Linux and amd64.
//
// Libfaketime and time namespaces cannot do this for a static Go program. A Go program reads its clocks with a function
// that the kernel provides in the vDSO, a page of code in each process. StepClock overwrites this function through
// /proc/PID/mem. The new code makes the real system call and adds the given time to the result.
func StepClock(pid int, step time.Duration) error {
	if runtime.GOARCH != "amd64" || os.Geteuid() != 0 {
		return fmt.Errorf("%w: a step of one process's clock needs root and amd64", ErrUnable)
	}
	from, to, err := findVDSO(pid)
	if err != nil {
		return err
	}
	mem, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer mem.Close()
	image := make([]byte, to-from)
	if _, err := mem.ReadAt(image, int64(from)); err != nil {
		return fmt.Errorf("read the vDSO: %w", err)
	}
	at, err := symbolOffset(image, "__vdso_clock_gettime")
	if err != nil {
		return err
	}
	_, err = mem.WriteAt(steppedClock(int32(step/time.Second)), int64(from+at))
	return err
}

// steppedClock returns machine code for the function clock_gettime(clock, timespec), which gets its arguments in the
// registers edi and rsi. The code adds the given seconds if the clock is CLOCK_REALTIME.
func steppedClock(seconds int32) []byte {
	code := []byte{
		0xb8, 228, 0, 0, 0, // machine instruction: mov eax, SYS_clock_gettime
		0x0f, 0x05, // machine instruction: syscall
		0x85, 0xff, // machine instruction: test edi, edi (CLOCK_REALTIME is 0)
		0x75, 7, // machine instruction: jne (skips the addition)
		0x48, 0x81, 0x06, // machine instruction: add qword [rsi], imm32
	}
	code = binary.LittleEndian.AppendUint32(code, uint32(seconds))
	return append(code, 0xc3) // machine instruction: ret
}

// findVDSO returns the address range of the vDSO in the memory of a process. The vDSO is code that the kernel provides
// to each process.
func findVDSO(pid int) (from, to uint64, err error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return 0, 0, err
	}
	lines := bufio.NewScanner(bytes.NewReader(maps))
	for lines.Scan() {
		if strings.HasSuffix(lines.Text(), "[vdso]") {
			_, err := fmt.Sscanf(lines.Text(), "%x-%x", &from, &to)
			return from, to, err
		}
	}
	return 0, 0, errors.New("no vDSO in the process")
}

// symbolOffset returns the offset of a function from the beginning of the vDSO.
func symbolOffset(image []byte, name string) (uint64, error) {
	file, err := elf.NewFile(bytes.NewReader(image))
	if err != nil {
		return 0, fmt.Errorf("vDSO: %w", err)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return 0, fmt.Errorf("vDSO: %w", err)
	}
	for _, s := range symbols {
		if s.Name == name {
			return s.Value, nil
		}
	}
	return 0, fmt.Errorf("vDSO: no %s", name)
}
