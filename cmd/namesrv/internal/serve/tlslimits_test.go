package serve

import "testing"

func TestProtocolsAndCiphersAsFlags(t *testing.T) {
	for name, value := range map[string]string{"tls.protocols": "TLSv1.2,TLSv1.3", "tls.ciphers": "TLS_AES_128_GCM_SHA256,ECDHE-RSA-AES128-GCM-SHA256"} {
		if got := valueIn(mustConfig(t, "-D", name+"="+value), name); got != value {
			t.Errorf("%s=%s, want %s", name, got, value)
		}
	}
}
