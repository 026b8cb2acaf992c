package main

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// watched is what operators request while a fleet is in trouble, each path in a tight loop.
type watched []string

var pagesAndPreviews = watched{
	"/", "/", "/topics", "/brokers", "/brokers/broker-0150", "/v1/verdict", "/v1/findings",
	"/v1/preview?action=drain&name=broker-0150",
	"/v1/preview?action=wipe-write&name=broker-0151",
	"/v1/preview?action=evict&name=" + brokerAddr(153),
}

// play kills a third of an irregular fleet at three peers, while clients query routes and operators load the paths.
func (paths watched) play(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &play{fleet: f, tables: tables}
	if err := p.startInTurn(ctx, s); err != nil {
		return err
	}
	firstTerm, err := s.highest(ctx, metricTerm)
	if err != nil {
		return err
	}
	watching, stopWatching := context.WithCancel(ctx)
	var pages tally
	for i, path := range paths {
		p.running.Go(func() { loadInLoop(watching, "http://"+s.peers[i%len(s.peers)].Admin+path, &pages) })
	}
	for i, addr := range s.addrs {
		p.running.Go(func() { p.queryInLoop(watching, &link{from: hostOf(clientNet, i), to: addr, timeout: queryTimeout}) })
	}
	sleepUntil(ctx, time.Now().Add(leadIn))
	took, err := p.timeDeaths(ctx, s)
	sleepUntil(ctx, time.Now().Add(leadIn))
	stopWatching()
	p.running.Wait()

	lastTerm, termErr := s.highest(ctx, metricTerm)
	_, peak, peakErr := s.usage()
	if err := cmp.Or(err, termErr, peakErr, p.queries.check("queries"), pages.check("pages")); err != nil {
		return err
	}
	slices.Sort(p.queries.times)
	add("until no peer has a dead broker (ms)", took.Seconds()*1000)
	add(rowFailedQueries, float64(p.queries.failed))
	add("median of queries (ms)", quantile(p.queries.times, 0.5).Seconds()*1000)
	add("slowest query (ms)", quantile(p.queries.times, 1).Seconds()*1000)
	add("pages and previews", float64(len(pages.times)))
	add("failed pages and previews", float64(pages.failed))
	add("elections", lastTerm-firstTerm)
	add(rowFleetPeak, float64(peak)/(1<<20))
	return p.checkAllRoutes(ctx, s)
}

// startInTurn registers one broker after another. That can take minutes, so the earlier ones repeat their registrations.
func (p *play) startInTurn(ctx context.Context, s site) error {
	renewed := time.Now()
	for last := range p.brokers {
		p.links = append(p.links, brokerLinks(last, s.addrs))
		first := last
		if time.Since(renewed) > refreshAfter || last == p.brokers-1 {
			first, renewed = 0, time.Now()
		}
		for i := first; i <= last; i++ {
			if err := p.register(ctx, i, 0, p.links[i]...); err != nil {
				return err
			}
		}
	}
	return nil
}

// timeDeaths returns how long the peers take to remove a third of the brokers.
func (p *play) timeDeaths(ctx context.Context, s site) (time.Duration, error) {
	begin := time.Now()
	p.killThird()
	var waiting errgroup.Group
	for i, addr := range s.addrs {
		l := &link{from: hostOf(probeNet, i), to: addr, timeout: stageTimeout}
		waiting.Go(func() error { return p.awaitRemoval(ctx, l) })
	}
	err := waiting.Wait()
	return time.Since(begin), err
}

// checkAllRoutes checks each topic at one of the peers.
func (p *play) checkAllRoutes(ctx context.Context, s site) error {
	links := brokerLinks(0, s.addrs)
	for topic := range p.topics {
		if err := p.checkIrregular(ctx, links[topic%len(links)], topic); err != nil {
			return err
		}
	}
	return nil
}

func (p *play) queryInLoop(ctx context.Context, l *link) {
	for topic := 0; sleepUntil(ctx, time.Now().Add(10*time.Millisecond)); topic++ {
		begin := time.Now()
		if _, err := l.route(ctx, fleetTopic(0, topic%p.topics)); ctx.Err() == nil {
			p.queries.request(begin, err)
		}
	}
}

func loadInLoop(ctx context.Context, url string, pages *tally) {
	for ctx.Err() == nil {
		begin := time.Now()
		if err := download(ctx, url); ctx.Err() == nil {
			pages.request(begin, err)
		}
	}
}
