package access

import (
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"namesrv/internal/util/input"
	"namesrv/remoting/protocol"
)

// Keys contains the secret of each key, by its name. RocketMQ calls them secretKey and accessKey.
type Keys map[string]string

// ParseKeys reads lines of the form "NAME SECRET". Empty lines and lines that begin with # are ignored. An error never
// repeats a line, because it could contain a secret.
func ParseKeys(text string) (Keys, error) {
	keys := make(Keys)
	for i, line := range strings.Split(text, "\n") {
		words := strings.FieldsFunc(line, input.IsSpace)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if hasComment := len(words) > 2 && strings.HasPrefix(words[2], "#"); hasComment { // a secret may itself begin with #
			words = words[:2]
		}
		if !utf8.ValidString(strings.Join(words, " ")) {
			return nil, fmt.Errorf("line %d is not valid UTF-8: convert the file, "+
				"because RocketMQ encodes secrets as UTF-8", i+1)
		}
		if len(words) != 2 {
			return nil, fmt.Errorf("line %d: expected a name and a secret, separated by a space and optionally followed by a # comment", i+1)
		}
		if err := CheckName(words[0]); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		if _, taken := keys[words[0]]; taken {
			return nil, fmt.Errorf("line %d: duplicate key name", i+1)
		}
		keys[words[0]] = words[1]
	}
	return keys, nil
}

// Names returns the sorted names of the keys.
func (k Keys) Names() []string { return slices.Sorted(maps.Keys(k)) }

// Fingerprint returns a hash that is equal for equal keys and an equal salt.
func (k Keys) Fingerprint(salt string) string {
	sum := hmac.New(sha256.New, []byte(salt))
	for _, name := range k.Names() {
		fmt.Fprintln(sum, name, k[name])
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// Header fields with which RocketMQ programs sign a request.
const (
	fieldKey       = "AccessKey"
	fieldSignature = "Signature"
)

// unsignedFields lists the fields that some programs send, but do not sign: Java clients add the zone after signing, and
// the Go client leaves out its token. Brokers sign everything.
var unsignedFields = [][]string{{"__ZONE_NAME", "__ZONE_MODE"}, {"SecurityToken"}}

// signer returns the name of the key that has signed a request. If there is none, the second result says why. It names
// only known keys, because a program may have its secret in the wrong field.
func (k Keys) signer(req *protocol.Command) (name, problem string) {
	name = req.ExtFields[fieldKey]
	secret, known := k[name]
	switch {
	case name == "":
		return "", "the request is not signed"
	case !known:
		return "", "the request is signed with a key that this peer does not have"
	case isSigned(req, secret, nil):
		return name, ""
	}
	isSent := func(field string) bool { _, sent := req.Field(field); return sent }
	for _, leftOut := range unsignedFields {
		if req.Code != protocol.RegisterBroker && slices.ContainsFunc(leftOut, isSent) && isSigned(req, secret, leftOut) {
			return name, ""
		}
	}
	return "", "the request is signed with the wrong secret for key " + name
}

func isSigned(req *protocol.Command, secret string, leftOut []string) bool {
	return hmac.Equal([]byte(req.ExtFields[fieldSignature]), []byte(signature(req, secret, leftOut)))
}

// signature computes RocketMQ's signature: an HMAC-SHA1 of the values of the header fields, sorted by name, and the body.
func signature(req *protocol.Command, secret string, leftOut []string) string {
	sum := hmac.New(sha1.New, []byte(secret))
	for _, name := range slices.Sorted(maps.Keys(req.ExtFields)) {
		if name != fieldSignature && !slices.Contains(leftOut, name) {
			_, _ = io.WriteString(sum, req.ExtFields[name]) // writing to a hash cannot fail
		}
	}
	sum.Write(req.Body)
	return base64.StdEncoding.EncodeToString(sum.Sum(nil))
}

// Sign signs a request as RocketMQ programs do.
func Sign(req *protocol.Command, name, secret string) {
	if req.ExtFields == nil {
		req.ExtFields = make(map[string]string)
	}
	req.ExtFields[fieldKey] = name
	req.ExtFields[fieldSignature] = signature(req, secret, nil)
}
