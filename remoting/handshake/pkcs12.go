package handshake

import (
	"bytes"
	"crypto/sha1"
	"encoding/binary"
	"math/big"
	"unicode/utf16"
)

// PKCS #12 derives several keys from one password. These numbers say what a key is for (RFC 7292, appendix B.3).
const (
	pkcs12ForKey byte = 1
	pkcs12ForIV  byte = 2
)

const (
	sha1Block    = 64 // block size of SHA-1 in bytes; v in RFC 7292
	tripleDESKey = 24 // key size of triple DES in bytes
)

// pkcs12Secret holds the input of the key derivation for an encrypted private key.
type pkcs12Secret struct {
	password   string
	salt       []byte
	iterations int
}

// derive returns a key of the given size, with SHA-1 (RFC 7292, appendix B.2). The variables have their names from
// the RFC.
func (s pkcs12Secret) derive(id byte, size int) []byte {
	d := bytes.Repeat([]byte{id}, sha1Block)
	i := append(fillBlocks(s.salt), fillBlocks(bmpString(s.password))...)
	var key []byte
	for len(key) < size {
		a := sha1.Sum(append(bytes.Clone(d), i...))
		for range s.iterations - 1 {
			a = sha1.Sum(a[:])
		}
		key = append(key, a[:]...)
		b := new(big.Int).SetBytes(bytes.Repeat(a[:], 4)[:sha1Block])
		b.Add(b, big.NewInt(1))
		for at := 0; at < len(i); at += sha1Block {
			addTo(i[at:at+sha1Block], b)
		}
	}
	return key[:size]
}

// fillBlocks repeats b until the result fills whole SHA-1 blocks. An empty b stays empty.
func fillBlocks(b []byte) []byte {
	if len(b) == 0 {
		return nil
	}
	size := (len(b) + sha1Block - 1) / sha1Block * sha1Block
	return bytes.Repeat(b, size/len(b)+1)[:size]
}

// addTo adds n to the big-endian number in block. It ignores an overflow.
func addTo(block []byte, n *big.Int) {
	sum := new(big.Int).SetBytes(block)
	sum.Add(sum, n)
	sum.SetBit(sum, 8*sha1Block, 0) // clears the overflow bit
	sum.FillBytes(block)
}

// bmpString encodes a password as Java and OpenSSL do: in UTF-16, with a zero at the end.
func bmpString(text string) []byte {
	b, _ := binary.Append(nil, binary.BigEndian, append(utf16.Encode([]rune(text)), 0)) // ignore the error, which is always nil for numbers of a fixed size
	return b
}
