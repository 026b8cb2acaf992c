// Package certs creates CAs and certificates as PEM files.
//
// Keys are ECDSA P-256 in PKCS#8 format. The package never replaces an existing file, because other
// machines may have copies of the old certificate.
package certs
