package reports

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
)

// href is a path with a query of names and values. It leaves out empty values.
func href(path string, pairs ...any) string { return path + "?" + string(page.QueryWith(pairs...)) }

// ordersHref leads to the orders of a period.
func ordersHref(p report.Period) string {
	return href("/orders", "from", p.FirstDay(), "to", p.LastDay())
}

// reportAddress is the address of a report's page, from which its links are made.
type reportAddress struct {
	path    string
	dates   url.Values // of the period
	choices url.Values // of this page, which stay when the period changes
}

// askedFields is those fields of the query string that have a value.
func askedFields(v *page.Visit, names ...string) url.Values {
	all := url.Values{}
	for _, name := range names {
		if v.QueryParam(name) != "" {
			all.Set(name, v.QueryParam(name))
		}
	}
	return all
}

// to leads to a page of the same period, and keeps the choices if that is this page. pairs are names and values of
// further fields; the value "" removes one.
func (a reportAddress) to(path string, pairs ...string) string {
	q := url.Values{}
	maps.Copy(q, a.dates)
	if path == a.path {
		maps.Copy(q, a.choices)
	}
	for pair := range slices.Chunk(pairs, 2) {
		q.Set(pair[0], pair[1])
		if pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return strings.TrimSuffix(path+"?"+q.Encode(), "?")
}

// with is this page with other choices.
func (a reportAddress) with(pairs ...string) string { return a.to(a.path, pairs...) }

// during is this page for another period.
func (a reportAddress) during(p report.Period, pairs ...string) string {
	a.dates = url.Values{"span": {p.Span}, "date": {p.FirstDay()}}
	if p.Span == report.Range {
		a.dates = url.Values{"from": {p.FirstDay()}, "to": {p.LastDay()}}
	}
	return a.with(pairs...)
}

// inSpan is this page for the day, week, month or year around its date.
func (a reportAddress) inSpan(span string) string {
	date := a.dates.Get("date")
	a.dates = nil
	return a.with("span", span, "date", date)
}
