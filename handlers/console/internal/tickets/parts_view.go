package tickets

import (
	"html/template"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// choice is an option of a select, or a radio button.
type choice struct {
	Value    string
	Label    string
	IsChosen bool
}

// actButton leads to the confirmation of an act.
type actButton struct {
	Name  string
	Label string
}

func newActButton(l *page.Language, name string) actButton {
	return actButton{Name: name, Label: l.Say("act." + name)}
}

// aggregateLink names the order or other aggregate of a ticket.
type aggregateLink struct {
	Name template.HTML
	Href string // "" if it can't be linked
}

// aggregateHref is "" for an id that was shortened for a list, since that would lead nowhere.
func aggregateHref(id string) string {
	if outbox.IsShortened(id) {
		return ""
	}
	return page.OrderPath(id)
}

// ticketHeading passes the id as text, because Say would give a number its thousands separators.
func ticketHeading(l *page.Language, id int64) string {
	return l.Say("ticket.heading", "ID", strconv.FormatInt(id, 10))
}

func ticketPath(id int64) string { return "/tickets/" + strconv.FormatInt(id, 10) }

// withQuery is an address with the query of page.QueryWith.
func withQuery(path string, pairs ...any) string {
	return path + "?" + string(page.QueryWith(pairs...))
}

// whyOf words a ticket's detail, or is "" without one.
func whyOf(l *page.Language, t outbox.Ticket) template.HTML {
	if t.Detail == "" {
		return ""
	}
	return l.Why(t.Reason())
}

// orZero reads a column that may be NULL.
func orZero[T any](p *T) (value T) {
	if p == nil {
		return value
	}
	return *p
}
