package rocketmq

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
)

// Key is the name and the secret with which a RocketMQ program signs its requests.
type Key struct{ Name, Secret string }

// The super users of a broker with [BrokerConfig.CheckKeys].
var (
	BrokerKey     = Key{"brokers", "secret-of-the-brokers"} // the broker signs with it, and so can the clients of a test
	NameServerKey = Key{"namesrv", "secret-of-the-name-servers"}
)

// Sign signs a request as RocketMQ programs do, unless the key is empty, and returns the request. It does not use the code
// of the name server, so that a mistake in that code cannot stay hidden.
func (k Key) Sign(f *Frame) *Frame {
	if k == (Key{}) {
		return f
	}
	if f.Fields == nil {
		f.Fields = map[string]string{}
	}
	f.Fields["AccessKey"] = k.Name
	delete(f.Fields, "Signature")
	sum := hmac.New(sha1.New, []byte(k.Secret))
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		sum.Write([]byte(f.Fields[name]))
	}
	sum.Write(f.Body)
	f.Fields["Signature"] = base64.StdEncoding.EncodeToString(sum.Sum(nil))
	return f
}

// SigningProperties returns the settings with which a 5.5 broker signs its requests with the key.
func (k Key) SigningProperties() []string {
	return []string{
		fmt.Sprintf(`innerClientAuthenticationCredentials={"accessKey":%q,"secretKey":%q}`, k.Name, k.Secret),
		"authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider",
	}
}

func checkingProperties() []string {
	return append(BrokerKey.SigningProperties(), "authenticationEnabled=true",
		fmt.Sprintf(`initAuthenticationUser={"username":%q,"password":%q}`, NameServerKey.Name, NameServerKey.Secret))
}
