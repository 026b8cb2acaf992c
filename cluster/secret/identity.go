package secret

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// keyPurpose is an input of the function that derives a peer's key from the secret. With another text, the same secret
// would give another key. Therefore, if keyPurpose changes, peers can no longer connect to peers of earlier versions.
const keyPurpose = "namesrv peer port, Ed25519 key, version 1"

// ErrOtherSecret is returned if the certificate of the other end belongs to none of the secrets in this peer's secret
// file.
var ErrOtherSecret = errors.New("it does not have this cluster's secret")

// identity contains the keys that a peer derives from its secret file. An identity is never modified: when the file
// changes, a new one replaces it.
type identity struct {
	text     string          // content of the secret file
	own      tls.Certificate // certificate for the key of the first secret
	accepted []ed25519.PublicKey
}

func newIdentity(text string) (*identity, error) {
	secrets, err := parse(text)
	if err != nil {
		return nil, err
	}
	id := &identity{text: text}
	for i, secret := range secrets {
		seed, err := hkdf.Key(sha256.New, []byte(secret), nil, keyPurpose, ed25519.SeedSize)
		if err != nil {
			return nil, fmt.Errorf("derive a key: %w", err)
		}
		key := ed25519.NewKeyFromSeed(seed)
		id.accepted = append(id.accepted, key.Public().(ed25519.PublicKey))
		if i == 0 {
			if id.own, err = selfSigned(key); err != nil {
				return nil, err
			}
		}
	}
	return id, nil
}

// selfSigned makes a certificate that is always valid, so that a peer whose clock is wrong can still connect.
func selfSigned(key ed25519.PrivateKey) (tls.Certificate, error) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: "namesrv peer"},
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
	}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key) // the source of random numbers is nil, because Ed25519 signs without them
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("create the certificate: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

// verify checks that the other end's certificate contains a key that belongs to one of the secrets in this peer's
// secret file. TLS itself checks that the other end has the private half of this key.
func (id *identity) verify(shown []*x509.Certificate) error {
	if len(shown) > 0 {
		key, _ := shown[0].PublicKey.(ed25519.PublicKey)
		if slices.ContainsFunc(id.accepted, func(accepted ed25519.PublicKey) bool { return accepted.Equal(key) }) {
			return nil
		}
	}
	return ErrOtherSecret
}
