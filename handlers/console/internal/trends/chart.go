package trends

import (
	"fmt"
	"strings"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/trend"
)

// The templates' viewBox. Its width is a multiple of every span's number of points.
const (
	chartWidth  = 1680
	chartHeight = 100
)

type chart struct {
	Title       string
	Top, Middle string // the scale, which begins at 0
	Series      []series
}

// series is one SVG path with its entry in the legend.
type series struct{ Class, Path, Label, Value string }

// barChart stacks the counts of the kinds from first on.
func barChart(l *page.Language, t trend.Trend, first outbox.SampleKind) chart {
	var most int64
	for _, p := range t.Points {
		var stacked int64
		for _, n := range p.Counts[first:] {
			stacked += n
		}
		most = max(most, stacked)
	}
	top := roundUp(most)
	c := chart{Top: l.Number(top), Middle: l.Number(top / 2)}
	pitch := chartWidth / len(t.Points)
	bases := make([]float64, len(t.Points))
	for kind := first; int(kind) < len(t.Points[0].Counts); kind++ {
		var path strings.Builder
		var total int64
		for i, p := range t.Points {
			if p.Counts[kind] == 0 {
				continue
			}
			const leastHeight = 1.5 // so that one failure shows beside a thousand successes
			height := max(leastHeight, chartHeight*float64(p.Counts[kind])/float64(top))
			bases[i] += height
			fmt.Fprintf(&path, "M%d %.1fh%dv%.1fh-%[3]dz", i*pitch, chartHeight-bases[i], pitch*4/5, height)
			total += p.Counts[kind]
		}
		if total > 0 {
			label := l.Say("trend.kind." + kind.String())
			c.Series = append(c.Series, series{Class: "kind-" + kind.String(), Path: path.String(), Label: label, Value: l.Number(total)})
		}
	}
	return c
}

// roundUp returns a round number whose half is whole.
func roundUp(n int64) int64 {
	for power := int64(1); ; power *= 10 {
		for _, factor := range []int64{2, 4, 6, 8, 10} {
			if factor*power >= n {
				return factor * power
			}
		}
	}
}

func roundUpDuration(d time.Duration) time.Duration {
	unit := time.Millisecond
	for _, larger := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
		if d > larger {
			unit = larger
		}
	}
	return unit * time.Duration(roundUp(int64((d+unit-1)/unit)))
}

func latencyChart(l *page.Language, t trend.Trend) chart {
	var most time.Duration
	for _, p := range t.Points {
		most = max(most, p.Quantile(0.95))
	}
	top := roundUpDuration(most)
	whole := newSummary(l, t.Sum(0, len(t.Points)))
	return chart{Top: l.Duration(top), Middle: l.Duration(top / 2), Series: []series{
		{Class: "quantile p95", Path: quantileLine(t, 0.95, top), Label: l.Say("trend.p95"), Value: whole.P95},
		{Class: "quantile median", Path: quantileLine(t, 0.5, top), Label: l.Say("trend.median"), Value: whole.Median},
	}}
}

// quantileLine is level over each bar, so a single point shows. It has a gap where there are no samples.
func quantileLine(t trend.Trend, share float64, top time.Duration) string {
	var path strings.Builder
	pitch := chartWidth / len(t.Points)
	command := "M"
	for i, p := range t.Points {
		if p.Total() == 0 {
			command = "M"
			continue
		}
		y := chartHeight * (1 - p.Quantile(share).Seconds()/top.Seconds())
		fmt.Fprintf(&path, "%s%d %.1fh%d", command, i*pitch, y, pitch*4/5)
		command = "L"
	}
	return path.String()
}

// tick is a round time on the axis.
type tick struct{ X, Label string }

func ticksOf(l *page.Language, t trend.Trend, every time.Duration) (ticks []tick) {
	layout := l.Region.Hours
	if every >= 24*time.Hour {
		layout = strings.Trim(strings.Replace(l.Region.Day, "2006", "", 1), "-/.")
	}
	const quarter = 15 * time.Minute // every zone's offset is a multiple of it
	const margin = 4                 // percent, in which a label would be cut off
	from := time.UnixMilli(t.From).In(l.Zone)
	length := t.Step * time.Duration(len(t.Points))
	for at := from.Truncate(quarter); at.Sub(from) < length; at = at.Add(quarter) {
		sinceMidnight := time.Duration(at.Hour()*60+at.Minute()) * time.Minute
		x := 100 * at.Sub(from).Seconds() / length.Seconds()
		if sinceMidnight%every == 0 && x > margin && x < 100-margin {
			ticks = append(ticks, tick{X: fmt.Sprintf("%.1f%%", x), Label: at.Format(layout)})
		}
	}
	return ticks
}
