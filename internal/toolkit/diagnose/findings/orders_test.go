package findings

import "testing"

func TestWrongOrders(t *testing.T) {
	groups := []Group{group("a", "h:1"), group("b", "h:2")}
	order := func(value string) Input {
		return Input{Groups: groups, ServesOrders: true, Orders: []Order{{Topic: "t", Value: value}}}
	}
	testRule(t, wrongOrders, []ruleTest{
		{"all registered", order("a:4;b:4"), nil},
		{"empty", order(""), nil},
		{"one missing", order("a:4;x:4"), []string{"The order configuration of topic t lists x, which is not registered"}},
	})
	for value, want := range map[string]string{
		"a:4;x:4": "# start x\n# only if the broker will never return, remove it from the order configuration (this can reorder messages): namesrv kv put ORDER_TOPIC_CONFIG t a:4",
		"x:4":     "# start x\n# only if the broker will never return, remove it from the order configuration (this can reorder messages): namesrv kv delete ORDER_TOPIC_CONFIG t",
	} {
		s := order(value)
		if got := wrongOrders(&s)[0].Fix; got != want {
			t.Errorf("%s: %q, want %q", value, got, want)
		}
	}
}

func TestOnlyDeclaredRulesSeeKVValues(t *testing.T) {
	quote := func(s *Input) []Finding { return []Finding{{Title: s.Orders[0].Topic + "=" + s.Orders[0].Value}} }
	s := &Input{Orders: []Order{{Topic: "t", Value: "secret"}}}
	found := new(FirstSeen).findLocked(s, []Rule{{Name: "declared", ReadsKV: true, Find: quote}, {Name: "new", Find: quote}})
	if found[0].Title != "t=secret" || found[1].Title != "t=" || s.Orders[0].Value != "secret" {
		t.Errorf("found %+v, and left %+v", found, s.Orders)
	}
}
