package tickets

import (
	"html/template"
	"strconv"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// railView is the list of tickets. It shows List, or else Pruned, or else EmptyText.
type railView struct {
	Tabs     []statusTab
	Filter   railFilter
	Narrowed *narrowedNote // nil unless only some of the pending tickets are listed
	Rates    []string      // the settings of the rates that hold the chosen effect's tickets back

	List          *railList
	Pruned        *prunedTicket
	EmptyText     string
	TellsHowToAdd bool
}

type statusTab struct {
	Label     string
	Href      string
	Count     int64
	IsCurrent bool
}

type railFilter struct {
	Status         string
	Effect         string // the label of the chosen one
	Effects        []choice
	AggregateLabel string
	AggregateID    string
	Key            string
	ClearHref      string // "" if nothing is filled in
}

type narrowedNote struct {
	Text    string
	AllHref string
}

type railList struct {
	Back           string
	All            *allMatching // nil unless the visitor can choose all that match
	AggregateLabel string
	Rows           []railRow
	Buttons        []actButton
	NewestHref     string // "" on the first page
	OlderHref      string // "" on the last page
}

// allMatching is the checkbox for all tickets under the filter.
type allMatching struct {
	Status      string
	EffectType  string
	AggregateID string
	Acts        string
	Count       int64
}

type railRow struct {
	ID         string
	Href       string
	Acts       string // those that it allows; "" leaves its checkbox out
	Aggregate  aggregateLink
	Effect     outbox.Ticket // for the part "effect"
	LongEffect string        // shown in its place
	State      string
	NotBefore  int64 // 0 unless it is scheduled
	Why        template.HTML
	Claims     int64
	CreatedAt  int64
}

// prunedTicket is what remains of the ticket whose key was asked for.
type prunedTicket struct {
	Text   string
	Status string

	IsDone         bool // only then the ledger has the fields below
	EndedAt        int64
	Effect         string
	AggregateLabel string
	AggregateID    string
}

// longestEffectName is in bytes. A longer one is isolated from the text around it, and can wrap.
const longestEffectName = 24

func newRailView(v *page.Visit, d *railData) railView {
	l := v.Lang
	f := d.Filter
	view := railView{Tabs: statusTabs(l, d), Filter: newRailFilter(l, d), Narrowed: newNarrowedNote(l, f), Rates: d.Rates}
	isFiltered := f.Status != "" || view.Filter.ClearHref != ""
	switch {
	case len(d.Tickets) > 0:
		view.List = newRailList(v, d)
	case d.Pruned != nil:
		view.Pruned = newPrunedTicket(l, d)
	case f.Before != 0:
		view.EmptyText = l.Say("pages.end")
	case isFiltered:
		view.EmptyText = l.Say("rail.none")
	default:
		view.EmptyText = l.Say("rail.empty")
		view.TellsHowToAdd = true
	}
	return view
}

// railHref keeps a filter's status, effect and aggregate, and adds pairs of name and value.
func railHref(f outbox.TicketFilter, more ...any) string {
	pairs := []any{"status", f.Status, "type", f.EffectType, "order", f.AggregateID}
	return withQuery("/rail", append(pairs, more...)...)
}

func statusTabs(l *page.Language, d *railData) []statusTab {
	tab := func(status, label string) statusTab {
		f := d.Filter
		f.Status = status
		return statusTab{Label: label, Href: railHref(f), Count: d.Counts[status], IsCurrent: status == d.Filter.Status}
	}
	tabs := []statusTab{tab("", l.Say("rail.all"))}
	for _, status := range statuses {
		tabs[0].Count += d.Counts[status]
		tabs = append(tabs, tab(status, l.Say("status."+status)))
	}
	return tabs
}

func newRailFilter(l *page.Language, d *railData) railFilter {
	f := d.Filter
	filter := railFilter{Status: f.Status, AggregateLabel: l.Say(d.Names.Word), AggregateID: f.AggregateID, Key: f.Key}
	if f.EffectType != "" {
		filter.Effect = l.SayOr("effect."+f.EffectType, f.EffectType)
	}
	for _, name := range d.Types {
		filter.Effects = append(filter.Effects, choice{Value: name, Label: l.SayOr("effect."+name, name), IsChosen: name == f.EffectType})
	}
	if f.EffectType != "" || f.AggregateID != "" || f.Key != "" {
		filter.ClearHref = withQuery("/rail", "status", f.Status)
	}
	return filter
}

func newNarrowedNote(l *page.Language, f outbox.TicketFilter) *narrowedNote {
	switch {
	case f.Scheduled:
		return &narrowedNote{Text: l.Say("rail.only_scheduled"), AllHref: railHref(f)}
	case f.Unscheduled:
		return &narrowedNote{Text: l.Say("rail.only_unscheduled"), AllHref: railHref(f)}
	case f.HeldBack:
		return &narrowedNote{Text: l.Say("rail.only_held_back"), AllHref: railHref(f)}
	}
	return nil
}

func newRailList(v *page.Visit, d *railData) *railList {
	l := v.Lang
	f := d.Filter
	var offers railOffers
	if access.VisitorOf(v.Context).MayOperate() {
		offers = d.Offers
	}
	list := &railList{Back: v.Request().URL.RequestURI(), AggregateLabel: l.Say(d.Names.Word)}
	if len(offers.OfAll) > 0 {
		list.All = &allMatching{Status: f.Status, EffectType: f.EffectType, AggregateID: f.AggregateID, Acts: offers.OfAll.String(), Count: d.matching()}
	}
	for _, t := range d.Tickets {
		list.Rows = append(list.Rows, newRailRow(l, t, d.Names, offers.Of[t.ID]))
	}
	for _, name := range offers.Buttons {
		list.Buttons = append(list.Buttons, newActButton(l, name))
	}
	if f.Before != 0 {
		list.NewestHref = railHref(f, "waits", d.Waits)
	}
	if d.Older != 0 {
		list.OlderHref = railHref(f, "waits", d.Waits, "before", d.Older)
	}
	return list
}

func newRailRow(l *page.Language, t outbox.Ticket, names page.Aggregates, allowed actList) railRow {
	row := railRow{
		ID:        strconv.FormatInt(t.ID, 10),
		Href:      ticketPath(t.ID),
		Acts:      allowed.String(),
		Aggregate: aggregateLink{Name: names.Of(t.AggregateID), Href: aggregateHref(t.AggregateID)},
		Effect:    t,
		State:     t.State(),
		Why:       whyOf(l, t),
		Claims:    t.Attempts,
		CreatedAt: t.CreatedAt,
	}
	if len(t.EffectType) > longestEffectName {
		row.LongEffect = t.EffectType
	}
	if t.Scheduled() {
		row.NotBefore = t.NotBefore
	}
	return row
}

func newPrunedTicket(l *page.Language, d *railData) *prunedTicket {
	p := d.Pruned
	if p.Status != outbox.StatusDone {
		return &prunedTicket{Text: l.Say("rail.pruned_discarded"), Status: p.Status}
	}
	return &prunedTicket{
		Text:           l.Say("rail.pruned"),
		Status:         p.Status,
		IsDone:         true,
		EndedAt:        p.ProcessedAt,
		Effect:         l.SayOr("ledger."+p.EffectType, p.EffectType),
		AggregateLabel: l.Say(d.Names.Word),
		AggregateID:    p.AggregateID,
	}
}
