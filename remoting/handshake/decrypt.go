package handshake

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"hash"
)

// errEncryption is wrapped by all errors about a private key whose encryption is unsupported or malformed.
var errEncryption = errors.New("cannot decrypt the private key")

// maxIterations limits the iterations that derive a key from a password. A damaged file could otherwise keep a
// processor busy for minutes. The default of OpenSSL is 2,048, and recommendations for passwords are below a million.
const maxIterations = 10_000_000

// encryptedKey is EncryptedPrivateKeyInfo of RFC 5958.
type encryptedKey struct {
	Algorithm pkix.AlgorithmIdentifier
	Data      []byte
}

var (
	oidPBES2    = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBKDF2   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 12}
	oidHMACSHA1 = asn1.ObjectIdentifier{1, 2, 840, 113549, 2, 7}
)

// decryptKey decrypts a PKCS#8 private key and returns it in PKCS#8 format. It supports PBES2 (RFC 8018) and
// the older methods in oldMethods.
func decryptKey(der []byte, password string) ([]byte, error) {
	var encrypted encryptedKey
	if rest, err := asn1.Unmarshal(der, &encrypted); err != nil || len(rest) > 0 {
		return nil, fmt.Errorf("%w: not a valid EncryptedPrivateKeyInfo structure", errEncryption)
	}
	if !encrypted.Algorithm.Algorithm.Equal(oidPBES2) {
		return decryptOld(encrypted, password)
	}
	mode, err := pbes2(encrypted.Algorithm.Parameters.FullBytes, password)
	if err != nil {
		return nil, err
	}
	return decryptBlocks(mode, encrypted.Data)
}

// decryptBlocks decrypts data and removes the padding. If the padding or the decrypted key is malformed, it returns
// ErrKeyPassword, because then the password was wrong.
func decryptBlocks(mode cipher.BlockMode, data []byte) ([]byte, error) {
	size := mode.BlockSize()
	if len(data) == 0 || len(data)%size != 0 {
		return nil, fmt.Errorf("%w: length %d is not a positive multiple of the block size", errEncryption, len(data))
	}
	plain := make([]byte, len(data))
	mode.CryptBlocks(plain, data)
	padding := int(plain[len(plain)-1])
	if padding == 0 || padding > size || !bytes.HasSuffix(plain, bytes.Repeat([]byte{byte(padding)}, padding)) {
		return nil, ErrKeyPassword
	}
	plain = plain[:len(plain)-padding]
	if _, err := x509.ParsePKCS8PrivateKey(plain); err != nil {
		return nil, ErrKeyPassword
	}
	return plain, nil
}

// pbes2 returns the cipher for the method PBES2. It derives the key with PBKDF2.
func pbes2(params []byte, password string) (cipher.BlockMode, error) {
	var scheme struct{ Derivation, Encryption pkix.AlgorithmIdentifier }
	if _, err := asn1.Unmarshal(params, &scheme); err != nil {
		return nil, fmt.Errorf("%w: invalid PBES2 parameters: %w", errEncryption, err)
	}
	if !scheme.Derivation.Algorithm.Equal(oidPBKDF2) {
		return nil, fmt.Errorf("%w: key derivation %s is not supported", errEncryption, scheme.Derivation.Algorithm)
	}
	var derivation struct {
		Salt       []byte
		Iterations int
		KeyLength  int                      `asn1:"optional"`
		PRF        pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	if _, err := asn1.Unmarshal(scheme.Derivation.Parameters.FullBytes, &derivation); err != nil {
		return nil, fmt.Errorf("%w: invalid PBKDF2 parameters: %w", errEncryption, err)
	}
	prf := derivation.PRF.Algorithm
	if len(prf) == 0 {
		prf = oidHMACSHA1
	}
	newHash, keySize, newCipher := hashes[prf.String()], keySizes[scheme.Encryption.Algorithm.String()], aes.NewCipher
	if scheme.Encryption.Algorithm.Equal(oid3DES) {
		newCipher = des.NewTripleDESCipher
	}
	var iv []byte
	if _, err := asn1.Unmarshal(scheme.Encryption.Parameters.FullBytes, &iv); err != nil || newHash == nil || keySize == 0 {
		return nil, fmt.Errorf("%w: cipher %s with %s is not supported", errEncryption, scheme.Encryption.Algorithm, prf)
	}
	if err := checkIterations(derivation.Iterations); err != nil {
		return nil, err
	}
	key, err := pbkdf2.Key(newHash, password, derivation.Salt, derivation.Iterations, keySize)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errEncryption, err)
	}
	return cbc(newCipher, key, iv)
}

var oid3DES = asn1.ObjectIdentifier{1, 2, 840, 113549, 3, 7}

// keySizes contains the key size of each supported cipher, in bytes, by the object identifier of the cipher.
var keySizes = map[string]int{
	"2.16.840.1.101.3.4.1.2":  16,
	"2.16.840.1.101.3.4.1.22": 24,
	"2.16.840.1.101.3.4.1.42": 32,
	oid3DES.String():          24,
}

// hashes contains the hash function of each supported HMAC, by the object identifier of the HMAC.
var hashes = map[string]func() hash.Hash{
	oidHMACSHA1.String():  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
}

func cbc(newCipher func([]byte) (cipher.Block, error), key, iv []byte) (cipher.BlockMode, error) {
	block, err := newCipher(key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errEncryption, err)
	}
	if len(iv) != block.BlockSize() {
		return nil, fmt.Errorf("%w: invalid IV length of %d bytes", errEncryption, len(iv))
	}
	return cipher.NewCBCDecrypter(block, iv), nil
}

func checkIterations(n int) error {
	if n < 1 || n > maxIterations {
		return fmt.Errorf("%w: unsupported iteration count %d", errEncryption, n)
	}
	return nil
}
