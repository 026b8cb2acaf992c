package hostile

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"namesrv/systemtest/harness"
)

// TestTinyIPFragments promises that a port limits the memory of packets that were split into IP fragments of 8 bytes. Such a
// packet takes a hundred times its size. Each one arrives out of order, so the server cannot read it. The test uses the admin
// port, because it keeps idle connections open. The peer port and the connections to brokers share its limit.
func TestTinyIPFragments(t *testing.T) {
	const conns, bytes, limit = 30, 12_000, 8 * mib // each packet takes about 1 MiB
	harness.NeedProgram(t, "ss", "iproute2")
	harness.Parallel(t)
	raw := rawSocket(t)
	n := harness.StartNode(t, "n1")
	for id := range uint16(conns) {
		c := harness.DialTCP(t, n.Admin)
		sendOnly(c, []byte("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"))
		if _, err := c.Read(make([]byte, 4096)); err != nil {
			t.Fatal(err)
		}
		sendInFragments(t, raw, c, id+1, packetAfterGap(t, c, bytes))
	}
	harness.Eventually(t, 20*time.Second, "the kernel has freed most packets", func() error {
		if held := receivedAt(t, n.Admin); held > limit {
			return fmt.Errorf("it holds %d MiB", held/mib)
		}
		return nil
	})
	if harness.Metric(t, n, "namesrv_full_buffer_resets_total") == 0 {
		t.Error("no connection was reset")
	}
	harness.Put(t, n.Client, "after", "the attack")
}

// rawSocket returns a socket that sends IP packets with headers of the caller's choice.
func rawSocket(t *testing.T) int {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err != nil {
		harness.NeedFault(t, fmt.Errorf("%w: a raw socket needs root: %w", harness.ErrUnable, err))
	}
	t.Cleanup(func() { unix.Close(fd) })
	return fd
}

// receiveMemory finds the memory of a socket's received packets in the output of ss.
var receiveMemory = regexp.MustCompile(`skmem:\(r(\d+)`)

// receivedAt returns the memory of the received packets of all connections to an address.
func receivedAt(t *testing.T, addr string) (total int) {
	t.Helper()
	table, err := exec.Command("ss", "--tcp", "--all", "--memory", "--numeric", "src", addr).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, found := range receiveMemory.FindAllSubmatch(table, -1) {
		bytes, _ := strconv.Atoi(string(found[1]))
		total += bytes
	}
	return total
}

// packetAfterGap returns a TCP packet for a connection. Its data begins 100 bytes after those that the server expects next.
func packetAfterGap(t *testing.T, c net.Conn, bytes int) []byte {
	t.Helper()
	const header, receiveQueue, sendQueue, flagACK = 20, 1, 2, 0x10
	from, to := endsOf(c)
	packet := make([]byte, header+bytes)
	binary.BigEndian.PutUint16(packet[0:], from.Port())
	binary.BigEndian.PutUint16(packet[2:], to.Port())
	binary.BigEndian.PutUint32(packet[4:], nextSequenceNumber(t, c, sendQueue)+100)
	binary.BigEndian.PutUint32(packet[8:], nextSequenceNumber(t, c, receiveQueue))
	packet[12], packet[13], packet[14] = header/4<<4, flagACK, 0xff // header length, flags, window
	pseudoHeader := binary.BigEndian.AppendUint16(slices.Concat(from.Addr().AsSlice(), to.Addr().AsSlice(), []byte{0, unix.IPPROTO_TCP}), uint16(len(packet)))
	binary.BigEndian.PutUint16(packet[16:], checksum(append(pseudoHeader, packet...)))
	return packet
}

func endsOf(c net.Conn) (from, to netip.AddrPort) {
	return netip.MustParseAddrPort(c.LocalAddr().String()), netip.MustParseAddrPort(c.RemoteAddr().String())
}

// nextSequenceNumber reads a sequence number of a connection. Linux reveals it only in the mode for repairing connections.
func nextSequenceNumber(t *testing.T, c net.Conn, queue int) uint32 {
	t.Helper()
	socket, err := c.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	number := 0
	_ = socket.Control(func(fd uintptr) { // if one of the options fails, the query fails, too
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, unix.TCP_REPAIR_ON)
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR_QUEUE, queue)
		number, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_QUEUE_SEQ)
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, unix.TCP_REPAIR_OFF_NO_WP)
	})
	if err != nil {
		t.Fatal(err)
	}
	return uint32(number)
}

// checksum returns the Internet checksum (RFC 1071) of an even number of bytes.
func checksum(data []byte) uint16 {
	sum := 0
	for word := range slices.Chunk(data, 2) {
		sum += int(binary.BigEndian.Uint16(word))
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum)
}

// sendInFragments sends a TCP packet of a connection over a raw socket, in IP fragments of 8 bytes with the given ID.
func sendInFragments(t *testing.T, raw int, c net.Conn, id uint16, packet []byte) {
	t.Helper()
	const size, moreFragments = 8, 0x2000
	from, to := endsOf(c)
	header := slices.Concat([]byte{0x45, 0, 0, 0, 0, 0, 0, 0, 64, unix.IPPROTO_TCP, 0, 0}, from.Addr().AsSlice(), to.Addr().AsSlice()) // Linux adds length and checksum
	binary.BigEndian.PutUint16(header[4:], id)
	for at := 0; at < len(packet); at += size {
		offset := uint16(at / size)
		if at+size < len(packet) {
			offset |= moreFragments
		}
		binary.BigEndian.PutUint16(header[6:], offset)
		fragment := slices.Concat(header, packet[at:min(at+size, len(packet))])
		if err := unix.Sendto(raw, fragment, 0, &unix.SockaddrInet4{Addr: to.Addr().As4()}); err != nil {
			t.Fatal(err)
		}
	}
}
