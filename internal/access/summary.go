package access

import (
	"cmp"
	"fmt"
	"strings"
)

// Limits of a summary, which is one line of the history.
const (
	summaryRules  = 6 // rules that it describes
	summaryValues = 3 // networks or names that it lists for a rule
)

// Summary says in one line what the mode is, and what the first rules allow.
func (p *Policy) Summary() string {
	if p.IsOpen() {
		return "everybody has every role"
	}
	var rules []string
	for _, r := range p.Allow {
		rules = append(rules, r.summary())
	}
	return fmt.Sprintf("mode %s: %s", p.Mode, firstOf(rules, summaryRules, "; "))
}

func (r *Rule) summary() string {
	role, callers := string(r.Role), ""
	if len(r.Names) > 0 {
		role += " (" + firstOf(r.Names, summaryValues, ", ") + ")"
	}
	for _, condition := range [][2]string{
		{" with key ", r.Key}, {" with certificate ", r.Certificate}, {" at listener ", r.Listener}, {" from ", firstOf(r.From, summaryValues, ", ")},
	} {
		if condition[1] != "" {
			callers += condition[0] + condition[1]
		}
	}
	return role + cmp.Or(callers, " for everybody")
}

// firstOf joins the first values of a list, and counts the others.
func firstOf[T any](values []T, most int, separator string) string {
	var texts []string
	for _, value := range values[:min(len(values), most)] {
		texts = append(texts, fmt.Sprint(value))
	}
	if len(values) > most {
		texts = append(texts, fmt.Sprintf("and %d more", len(values)-most))
	}
	return strings.Join(texts, separator)
}
