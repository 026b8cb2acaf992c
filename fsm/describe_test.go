package fsm

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
)

func TestDescribe(t *testing.T) {
	large := RegisterBroker(reg("x", 0, "A", topics(manyNames(200)...)))
	var tooLarge fsmpb.Command
	if err := proto.Unmarshal(large.Encode(Level), &tooLarge); err != nil {
		t.Fatal(err)
	}
	tooLarge.GetRegisterDeflated().Size = 1 << 31
	for name, tc := range map[string]struct {
		command []byte
		want    string
	}{
		"a value":               {PutKV("n", "k", "v\n").Encode(Level), `put_kv namespace="n" key="k" value="v\n"`},
		"a registration":        {RegisterBroker(reg("x", 0, "A")).Encode(Level), `register broker="x" addr="A" cluster="c"`},
		"a compressed one":      {large.Encode(Level), `bytes when decompressed) broker="x" addr="A" cluster="c"`},
		"one that is too large": {propose(&tooLarge).Encode(Level), `broker="x" addr="A" cluster="c"`},
		"a compressed one, cut": {propose(&fsmpb.Command{Kind: &fsmpb.Command_RegisterDeflated{RegisterDeflated: &fsmpb.Deflated{Size: 9, Data: []byte{1}}}}).Encode(Level), "register_deflated (9 bytes"},
		"of a newer binary":     {newerCommand(9), "kind 99"},
		"nothing":               {nil, "no kind"},
		"no message":            {[]byte("\xff\xff"), "unreadable command"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Describe(tc.command); !strings.Contains(got, tc.want) {
				t.Errorf("%s, want %s", got, tc.want)
			}
		})
	}
}
