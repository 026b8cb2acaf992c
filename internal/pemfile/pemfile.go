package pemfile

import (
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"regexp"
	"strings"

	"namesrv/internal/input"
)

// MaxSize is the maximum size of a file in bytes. The list of all certificates that an operating system trusts has a
// quarter of a MiB.
const MaxSize = 8 << 20

var marker = regexp.MustCompile(`-{3,5} ?(BEGIN|END) ([A-Z0-9 ]*[A-Z0-9]) ?-{3,5}`)

var comment = regexp.MustCompile(`(?m)^[ \t]*#.*`)

// Read returns the blocks of a file. It ignores the text between them, and lines that begin with #. A damaged block is an error.
func Read(path string) ([]*pem.Block, error) {
	text, err := input.ReadText(path, MaxSize)
	if err != nil {
		return nil, err
	}
	text = comment.ReplaceAllString(text, "")
	var blocks []*pem.Block
	for marks := marker.FindAllStringSubmatchIndex(text, -1); len(marks) > 0; marks = marks[2:] {
		var block *pem.Block
		if begin := marks[0]; len(marks) > 1 && text[begin[2]] == 'B' && text[marks[1][2]] == 'E' {
			block = decode(text[begin[4]:begin[5]], text[begin[1]:marks[1][0]])
		}
		if block == nil {
			return nil, fmt.Errorf("%s: the PEM block at line %d is damaged", path, 1+strings.Count(text[:marks[0][0]], "\n"))
		}
		blocks = append(blocks, block)
	}
	return blocks, nil
}

func decode(kind, body string) *pem.Block {
	lines := strings.Split(input.Trim(body), "\n")
	for i, line := range lines {
		lines[i] = input.Trim(line)
	}
	block, _ := pem.Decode(fmt.Appendf(nil, "-----BEGIN %s-----\n%s\n-----END %[1]s-----\n", kind, strings.Join(lines, "\n")))
	return block
}

// Certificate returns the certificate in a block, or nil if the block is of another kind. In a TRUSTED CERTIFICATE of
// OpenSSL, the uses for which it is trusted follow the certificate.
func Certificate(block *pem.Block) (der, uses []byte) {
	switch block.Type {
	case "CERTIFICATE", "X509 CERTIFICATE":
		return block.Bytes, nil
	case "TRUSTED CERTIFICATE":
		uses, _ = asn1.Unmarshal(block.Bytes, new(asn1.RawValue)) // the caller notices damage when it parses der
		return block.Bytes[:len(block.Bytes)-len(uses)], uses
	}
	return nil, nil
}

// Normal returns the blocks of a file in the strict form that crypto/tls reads.
func Normal(path string) ([]byte, error) {
	blocks, err := Read(path)
	var text []byte
	for _, block := range blocks {
		if der, _ := Certificate(block); der != nil {
			block = &pem.Block{Type: "CERTIFICATE", Bytes: der}
		}
		text = append(text, pem.EncodeToMemory(block)...)
	}
	return text, err
}
