package handshake

import (
	"crypto"
	"crypto/des"
	_ "crypto/md5" // for crypto.MD5
	"crypto/rc4"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"slices"
)

// oldMethods contains the methods of "openssl pkcs8 -v1" by their object identifiers, except those with RC2.
var oldMethods = map[string]func(s pkcs12Secret, data []byte) ([]byte, error){
	"1.2.840.113549.1.5.3":    func(s pkcs12Secret, data []byte) ([]byte, error) { return s.pbes1(crypto.MD5, data) },
	"1.2.840.113549.1.5.10":   func(s pkcs12Secret, data []byte) ([]byte, error) { return s.pbes1(crypto.SHA1, data) },
	"1.2.840.113549.1.12.1.1": func(s pkcs12Secret, data []byte) ([]byte, error) { return s.rc4(16, data) },
	"1.2.840.113549.1.12.1.2": func(s pkcs12Secret, data []byte) ([]byte, error) { return s.rc4(5, data) },
	"1.2.840.113549.1.12.1.3": func(s pkcs12Secret, data []byte) ([]byte, error) { return s.tripleDES(24, data) },
	"1.2.840.113549.1.12.1.4": func(s pkcs12Secret, data []byte) ([]byte, error) { return s.tripleDES(16, data) },
}

func decryptOld(key encryptedKey, password string) ([]byte, error) {
	method := oldMethods[key.Algorithm.Algorithm.String()]
	if method == nil {
		return nil, fmt.Errorf(`%w: algorithm %s is not supported: convert the key with "openssl pkcs8 -topk8 -v2 aes256"`, errEncryption, key.Algorithm.Algorithm)
	}
	var p struct {
		Salt       []byte
		Iterations int
	}
	if _, err := asn1.Unmarshal(key.Algorithm.Parameters.FullBytes, &p); err != nil {
		return nil, fmt.Errorf("%w: invalid parameters: %w", errEncryption, err)
	}
	if err := checkIterations(p.Iterations); err != nil {
		return nil, err
	}
	return method(pkcs12Secret{password: password, salt: p.Salt, iterations: p.Iterations}, key.Data)
}

// pbes1 decrypts with DES (RFC 8018, section 6.1).
func (s pkcs12Secret) pbes1(hash crypto.Hash, data []byte) ([]byte, error) {
	sum, h := append([]byte(s.password), s.salt...), hash.New()
	for range s.iterations {
		h.Reset()
		h.Write(sum)
		sum = h.Sum(sum[:0])
	}
	mode, err := cbc(des.NewCipher, sum[:8], sum[8:16])
	if err != nil {
		return nil, err
	}
	return decryptBlocks(mode, data)
}

// tripleDES decrypts as in RFC 7292, appendix C. A key of 16 bytes repeats its first half.
func (s pkcs12Secret) tripleDES(size int, data []byte) ([]byte, error) {
	key := slices.Repeat(s.derive(pkcs12ForKey, size), 2)[:tripleDESKey]
	mode, err := cbc(des.NewTripleDESCipher, key, s.derive(pkcs12ForIV, des.BlockSize))
	if err != nil {
		return nil, err
	}
	return decryptBlocks(mode, data)
}

func (s pkcs12Secret) rc4(size int, data []byte) ([]byte, error) {
	stream, err := rc4.NewCipher(s.derive(pkcs12ForKey, size))
	if err != nil {
		return nil, err
	}
	plain := make([]byte, len(data))
	stream.XORKeyStream(plain, data)
	if _, err := x509.ParsePKCS8PrivateKey(plain); err != nil {
		return nil, ErrKeyPassword
	}
	return plain, nil
}
