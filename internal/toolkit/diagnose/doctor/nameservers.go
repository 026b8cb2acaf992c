package doctor

import (
	"context"
	"slices"
	"strings"
	"time"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

const (
	// nameServersInterval is the minimum time between two requests that ask brokers for their name servers.
	nameServersInterval = time.Minute

	// maxBrokersQueried is how many brokers are asked for their list of name servers, one after another, until one
	// answers.
	maxBrokersQueried = 3

	// maxNameServers is how many name servers are read from the list of a broker. Anyone can register as a broker and
	// send a very long list.
	maxNameServers = 16
)

// findNameServers asks a broker which name servers it uses, and remembers the list for the next checks. It asks only if
// this server is the only member of its cluster. The user may then have started other servers, too, but forgotten to
// connect them. Only the brokers know all these servers.
func (d *Doctor) findNameServers(ctx context.Context) {
	if !d.peer.Node.IsSoleMember() {
		d.nameServers = nil
		return
	}
	if time.Since(d.queried) < nameServersInterval {
		return
	}
	left := maxBrokersQueried
	for key, broker := range d.peer.Tables.State().RegisteredBrokers() {
		if !d.peer.AcceptsQueries(key) {
			continue
		}
		if left--; left < 0 {
			return
		}
		d.queried = time.Now()
		to := brokerclient.Broker{Name: broker.Broker, Addr: broker.Addr}
		result := d.peer.Brokers.Query(ctx, to, protocol.GetBrokerConfig, checkTimeout)
		if result.Outcome != brokerclient.Responded {
			continue
		}
		list := nameServersIn(result.Response.Body)
		if len(list) > 1 && !slices.Equal(d.nameServers, list) {
			d.peer.Config.Logger.Warn("brokers use several name servers, but this one is a cluster of its own, and shares no data with the others",
				"name servers", strings.Join(list, ";"), "advice",
				"for the steps to merge them into one cluster, run: namesrv doctor")
		}
		d.nameServers = list
		return
	}
}

// nameServersIn returns the name servers in the configuration of a broker.
func nameServersIn(config brokerclient.Settings) (list []string) {
	for _, address := range strings.SplitN(config.Get("namesrvAddr"), ";", maxNameServers+1) {
		if address = strings.TrimSpace(address); address != "" && !slices.Contains(list, address) {
			list = append(list, address)
		}
	}
	return list[:min(len(list), maxNameServers)]
}
