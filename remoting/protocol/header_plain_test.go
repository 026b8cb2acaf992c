package protocol

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// plainHeaders contains headers for the tests of decodePlainHeader. The value is true if this function should accept the
// header.
var plainHeaders = map[string]bool{
	routeHeader: true,
	`{"code":-1,"flag":2,"language":"JAVA","opaque":-7,"serializeTypeCurrentRPC":"JSON","version":999}`:                                              true,
	`{"code":105,"extFields":{},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                                 true,
	`{"code":105,"extFields":{"a":"1","b":"é","c":"2"},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:          true,
	`{"code":105,"extFields":{"a":"1",},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                         false,
	`{"code":105,"extFields":{,"a":"1"},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                         false,
	`{"code":105,"extFields":{"a":"1""b":"2"},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                   false,
	`{"code":105,"extFields":{"a":"}"},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                          false,
	`{"code":105,"extFields":{"a":"\n"},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                         false,
	`{"code":105,"extFields":{"a":1},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                            false,
	`{"code":105,"extFields":{"a":null},"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                         false,
	`{"code":105,"extFields":null,"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                               false,
	"{\"code\":105,\"extFields\":{\"a\":\"\xff\"},\"flag\":0,\"language\":\"JAVA\",\"opaque\":1,\"serializeTypeCurrentRPC\":\"JSON\",\"version\":1}": false,
	`{"code":1234567890,"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                                         false,
	`{"code":-,"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                                                  false,
	`{"code":105,"flag":0,"language":"GO","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1}`:                                                  true,
	`{"code":105,"flag":0,"language":"JAVA","opaque":1,"serializeTypeCurrentRPC":"JSON","version":1} `:                                               false,
	`{"code":105,"flag":0,"language":"JAVA","opaque":1,"remark":"r","serializeTypeCurrentRPC":"JSON","version":1}`:                                   false,
	`{"code":105,"language":"GO","version":317,"opaque":1,"flag":0,"remark":"","extFields":{"topic":"t"}}`:                                           true,
	`{"extFields":{"a":"1"},"extFields":{}}`: false,
	`{"language":"9"}`:                       false,
	`{"code":1,}`:                            false,
	`}`:                                      false,
	`{"code":105`:                            false,
	``:                                       false,
}

func TestDecodePlainHeader(t *testing.T) {
	for header, taken := range plainHeaders {
		if got := sameAsGeneral(t, header); got != taken {
			t.Errorf("%s: taken on %v, want %v", header, got, taken)
		}
	}
}

// FuzzDecodePlainHeader checks that decodePlainHeader and decodeJSONHeader give the same result for all headers that
// decodePlainHeader accepts.
func FuzzDecodePlainHeader(f *testing.F) {
	for header := range plainHeaders {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, header string) { sameAsGeneral(t, header) })
}

// sameAsGeneral decodes a header with decodePlainHeader and decodeJSONHeader, and fails the test if the results differ.
// It returns false if decodePlainHeader does not accept the header, which is no failure.
func sameAsGeneral(t *testing.T, header string) bool {
	t.Helper()
	var got, want Command
	if !decodePlainHeader([]byte(header), &got, map[string]string{"of": "the last request"}) {
		return false
	}
	if err := decodeJSONHeader([]byte(header), &want, nil); err != nil {
		t.Fatalf("%s: taken on, but %v", header, err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-general +plain):\n%s", header, diff)
	}
	return true
}

// TestDuplicateFieldIsNotPlain promises that the overwritten value of a field does not stay in memory.
func TestDuplicateFieldIsNotPlain(t *testing.T) {
	if decodePlainHeader([]byte(`{"extFields":{"a":"long","a":""}}`), new(Command), nil) {
		t.Error("the header was accepted")
	}
}
