package orders

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/uses"
	"comanda/store/shop"
)

// deliveriesView is a page of deliveries.
type deliveriesView struct {
	Source     string         // of the filter, or ""
	State      *deliveryState // of the filter, or nil
	IsFiltered bool
	Table      *deliveryTable // nil without a delivery
	OlderHref  string         // "" on the last page
}

type deliveryTable struct {
	Rows           []deliveryRow
	HasOrderColumn bool
}

type deliveryRow struct {
	ID         int64
	Href       string
	ReceivedAt int64
	Source     string
	IsPulled   bool
	State      deliveryState
	Reason     *deliveryReason // nil without one
	Order      *orderLink      // nil without one
}

type deliveryState struct{ Code, Label string }

// deliveryReason says why a delivery has its state.
type deliveryReason struct {
	Text   string // "" if the catalogue has none
	Record string // as it is stored, in English
}

// deliveryView is one raw delivery and the order mapped from it.
type deliveryView struct {
	Title     string
	State     deliveryState
	Aside     *asideNote      // nil unless it is set aside
	Reason    *deliveryReason // in place of Aside; may be nil
	Facts     deliveryFacts
	RetryForm *retryForm // nil unless it can be read again
	Body      *excerpt   // nil once it is dropped
	Sale      *saleView  // nil if it holds no order
	IsOfShop  bool
	News      string
	Asked     *excerpt // the response to its lookup, or nil
	Headers   string   // one a line
}

type asideNote struct{ Source, Reason, Advice string }

type deliveryFacts struct {
	Source     string
	SourceHref string
	ReceivedAt int64
	CameBy     string
	Copies     int64
	OrderID    string // may be ""
	OrderHref  string // "" if that order has no page
	Batch      int64  // 0 unless it is a part of one
	BatchHref  string
	DueAt      int64 // 0 unless it waits for a time
}

type retryForm struct {
	ID         int64
	Back       string
	CloseLabel string // "" unless it can be closed
}

// excerpt is the beginning of a text, indented if it is JSON.
type excerpt struct {
	Text  string
	Size  int  // of the whole, in bytes
	Whole bool // all of it is shown
}

func newExcerpt(body []byte) *excerpt {
	text, whole := page.Indented(body, ShownBody)
	return &excerpt{Text: text, Size: len(body), Whole: whole}
}

func deliveryPath(id int64) string { return fmt.Sprint("/deliveries/", id) }

func newDeliveriesView(l *page.Language, s deliveriesSheet) *deliveriesView {
	view := &deliveriesView{Source: s.Source, IsFiltered: s.Source != "" || s.State != ""}
	view.Table = newDeliveryTable(l, s.Deliveries, func(source string) bool { return slices.Contains(s.Shops, source) })
	if s.State != "" {
		isOfTicketSource := s.Source != "" && !slices.Contains(s.Shops, s.Source)
		view.State = new(newDeliveryState(l, s.State, isOfTicketSource || len(s.Shops) == 0))
	}
	if s.Older != 0 {
		view.OlderHref = pathWith("/deliveries", "source", s.Source, "state", s.State, "before", s.Older)
	}
	return view
}

// newDeliveryTable returns nil without a delivery.
func newDeliveryTable(l *page.Language, deliveries []shop.Delivery, isShop func(source string) bool) *deliveryTable {
	if len(deliveries) == 0 {
		return nil
	}
	table := &deliveryTable{}
	for _, d := range deliveries {
		table.Rows = append(table.Rows, newDeliveryRow(l, d, !isShop(d.Source)))
		table.HasOrderColumn = table.HasOrderColumn || isShop(d.Source)
	}
	return table
}

func newDeliveryRow(l *page.Language, d shop.Delivery, addsTickets bool) deliveryRow {
	row := deliveryRow{
		ID:         d.ID,
		Href:       deliveryPath(d.ID),
		ReceivedAt: d.ReceivedAt,
		Source:     d.Source,
		IsPulled:   d.CameBy == shop.ByPull,
		State:      newDeliveryState(l, d.State, addsTickets),
		Reason:     newDeliveryReason(l, d.Reason),
	}
	if d.OrderID != "" {
		row.Order = new(linkToOrder(d.Number, d.OrderID))
	}
	return row
}

// sayOfSource has a source with tickets spoken of as in an outbox without a shop, even beside a shop.
func sayOfSource(l *page.Language, addsTickets bool, id string, pairs ...any) string {
	if addsTickets {
		l = l.ForUses(uses.Set{Outbox: true})
	}
	return l.Say(id, pairs...)
}

func newDeliveryState(l *page.Language, state string, addsTickets bool) deliveryState {
	return deliveryState{Code: state, Label: sayOfSource(l, addsTickets, "delivery.state."+state)}
}

func newDeliveryReason(l *page.Language, reason string) *deliveryReason {
	if reason == "" {
		return nil
	}
	return &deliveryReason{Text: l.SayOr("cause."+reason, ""), Record: reason}
}

func newDeliveryView(l *page.Language, s deliverySheet) *deliveryView {
	view := &deliveryView{
		Title:    l.Say("delivery.heading", "ID", strconv.FormatInt(s.ID, 10)),
		State:    newDeliveryState(l, s.State, s.AddsTickets),
		Facts:    newDeliveryFacts(l, s),
		IsOfShop: !s.AddsTickets,
		News:     s.News,
		Headers:  headerLines(s.Headers),
	}
	isAside := s.State == shop.DeliveryAside
	if isAside {
		view.Aside = &asideNote{Source: s.Source, Reason: s.Reason, Advice: sayOfSource(l, s.AddsTickets, "attention.do.aside")}
	} else {
		view.Reason = newDeliveryReason(l, s.Reason)
	}
	hasFailed := s.State == shop.DeliveryWaiting && s.Tries > 0
	isUnused := isAside || s.State == shop.DeliverySkipped || hasFailed
	if isUnused && !s.Dropped {
		view.RetryForm = &retryForm{ID: s.ID, Back: deliveryPath(s.ID)}
		if isAside {
			view.RetryForm.CloseLabel = sayOfSource(l, s.AddsTickets, "delivery.close")
		}
	}
	if !s.Dropped {
		view.Body = newExcerpt(s.Body)
	}
	if s.Sale != nil {
		view.Sale = newSaleView(l, s.Sale)
	}
	if len(s.Asked) > 0 {
		view.Asked = newExcerpt(s.Asked)
	}
	return view
}

func newDeliveryFacts(l *page.Language, s deliverySheet) deliveryFacts {
	facts := deliveryFacts{
		Source:     s.Source,
		SourceHref: pathWith("/deliveries", "source", s.Source),
		ReceivedAt: s.ReceivedAt,
		CameBy:     sayOfSource(l, s.AddsTickets, "delivery.by_webhook"),
		Copies:     s.Copies,
		OrderID:    s.OrderID,
		Batch:      s.Batch,
		BatchHref:  deliveryPath(s.Batch),
	}
	if s.CameBy == shop.ByPull {
		facts.CameBy = l.Say("delivery.by_pull")
	}
	if s.Sale != nil {
		facts.OrderHref = page.OrderPath(s.OrderID)
	}
	if s.State == shop.DeliveryWaiting {
		facts.DueAt = s.DueAt
	}
	return facts
}

// headerLines lists a delivery's stored headers, ordered by name.
func headerLines(stored []byte) string {
	var headers map[string]string
	_ = json.Unmarshal(stored, &headers) // comanda wrote them
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		fmt.Fprintf(&lines, "%s: %s\n", name, headers[name])
	}
	return lines.String()
}
