package pemfile

import (
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"namesrv/internal/util/input"
)

// MaxSize is the maximum size of a file in bytes. The list of all certificates that an operating system trusts has a
// quarter of a MiB.
const MaxSize = 8 << 20

// marker matches the first and the last line of a block. For the blocks that we use, it also matches wrong dashes,
// spaces and lower case, so that such a block is not skipped.
var marker = regexp.MustCompile(`-----(BEGIN|END) [A-Z0-9 ]+-----|(?i:-----(BEGIN|END) CERTIFICATE-----)|` +
	`\p{Pd}{2,5} ?(BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY) ?\p{Pd}{1,5}`)

var comment = regexp.MustCompile(`(?m)^[ \t]*#.*`)

// Read returns the blocks of a file. It ignores the text between them, and lines that begin with #. A block that does
// not decode is an error.
func Read(path string) ([]*pem.Block, error) {
	text, err := input.ReadText(path, MaxSize)
	if err != nil {
		return nil, err
	}
	text = comment.ReplaceAllString(text, "")
	var blocks []*pem.Block
	// pem.Decode silently skips to the next valid block, so it gets one block at a time.
	for pair := range slices.Chunk(marker.FindAllStringIndex(text, -1), 2) {
		start, end := pair[0][0], pair[len(pair)-1][1]
		block, _ := pem.Decode([]byte(text[start:end]))
		if block == nil {
			return nil, fmt.Errorf("%s: the PEM block at line %d is damaged: it must be base64 between a "+
				"-----BEGIN and an -----END line, without indentation", path, 1+strings.Count(text[:start], "\n"))
		}
		block.Type = strings.TrimSpace(block.Type)
		blocks = append(blocks, block)
	}
	return blocks, nil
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
