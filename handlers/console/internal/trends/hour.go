package trends

import (
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/trend"
)

// Hour is the last hour of an effect or a workflow, for the pages that show many of them.
type Hour struct {
	Name string
	trend.Trend
}

// ReadHour reads it by minute.
func ReadHour(tx *outbox.Tx, name string) (Hour, error) {
	trend, err := trend.In(tx).Trend(name, spans[0].step, spans[0].points)
	return Hour{Name: name, Trend: trend}, err
}

// The thresholds of symptoms. They are hints on a page, and raise no alert.
const (
	recentMinutes = 5
	enoughSamples = 20
	leastErrors   = 5
	errorPercent  = 10
	slowerBy      = 3
	leastSlowdown = 250 * time.Millisecond
)

// Symptoms are what gets worse at an effect whose tickets may all still succeed.
type Symptoms struct {
	name             string
	errors, requests int64         // 0 unless many fail
	median, usual    time.Duration // 0 unless it has slowed down
}

// Symptoms compares the latest minutes that have enough requests with the first quarter of the hour's requests.
func (h Hour) Symptoms() Symptoms {
	s := Symptoms{name: h.Name}
	var recent trend.Point
	split := len(h.Points)
	for split > len(h.Points)-recentMinutes && recent.Total() < enoughSamples {
		split--
		recent.Add(h.Points[split])
	}
	if recent.Total() < enoughSamples {
		return s
	}
	errors := recent.Counts[outbox.SampleError] + recent.Counts[outbox.SampleNoResponse]
	if errors >= leastErrors && 100*errors >= errorPercent*recent.Total() {
		s.errors = errors
		s.requests = recent.Total()
	}
	usual := baselineOf(h.Points[:split])
	median := recent.Quantile(0.5)
	if usual > 0 && median >= max(slowerBy*usual, usual+leastSlowdown) {
		s.median = median
		s.usual = usual
	}
	return s
}

// baselineOf is the median of the earliest samples, or 0 if there are too few.
func baselineOf(points []trend.Point) time.Duration {
	var all int64
	for _, p := range points {
		all += p.Total()
	}
	var early trend.Point
	for _, p := range points {
		early.Add(p)
		if early.Total() >= max(enoughSamples, all/4) {
			return early.Quantile(0.5)
		}
	}
	return 0
}

// Sentences lead to the effect's page.
func (s Symptoms) Sentences(l *page.Language) (all []page.Sentence) {
	tell := func(text string) {
		all = append(all, page.Sentence{Level: "warn", Text: text, Link: page.TrendPath(s.name)})
	}
	if s.errors > 0 {
		tell(l.Say("trend.say_errors", "Name", page.Visible(s.name), "Some", s.errors, "All", s.requests))
	}
	if s.median > 0 {
		tell(l.Say("trend.say_slow", "Name", page.Visible(s.name), "Median", l.Duration(s.median), "Usual", l.Duration(s.usual)))
	}
	return all
}

// summary is a point in words.
type summary struct {
	Total, Failed      int64
	Share, Median, P95 string
}

func newSummary(l *page.Language, p trend.Point) summary {
	if p.Total() == 0 {
		return summary{Share: "–", Median: "–", P95: "–"}
	}
	s := summary{Total: p.Total(), Failed: failuresOf(p), Median: quantile(l, p, 0.5), P95: quantile(l, p, 0.95)}
	s.Share = l.Share(s.Failed, s.Total)
	return s
}

func failuresOf(p trend.Point) int64 { return p.Total() - p.Counts[outbox.SampleOK] }

// Sparkline is the view of the part of that name.
type Sparkline struct {
	Href   string
	Series []series
	P95    string
}

// Sparkline returns nil for an hour without samples.
func (h Hour) Sparkline(l *page.Language) *Sparkline {
	sum := h.Sum(0, len(h.Points))
	if sum.Total() == 0 {
		return nil
	}
	return &Sparkline{Href: page.TrendPath(h.Name), Series: barChart(l, h.Trend, outbox.SampleOK).Series, P95: quantile(l, sum, 0.95)}
}

// quantile is marked as an estimate, since it comes from a histogram.
func quantile(l *page.Language, p trend.Point, q float64) string {
	return "≈" + l.Duration(p.Quantile(q))
}
