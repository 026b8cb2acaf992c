package web

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"namesrv/internal/util/trend"
)

// The size of a chart in the units of its SVG. The style sheet stretches it, so all texts are outside, in HTML.
const chartWidth, chartHeight = 300, 60

// chartMinutes are the lengths of the time axis. A chart takes the shortest one that holds its points, so that it is not
// almost empty after a start.
var chartMinutes = []int{1, 2, 5, 10, 20, 30, 60}

// chart is one figure of a peer over time.
type chart struct {
	Title, Value, Unit string
	Color              string // class in style.css, or ""
	Top                string // value at the upper edge; the lower edge is 0
	Minutes            int    // length of the time axis, which ends now
	Line, Area         string // SVG paths
}

// chartsOf returns the charts of a peer, beginning with the route queries. It returns nil if there are no points yet.
func chartsOf(s trend.Series) []chart {
	if len(s.Points) == 0 {
		return nil
	}
	var lastMinute trend.Point
	failures := chart{Title: "Failed requests", Unit: "per minute"}
	for _, p := range s.Points {
		if p.Failures > 0 {
			failures.Color = "bad"
		}
		if p.To < 60 {
			lastMinute.From, lastMinute.Failures = max(lastMinute.From, p.From), lastMinute.Failures+p.Failures
		}
	}
	failures.Value = rate(failuresPerMinute(lastMinute))
	return []chart{
		chart{Title: "Route queries", Value: rate(s.Latest.Queries), Unit: "per second"}.draw(s, func(p trend.Point) float64 { return p.Queries }),
		failures.draw(s, failuresPerMinute),
		chart{Title: "Clients", Value: number(s.Latest.Clients), Unit: "connected"}.draw(s, func(p trend.Point) float64 { return float64(p.Clients) }),
		chart{Title: "Broker addresses", Value: number(s.Latest.Brokers), Unit: "connected"}.draw(s, func(p trend.Point) float64 { return float64(p.Brokers) }),
	}
}

func failuresPerMinute(p trend.Point) float64 {
	return 60 * float64(p.Failures) / float64(max(p.From-p.To, 1))
}

// draw returns the chart with its axes, and with one step for each point.
func (c chart) draw(s trend.Series, value func(trend.Point) float64) chart {
	c.Minutes = chartMinutes[len(chartMinutes)-1]
	if at := slices.IndexFunc(chartMinutes, func(m int) bool { return 60*m >= s.Points[0].From }); at >= 0 {
		c.Minutes = chartMinutes[at]
	}
	highest := 0.0
	for _, p := range s.Points {
		highest = max(highest, value(p))
	}
	top := roundUp(highest)
	x := func(ago int) float64 { return chartWidth * (1 - float64(ago)/float64(60*c.Minutes)) }
	y := func(p trend.Point) float64 { return chartHeight * (1 - value(p)/top) }
	var line strings.Builder
	fmt.Fprintf(&line, "M%.1f %.1f", x(s.Points[0].From), y(s.Points[0]))
	for _, p := range s.Points {
		fmt.Fprintf(&line, "V%.1fH%.1f", y(p), x(p.To))
	}
	c.Top, c.Line = number(int64(top)), line.String()
	c.Area = fmt.Sprintf("%sV%dH%.1fZ", c.Line, chartHeight, x(s.Points[0].From))
	return c
}

// roundUp returns the first of 1, 2, 3, 5, 8, 10, 20 and so on that is above a value.
func roundUp(value float64) float64 {
	for power := 1.0; ; power *= 10 {
		for _, digit := range []float64{1, 2, 3, 5, 8} {
			if digit*power > value {
				return digit * power
			}
		}
	}
}

// rate returns a number with a decimal place if it is small.
func rate(value float64) string {
	if value < 10 && value != math.Round(value) {
		return strconv.FormatFloat(value, 'f', 1, 64)
	}
	return number(int64(math.Round(value)))
}
