package fsm

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"strconv"
	"testing"
)

// TestRandomNamesAreCompressed protects brokers with very many generated topics, whose registrations must fit into
// [MaxCommand]. Such names hardly repeat, so they shrink only because they use few different characters.
func TestRandomNamesAreCompressed(t *testing.T) {
	alphabets := []struct {
		name       string
		encode     func([]byte) string
		maxPercent int // of the length of the names
	}{
		{"hexadecimal", hex.EncodeToString, 58},
		{"base64", base64.RawURLEncoding.EncodeToString, 82},
	}
	for _, alphabet := range alphabets {
		t.Run(alphabet.name, func(t *testing.T) {
			names := make([]string, 3000)
			for i := range names {
				sum := sha256.Sum256([]byte(strconv.Itoa(i)))
				names[i] = alphabet.encode(sum[:])
			}
			size := len(RegisterBroker(reg("b", 0, "A", topics(names...))).Encode(Level))
			if limit := len(names) * len(names[0]) * alphabet.maxPercent / 100; size > limit {
				t.Errorf("the registration takes %d bytes in the log, want at most %d", size, limit)
			}
		})
	}
}
