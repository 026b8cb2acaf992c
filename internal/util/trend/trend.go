package trend

import (
	"context"
	"math"
	"sync"
	"time"
)

const (
	Interval = 5 * time.Second // time between two samples
	Period   = time.Hour       // how long a sample is kept

	maxSamples = int(Period/Interval) + 1
	maxPoints  = 60 // a Series has at most one point more, because its first and last point can be incomplete
)

// Sample contains the figures of a peer at one moment.
type Sample struct {
	Queries  uint64 // route queries since the start
	Failures uint64 // failed requests since the start
	Clients  int    // connections that belong to no broker
	Brokers  int    // connected broker addresses
}

// Point describes the time between two samples, which need not be neighbours.
type Point struct {
	From     int     `json:"from"`     // beginning, in seconds before the newest sample
	To       int     `json:"to"`       // end, in seconds before the newest sample
	Queries  float64 `json:"queries"`  // average of a second
	Failures uint64  `json:"failures"` // total
	Clients  int     `json:"clients"`  // highest number, so that a short flood stays visible
	Brokers  int     `json:"brokers"`  // lowest number, so that a short loss stays visible
}

// Series is what a chart shows. It is empty until there are two samples.
type Series struct {
	Points []Point `json:"points"` // the oldest first
	Latest Point   `json:"latest"` // the time between the two newest samples
}

// Recorder keeps the samples of the last Period. The zero value is ready for use, from any goroutine.
type Recorder struct {
	mu    sync.Mutex // guards the fields below
	ring  [maxSamples]timedSample
	added int // number of all samples so far; sample n is at n%maxSamples
}

type timedSample struct {
	Sample
	at time.Time
}

// Run takes a sample now and after each Interval, until ctx ends.
func (r *Recorder) Run(ctx context.Context, read func() Sample) {
	for {
		r.Add(time.Now(), read())
		select {
		case <-ctx.Done():
			return
		case <-time.After(Interval): // a ticker could fire twice in a row after a pause, and give a meaningless rate
		}
	}
}

// Add stores a sample, which must be newer than all others.
func (r *Recorder) Add(at time.Time, s Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.added%maxSamples] = timedSample{s, at}
	r.added++
}

// Series returns the last Period. The longer the peer has run, the more samples make up a point.
func (r *Recorder) Series() (s Series) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first, last := max(r.added-maxSamples, 0), r.added-1
	for first < last && r.sample(last).at.Sub(r.sample(first).at) > Period {
		first++
	}
	if first >= last {
		return s
	}
	step := (last - first + maxPoints - 1) / maxPoints
	for from := first; from < last; {
		to := min(from-from%step+step, last) // points begin at multiples of step, so that a new sample does not reshape the old ones
		s.Points = append(s.Points, r.point(from, to))
		from = to
	}
	s.Latest = r.point(last-1, last)
	return s
}

func (r *Recorder) sample(n int) timedSample { return r.ring[n%maxSamples] }

func (r *Recorder) point(from, to int) Point {
	begin, end, now := r.sample(from), r.sample(to), r.sample(r.added-1).at
	p := Point{
		From: int(now.Sub(begin.at).Round(time.Second).Seconds()), To: int(now.Sub(end.at).Round(time.Second).Seconds()),
		Queries:  math.Round(100*float64(end.Queries-begin.Queries)/end.at.Sub(begin.at).Seconds()) / 100,
		Failures: end.Failures - begin.Failures, Clients: end.Clients, Brokers: end.Brokers,
	}
	for n := from + 1; n < to; n++ {
		p.Clients, p.Brokers = max(p.Clients, r.sample(n).Clients), min(p.Brokers, r.sample(n).Brokers)
	}
	return p
}
