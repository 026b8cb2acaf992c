package access

import (
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

var testKeys = Keys{"ops": "ops-secret", "app": "app-secret", "brokers": "broker-secret"}

// TestSignaturesOfRealPrograms uses requests that RocketMQ 5.5.0, the Go client 2.1.2 and ali-ons 3.12.0 have sent.
func TestSignaturesOfRealPrograms(t *testing.T) {
	for _, tc := range []struct {
		code                    protocol.Code
		fields, body, signature string
	}{
		{106, "AccessKey=ops", "", "idMsnowgcFIt+YEdFVcDym0jKKA="},
		{327, "AccessKey=ops brokerName=broker-c", "", "+QyFixXNsQEHaHXK14Cuk5MMllc="},
		{322, "AccessKey=brokers __ZONE_NAME=z1 brokerAddr=10.34.0.10:34111 brokerId=0 brokerName=broker-a clusterName=C1",
			`{"counter":0,"stateVersion":0,"timestamp":1798284535320}`, "mJuaYlI3m4vvXD4RgQjsa0smd/s="},
		{100, "AccessKey=app SecurityToken=tok __ZONE_MODE=true __ZONE_NAME=z1 key=kä namespace=ns value=订单", "", "iCMyuEt9HLPZUkBHZ4n6wqNtCMA="},
		{105, "AccessKey=app SecurityToken=tok topic=T", "", "GNyU/iPzy+QKONjm4iFW86EAosI="},
		{105, "AccessKey=app OnsChannel=ALIYUN topic=T", "", "liacSdtBwkYzpn1m8zU6hJGNWeA="},
	} {
		req := &protocol.Command{Code: tc.code, Body: []byte(tc.body), ExtFields: map[string]string{"Signature": tc.signature}}
		for field := range strings.FieldsSeq(tc.fields) {
			name, value, _ := strings.Cut(field, "=")
			req.ExtFields[name] = value
		}
		if name, problem := testKeys.signer(req); name != req.ExtFields["AccessKey"] {
			t.Errorf("%s: %s", tc.fields, problem)
		}
		req.Body = append(req.Body, ' ')
		if name, _ := testKeys.signer(req); name != "" {
			t.Errorf("%s: the signature fits another body", tc.fields)
		}
	}
}

func TestRegistrationMustSignItsZone(t *testing.T) {
	req := &protocol.Command{Code: protocol.RegisterBroker}
	Sign(req, "brokers", "broker-secret")
	req.ExtFields["__ZONE_NAME"] = "added"
	if name, _ := testKeys.signer(req); name != "" {
		t.Error("accepted")
	}
}

func TestParseKeys(t *testing.T) {
	keys, err := ParseKeys("\ufeff# comment\r\n\r\nops\ts#1\r\napp  s2")
	if err != nil || len(keys) != 2 || keys["ops"] != "s#1" || keys["app"] != "s2" {
		t.Errorf("%v, %v", keys, err)
	}
	for _, text := range []string{"a b\nhidden", "a b\nc hidden more", "a b\na hidden", "a b\nhidden= x"} {
		if _, err := ParseKeys(text); err == nil || !strings.Contains(err.Error(), "line 2") || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
