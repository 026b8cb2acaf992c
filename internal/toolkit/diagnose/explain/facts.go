package explain

import (
	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/dryrun"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// MaxEvents is how many of the latest changes an explanation searches for a cause.
const MaxEvents = 20

// FactsOf returns the facts about a topic or broker group. nameServers is the value of namesrvAddr, found contains the
// findings that concern the subject, and events its last changes, oldest first.
func FactsOf(m *fleet.Model, nameServers string, found []api.Finding, events []api.Event) Facts {
	state := m.State()
	return Facts{
		Findings: found, Events: events,
		IsDrained: state.IsDrained,
		IsGone:    func(name string) bool { return state.BrokerGroup(name) == nil },
		IsSystem:  func(topic string) bool { return state.SystemTopics().Has(topic) },
		KeyMoves: func(op api.Operation) api.KeyMoves {
			preview, _ := dryrun.Of(m, op) // fails only for an invalid operation
			return preview.KeyMoves
		},
		Topics: func(yield func(string) bool) {
			for t := range state.Topics() {
				if !yield(t.Name) {
					return
				}
			}
		},
		Fleet: func() (_ string, clusters []string) {
			for g := range state.BrokerGroups() {
				clusters = append(clusters, g.Cluster)
			}
			return nameServers, clusters
		},
	}
}
