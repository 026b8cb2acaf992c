package scaling

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/remoting/protocol"
)

const getProducers protocol.Code = 328 // since 4.9.4

// findOldRoutes returns the clients that have used a topic of the broker, but have not queried a peer since the drain.
// Most have exited. But one that has lost its path to the peers looks the same, and keeps sending to the broker. That is
// certain enough to wait for if the broker has a producer on a host from which no client has queried the peers.
func (s *survey) findOldRoutes(ctx context.Context, drained time.Time) ([]string, error) {
	var list api.ClientList
	err := s.Query(func(ctx context.Context, peer *client.Client) (err error) {
		list, err = peer.Clients(ctx, "")
		return err
	})
	if err != nil {
		return nil, err
	}
	isComplete := list.LeftOut == 0
	for _, peer := range list.Peers {
		isComplete = isComplete && peer.Answered
	}
	if !isComplete {
		s.skip("the routes of some clients, because the peers' client list is incomplete")
	}
	producers, err := s.producersByHost(ctx)
	if err != nil {
		return nil, err
	}
	sinceDrain := time.Since(drained).Milliseconds()
	slices.SortStableFunc(list.Clients, func(a, b api.RouteClient) int { return cmp.Compare(a.LastRequestMS, b.LastRequestMS) })
	var addresses []string
	hasQueried, isCutOff := make(map[string]bool), make(map[string]bool) // by host
	for _, c := range list.Clients {
		host := hostOf(c.Address)
		if c.LastRequestMS < sinceDrain {
			hasQueried[host] = true
			continue
		}
		atDrain := c
		atDrain.LastRequestMS -= sinceDrain
		mayBeRunning := !atDrain.HasDeparted() || producers[host] > 0
		if mayBeRunning && s.isUsedBy(c) {
			addresses = append(addresses, c.Address)
			isCutOff[host] = isComplete && !hasQueried[host]
		}
	}
	for _, host := range slices.Sorted(maps.Keys(isCutOff)) {
		if isCutOff[host] {
			s.report(Leftover{Kind: Producers, Name: "client:" + host, Count: producers[host],
				Text: "producers on " + host + " that are connected, but have not queried a name server since the drain"})
		}
	}
	return addresses, nil
}

func (s *survey) isUsedBy(c api.RouteClient) bool {
	return c.MoreTopics > 0 || slices.ContainsFunc(c.Topics, func(name string) bool {
		return s.isInTable(name) && s.fleet.isUserTopic(s.have.Topics[name])
	})
}

// producersByHost counts the connections over which producers send heartbeats to the broker.
func (s *survey) producersByHost(ctx context.Context) (map[string]int64, error) {
	response, err := s.broker.Call(ctx, getProducers, nil, nil)
	if response == nil {
		return nil, err
	}
	var body struct {
		ByGroup map[string][]struct {
			Address string `json:"remoteIP"` // such as "/10.0.0.1:50312"
		} `json:"data"`
	}
	if err != nil || json.Unmarshal(response.Body, &body) != nil || body.ByGroup == nil {
		s.skip("which producers are connected to the broker, because it does not list them")
		return nil, nil
	}
	counts, seen := make(map[string]int64), make(map[string]bool)
	for _, producers := range body.ByGroup {
		for _, p := range producers {
			if !seen[p.Address] {
				seen[p.Address] = true
				counts[hostOf(p.Address[strings.LastIndex(p.Address, "/")+1:])]++
			}
		}
	}
	return counts, nil
}

// hostOf returns an IP address in its shortest form, because Java does not abbreviate those of IPv6.
func hostOf(address string) string {
	host := strings.Trim(address[:max(0, strings.LastIndex(address, ":"))], "[]")
	if ip := net.ParseIP(host); ip != nil {
		return ip.String()
	}
	return address
}
