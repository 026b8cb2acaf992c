package access

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"namesrv/fsm/views"
	"namesrv/internal/util/input"
)

// File is a policy file. It can contain the policy, the address views, or both. The cluster stores them apart, and keeps
// the part that a file leaves out.
type File struct {
	Policy   *Policy // nil if the file has views, but no rules
	Text     string  // the file without its views; "" if Policy is nil
	Views    *views.Set
	HasViews bool // the file replaces the views, even if it lists none
}

// readViews reads the value of the field views.
func (f *File) readViews(all *yaml.Node) error {
	f.HasViews = true
	var entries []views.Entry
	err := readPairs(all, `"views" must be a map of named views, or {} for none`, func(name, view *yaml.Node) error {
		if err := CheckView(name.Value); err != nil {
			return errorAt(name, "%v", err)
		}
		var networks []netip.Prefix
		err := readFields(view, "a view", []field{
			{views.From, func(n *yaml.Node) error { return readList(n, &networks, ParseNetwork) }},
			{"addresses", func(n *yaml.Node) error { return readAddresses(n, name.Value, &entries) }},
		})
		entries = append(entries, NetworksEntry(name.Value, networks))
		return err
	})
	if f.Views = f.Views.With(entries); err == nil && f.Views.Bytes() > views.MaxBytes {
		return errorAt(all, "the views are too large (%d bytes, limit %d): use patterns", f.Views.Bytes(), views.MaxBytes)
	}
	return err
}

func readAddresses(mapping *yaml.Node, view string, into *[]views.Entry) error {
	return readPairs(mapping, `"addresses" must contain entries such as "10.0.4.10:10911": "mq.example.com:30911"`,
		func(key, value *yaml.Node) error {
			if err := views.CheckMapping(key.Value, value.Value); err != nil {
				return errorAt(key, "%v", err)
			}
			*into = append(*into, views.Entry{View: view, Key: key.Value, Value: value.Value})
			return nil
		})
}

// readPairs reads a mapping whose names the author chooses.
func readPairs(mapping *yaml.Node, expected string, read func(name, value *yaml.Node) error) error {
	if mapping.Kind != yaml.MappingNode {
		return errorAt(mapping, "%s", expected)
	}
	seen := make(map[string]bool)
	for pair := range slices.Chunk(mapping.Content, 2) {
		name := resolved(pair[0])
		if seen[name.Value] {
			return errorAt(pair[0], "%q is given twice", name.Value)
		}
		seen[name.Value] = true
		if err := read(name, resolved(pair[1])); err != nil {
			return err
		}
	}
	return nil
}

// CheckView returns an error if a text cannot be the name of a view.
func CheckView(name string) error {
	if name == DefaultListener {
		return errors.New("the view name \"default\" is reserved: the default listener must return addresses as " +
			"registered, because brokers rely on them")
	}
	if err := CheckName(name); err != nil {
		return fmt.Errorf("view %q: %w", name, err)
	}
	return nil
}

// NetworksEntry returns the entry that selects a view for the clients of some networks.
func NetworksEntry(view string, networks []netip.Prefix) views.Entry {
	texts := make([]string, len(networks))
	for i, n := range networks {
		texts[i] = n.String()
	}
	return views.Entry{View: view, Key: views.From, Value: strings.Join(texts, ",")}
}

// ParseViewEntry checks an entry as an operator types it.
func ParseViewEntry(view, key, value string) (views.Entry, error) {
	if err := CheckView(view); err != nil {
		return views.Entry{}, err
	}
	if key, value = input.Trim(key), input.Trim(value); key != views.From {
		return views.Entry{View: view, Key: key, Value: value}, views.CheckMapping(key, value)
	}
	var networks []netip.Prefix
	for _, text := range input.List(value) {
		network, err := ParseNetwork(text)
		if err != nil {
			return views.Entry{}, err
		}
		networks = append(networks, network)
	}
	if networks == nil {
		return views.Entry{}, errors.New("the list of networks is empty")
	}
	return NetworksEntry(view, networks), nil
}

// cutViews sets Text to the document without its views. Otherwise, the stored policy would go on showing views that
// were changed since.
func (f *File) cutViews(root *yaml.Node) error {
	at := 2 * slices.IndexFunc(slices.Collect(slices.Chunk(root.Content, 2)), func(pair []*yaml.Node) bool { return pair[0].Value == "views" })
	name := root.Content[at]
	if len(f.Policy.Allow) == 0 { // a mode without rules must not open the port
		f.Policy, f.Text = nil, ""
		return nil
	}
	root.Content = slices.Delete(root.Content, at, at+2)
	f.Text = encodeBlock(root)
	if _, err := Parse(f.Text); err != nil {
		return errorAt(name, "the rules must be valid without the views section: %v", err)
	}
	return nil
}

// encodeBlock encodes a parsed mapping so that further lines can be appended to it.
func encodeBlock(root *yaml.Node) string {
	var text strings.Builder
	out := yaml.NewEncoder(&text)
	out.SetIndent(2)
	root.Style = 0
	_ = errors.Join(out.Encode(root), out.Close()) // what was parsed can be encoded
	return text.String()
}

// JoinFile returns a policy file with a stored policy and the result of FormatViews.
func JoinFile(policy, formatted string) string {
	policy = strings.TrimRight(policy, "\n") + "\n"
	if formatted == "" {
		return policy
	}
	var doc yaml.Node
	if f, err := ParseFile(policy + formatted); (err != nil || !f.HasViews) && yaml.Unmarshal([]byte(policy), &doc) == nil && len(doc.Content) > 0 {
		policy = encodeBlock(doc.Content[0]) // the policy is indented, or JSON
	}
	return policy + "\n" + formatted
}

// FormatViews returns views as the part of a policy file, or "" if there are none.
func FormatViews(s *views.Set) string {
	var text strings.Builder
	entries := s.Entries()
	for _, name := range s.Names() {
		fmt.Fprintf(&text, "  %s:\n", name)
		if networks := s.Value(name, views.From); networks != "" {
			fmt.Fprintf(&text, "    from: [\"%s\"]\n", strings.ReplaceAll(networks, ",", `", "`))
		}
		heading := "    addresses:\n"
		for ; len(entries) > 0 && entries[0].View == name; entries = entries[1:] {
			if e := entries[0]; e.Key != views.From {
				fmt.Fprintf(&text, "%s      %s: %s\n", heading, strconv.Quote(e.Key), strconv.Quote(e.Value))
				heading = ""
			}
		}
	}
	if text.Len() == 0 {
		return ""
	}
	return "views:\n" + text.String()
}
