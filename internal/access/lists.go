package access

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"namesrv/internal/util/input"
)

// splitLists turns each list that is written as for a flag, such as "from: A; B", into a list of YAML. It reports whether
// there was one.
func splitLists(n *yaml.Node) (found bool) {
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			found = splitList(child, splitters[n.Content[i-1].Value]) || found
		}
		found = splitLists(child) || found
	}
	return found
}

var splitters = map[string]func(...string) []string{"from": input.List, "names": splitNames}

// splitNames is like input.List, but a name can contain spaces, and a pattern such as broker-[a,b] anything.
func splitNames(text ...string) (names []string) {
	if strings.Contains(text[0], "[") || !strings.ContainsAny(text[0], input.Separators) {
		return text
	}
	for name := range strings.FieldsFuncSeq(text[0], func(r rune) bool { return strings.ContainsRune(input.Separators, r) }) {
		names = append(names, input.Trim(name))
	}
	return names
}

func splitList(list *yaml.Node, split func(...string) []string) (found bool) {
	if split == nil || list.Kind == yaml.MappingNode {
		return false
	}
	elements := list.Content
	if list.Kind == yaml.ScalarNode {
		elements = []*yaml.Node{list}
	}
	var all []*yaml.Node
	for _, e := range elements {
		parts := split(e.Value)
		if len(parts) == 0 || parts[0] == e.Value {
			all = append(all, e)
			continue
		}
		for _, part := range parts {
			all, found = append(all, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: part, Line: e.Line}), true
		}
	}
	if found {
		list.Kind, list.Tag, list.Style, list.Value, list.Content = yaml.SequenceNode, "", yaml.FlowStyle, "", all
	}
	return found
}
