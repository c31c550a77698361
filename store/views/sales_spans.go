package views

import (
	"slices"
	"time"

	"comanda/store/shop"
)

// aMonth is the span of the sales sums that holds a calendar month of UTC. Reports ask for months and years, whose edges
// would take a hundred of the shorter spans, and each of those has most of the articles again.
const aMonth = 0

// monthOf is the first quarter of the month in which a quarter lies.
func monthOf(quarter int64) int64 {
	t := time.UnixMilli(quarter * shop.QuarterMS).UTC()
	return shop.QuarterOf(time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC).UnixMilli())
}

// spansAround are the places of all spans that hold a quarter's sums.
func spansAround(topic string, quarter int64) []sumPlace {
	places := []sumPlace{{topic, aMonth, monthOf(quarter)}}
	for _, span := range shop.TotalSpans {
		places = append(places, sumPlace{topic, span, quarter - quarter%span})
	}
	return places
}

// spanRun is the spans of one length that begin from one quarter up to another.
type spanRun struct {
	bounds   []any // the length and the two quarters
	takenOut bool  // its sums are subtracted
}

// runsBetween cover the quarters from one up to another. A shop's month is that of UTC, with a few hours added at one end
// and taken out at the other.
func runsBetween(from, to int64) []spanRun {
	begin, beginsMonth := monthNear(from)
	end, endsMonth := monthNear(to)
	if !beginsMonth || !endsMonth || begin >= end {
		return fixedRuns(from, max(from, to))
	}
	months := []spanRun{{bounds: []any{int64(aMonth), begin, end}}}
	return slices.Concat(months, fixedRuns(from, begin), fixedRuns(end, to))
}

// monthNear returns the first quarter of the month that begins at a quarter in some time zone.
func monthNear(quarter int64) (first int64, found bool) {
	const widestZone = 14 * 4
	first = monthOf(quarter + widestZone)
	return first, first >= quarter-widestZone
}

// fixedRuns have no month. If to is before from, they take out the quarters between.
func fixedRuns(from, to int64) (runs []spanRun) {
	for _, bounds := range cover(min(from, to), max(from, to), shop.TotalSpans) {
		runs = append(runs, spanRun{bounds, to < from})
	}
	return runs
}
