package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

type orderShowCmd struct {
	Order string `arg:"" name:"order-id" help:"The order's id, or its number at the shop."`
	fileFlag
	jsonFlag
}

type eventShowCmd struct {
	Event string `arg:"" name:"event-id" help:"The event's id."`
	fileFlag
	jsonFlag
}

func (c *orderShowCmd) Run(s *session) error {
	var story views.Story
	var lost []acts.Difference
	err := s.viewOrder(c.DB, &c.Order, func(tx *outbox.Tx) (err error) {
		story, err = views.In(tx).BriefStory(c.Order)
		if err != nil {
			return err
		}
		lost, err = acts.LostMoney(tx, c.Order)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(story)
	}
	for _, d := range lost {
		s.printf("a restore has lost this, so the figures below lack it: %s; see `comanda differences list`\n", s.show(d.Text))
	}
	return s.story(c.Order, story)
}

func (s *session) story(id string, story views.Story) error {
	if story.Noun() != "order" {
		s.printf("%s %s\n", story.Noun(), s.show(id))
	} else if err := s.order(id, story.Order); err != nil {
		return err
	}
	if sale := story.AtTill(); sale != nil {
		s.printf("  sold at till %s as %s; take it back at the till\n", s.show(sale.Till), sale.Number)
	}
	if err := s.sale(story); err != nil {
		return err
	}
	if err := s.storyMoney(story.Money); err != nil {
		return err
	}
	if story.IsCut() {
		s.printf("\nonly the newest part is shown, without %s and %s: `comanda tickets list --aggregate` with this id lists the tickets\n",
			plural(int(story.TicketsOmitted), "older ticket"), plural(int(story.LedgerOmitted), "older ledger row"))
	}
	if len(story.Runs) > 0 {
		s.printf("\n")
		if err := s.runs(story.Runs); err != nil {
			return err
		}
	}
	if len(story.Tickets) > 0 {
		s.printf("\n")
		if err := s.tickets(story.Tickets); err != nil {
			return err
		}
	}
	s.printf("\n")
	err := s.table(func(row func(...string)) {
		row("seq", "at", "kind", "what")
		for _, m := range story.Timeline {
			row(strconv.FormatInt(m.Seq, 10), instant(m.At), m.Kind, momentText(m))
		}
	})
	if story.IsCut() { // a count of the newest effects would read as that of all
		return err
	}
	s.printf("\n%s\n", s.show(effectCount(story)))
	return err
}

// returnActions reword the operator log, which calls every return a part, also that of a whole order.
var returnActions = map[string]string{"order part given back": "return entered", "order part undone": "return undone"}

func momentText(m views.Moment) string {
	if m.Act == nil {
		return m.Text
	}
	reworded, found := returnActions[m.Act.Action]
	if !found {
		return m.Text
	}
	return strings.Replace(m.Text, m.Act.Action, reworded, 1)
}

// storyMoney prints the sums of an order whose money needs a second look.
func (s *session) storyMoney(m *book.Statement) error {
	if m == nil || (len(m.Questions) == 0 && m.Simulated.IsZero() && m.Outside.IsZero() && m.Deposit.IsZero()) {
		return nil
	}
	s.printf("\nmoney (`comanda order money` tells more)\n")
	err := s.figures(*m)
	for _, q := range m.Questions {
		s.printf("question: %s\n", s.show(q.Text))
		s.explainHold(q)
		for _, n := range q.News {
			s.printf("  %s\n", s.show(askedNews(*m, q, n)))
		}
	}
	return err
}

// sale prints an order as its shop reported it, and the choices that a person has.
func (s *session) sale(story views.Story) error {
	if story.Sale != nil {
		if err := s.table(func(row func(...string)) { saleRows(*story.Sale, story.Order != nil, row) }); err != nil {
			return err
		}
	}
	if story.Money != nil {
		if err := s.table(func(row func(...string)) { versionRows(*story.Money, row) }); err != nil {
			return err
		}
	}
	if len(story.Told) == 0 {
		return nil
	}
	s.printf("\n")
	return s.deliveries(story.Told)
}

// versionRows say what the shop has made of an order since its decision. They are as wide as the rows of that.
func versionRows(m book.Statement, row func(...string)) {
	if m.Edition() != 0 {
		var lines []string
		for _, a := range m.Articles {
			if !a.Quantity.IsZero() {
				lines = append(lines, a.Quantity.String()+" × "+a.SKU)
			}
		}
		row("  edited to ", textOrDash(strings.Join(lines, ", ")))
	}
	if m.Total != nil {
		row("  total now ", m.Total.String()+" "+m.Currency)
	}
	if m.OnHold {
		row("  the shop  ", "has it on hold")
	}
	if m.Trashed {
		row("  the shop  ", "has it in the trash")
	}
}

func saleRows(sale shop.Sale, decided bool, row func(...string)) {
	read, err := mapping.Read(sale.Sale)
	if err == nil && !decided { // a decided order has shown them
		lines := make([]string, len(read.Order.Lines))
		for i, l := range read.Order.Lines {
			lines[i] = called(l.Amount()+" × "+l.SKU, priced(l.Sold))
		}
		if sale.Number != "" {
			row("  number", sale.Number)
		}
		row("  customer", called(read.Order.CustomerID, sale.Buyer))
		row("  amount", read.Order.Amount.String()+" "+read.Order.Currency)
		row("  articles", textOrDash(strings.Join(lines, ", ")))
	}
	if err == nil && read.Shipping != (order.Sold{}) {
		row("  shipping", priced(read.Shipping))
	}
	row("  source    ", sale.Source) // as wide as the rows of a decided order
	switch {
	case sale.State == shop.SaleHeld:
		row("  waits", "for attention: "+sale.Cause+"; decide it with `comanda order decide`")
	case sale.Notice != "":
		row("  notice", sale.Notice+"; when that is seen to: `comanda order decide ORDER_ID nothing`")
	case sale.State != shop.SaleDecided:
		row("  "+sale.State, sale.Cause)
	}
}

// order prints the decision of an order; nil is an order that only tickets put in by hand name.
func (s *session) order(id string, o *shop.Order) error {
	if o == nil {
		s.printf("order %s: no decision\n", s.show(id))
		return nil
	}
	s.printf("order %s: %s\n", s.show(id), s.show(o.Decision))
	return s.table(func(row func(...string)) {
		if o.Number != "" {
			row("  number", o.Number)
		}
		row("  customer", called(o.CustomerID, o.Buyer))
		row("  amount", o.Amount+" "+o.Currency)
		row("  credit", map[bool]string{true: "enough", false: "not enough"}[o.CreditOK])
		if o.Deposit != "" {
			row("  paid", "a deposit of "+o.Deposit+" "+o.Currency)
		} else if o.Unpaid {
			row("  paid", "no, so no money goes back")
		}
		row("  articles", lineItems(string(o.LineItems)))
		row("  class", o.Category+", "+o.Priority)
		row("  event", o.EventID)
		row("  decided at", instant(o.DecidedAt))
	})
}

// lineItems shortens [{"sku":"A","quantity":2}] to "2 × A"; unreadable text stays as it is.
func lineItems(text string) string {
	var lines []shop.SoldLine
	if json.Unmarshal([]byte(text), &lines) != nil || len(lines) == 0 {
		return text
	}
	parts := make([]string, len(lines))
	for i, l := range lines {
		parts[i] = called(l.Quantity.String()+" × "+l.SKU, priced(order.Sold{Name: l.Name, Price: l.Price, Total: l.Total, Tax: l.Tax}))
	}
	return strings.Join(parts, ", ")
}

// priced is "Clay mug 232.00, tax 32.00", or as much of it as is known.
func priced(l order.Sold) string {
	text := strings.TrimSpace(l.Name + " " + l.Total)
	if l.Total == "" && l.Price != "" {
		text = strings.TrimSpace(text + " at " + l.Price)
	}
	if shop.SignOf(l.Tax) > 0 {
		text = strings.TrimPrefix(text+", tax "+l.Tax, ", ")
	}
	return text
}

// effectCount is the last line of a story: "refund: 1 effect". The decided effect comes first, also
// when it has not happened; others only where there are some.
func effectCount(story views.Story) string {
	counts := map[string]int{}
	var kinds []string
	if story.Decision != nil {
		kinds = append(kinds, *story.Decision)
	}
	seen := map[string]bool{}
	for _, r := range story.Runs { // the start of a run is in the ledger, and is no effect
		seen[r.Key] = true
	}
	count := func(kind, key string) {
		seen[key] = true
		counts[kind]++
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	for _, e := range story.Effects {
		count(e.EffectType, e.EffectKey)
	}
	for _, l := range story.Ledger { // remote effects have no row in the lab's world
		if !seen[l.EffectKey] {
			count(l.EffectType, l.EffectKey)
		}
	}
	if len(kinds) == 0 {
		return plural(0, "effect")
	}
	for i, kind := range kinds {
		kinds[i] = kind + ": " + plural(counts[kind], "effect")
	}
	return strings.Join(kinds, ", ")
}

func (c *eventShowCmd) Run(s *session) error {
	var event shop.Event
	var decided *shop.Order
	err := s.view(c.DB, fmt.Sprintf("there is no event %s in %s: check --db, and the id, which for a shop's order begins with its source, as in shop/1001", c.Event, db.Redact(c.DB)), func(tx *outbox.Tx) error {
		e, ok, err := shop.In(tx).Event(c.Event)
		if err != nil {
			return err
		}
		if !ok {
			return outbox.ErrNotFound
		}
		event = e
		o, ok, err := shop.In(tx).Order(e.OrderID)
		if ok {
			decided = &o
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(eventAnswer{event, differs(event), decided})
	}
	return s.event(event, decided)
}

type eventAnswer struct {
	Event   shop.Event  `json:"event"`
	Differs []string    `json:"differs"` // the fields in which the event contradicts the standing decision
	Order   *shop.Order `json:"order"`
}

func differs(e shop.Event) []string {
	names := []string{}
	_ = json.Unmarshal(e.Differs, &names) // written by this program; a list put in by hand may be anything
	return names
}

func (s *session) event(e shop.Event, decided *shop.Order) error {
	s.printf("event %s: %s\n", s.show(e.EventID), s.show(e.Outcome))
	err := s.table(func(row func(...string)) {
		row("  order", e.OrderID)
		row("  received at", instant(e.ReceivedAt))
		if names := differs(e); len(names) > 0 {
			row("  differs in", strings.Join(names, ", "))
		}
		if e.Source != "" {
			row("  source", e.Source)
		}
		if e.WebhookID != "" {
			row("  webhook id", e.WebhookID)
		}
		if e.ClockUntrusted != "" {
			row("  clock", "not to be trusted then: "+e.ClockUntrusted)
		}
	})
	if err != nil {
		return err
	}
	if len(e.Body) == 0 {
		s.printf("\nits body was pruned\n")
	} else {
		s.printf("\nbody (%d bytes, as it came):\n", len(e.Body))
	}
	for line := range strings.Lines(string(e.Body)) {
		s.printf("  %s\n", s.show(strings.TrimRight(line, "\r\n")))
	}
	s.printf("\n")
	return s.order(e.OrderID, decided)
}
