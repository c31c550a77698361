package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"comanda/store/internal/outbox"
	"comanda/store/internal/shop"
)

// Moment is one line of a timeline. Moments are ordered by Seq, the one sequence over all tables,
// never by the clock.
type Moment struct {
	Seq  int64  `json:"seq"`
	At   int64  `json:"at"` // Unix milliseconds, as the clock was then
	Kind string `json:"kind"`
	Text string `json:"text"`

	// The same for translations: the sentence's key, its names and values, and the words of a target or an operator.
	Phrase string `json:"-"`
	Names  []any  `json:"-"`
	Detail string `json:"-"`
}

// telling adds a moment: its text in English, and its key and values for translations.
type telling func(seq, at int64, kind, text, phrase, detail string, names ...any)

// timeline tells the rows in the order in which they came to be. Rows with the same sequence number stand in the order of
// cause and effect.
func (s *Story) timeline() []Moment {
	m := []Moment{}
	add := func(seq, at int64, kind, text, phrase, detail string, names ...any) {
		m = append(m, Moment{Seq: seq, At: at, Kind: kind, Text: text, Phrase: phrase, Detail: detail, Names: names})
	}
	for _, e := range s.Events {
		eventMoments(e, add)
	}
	for _, c := range s.Copies {
		times := "once"
		if c.Copies > 1 {
			times = fmt.Sprintf("%d times", c.Copies)
		}
		add(c.Seq, c.LastAt, "copies", fmt.Sprintf("event %s came again: %s by then", c.EventID, times), "copies", "", "Event", c.EventID, "N", c.Copies)
	}
	for _, r := range s.Refused {
		add(r.Seq, r.ReceivedAt, "refused", fmt.Sprintf("a body under event %s was refused: %s", r.EventID, r.Problem), "refused", r.Problem, "Event", r.EventID)
	}
	if s.Order != nil {
		orderMoments(*s.Order, add)
	}
	for _, t := range s.Tickets {
		beginMoments(t, add)
	}
	for _, a := range s.Attempts {
		attemptMoments(a, add)
	}
	for _, k := range s.Retired {
		id := shop.Digits(k.TicketID)
		add(k.Seq, k.RetiredAt, "key_retired", "ticket "+id+": key "+k.WireKey+" retired; the next send has a new one", "key_retired", "", "Ticket", id, "Key", k.WireKey)
	}
	for _, e := range s.Till {
		tillMoment(e, add)
	}
	for _, e := range s.Effects {
		if s.Moved[e.EffectKey] {
			add(e.Seq, e.OccurredAt, "effect", e.EffectType+" "+e.EffectKey+" changed the stock", "stock_moved", "", "Key", e.EffectKey)
			continue
		}
		if s.Simulated[e.EffectKey] {
			add(e.Seq, e.OccurredAt, "effect", e.EffectType+" "+e.EffectKey+" simulated: stock not moved by comanda", "simulated", "", "Key", e.EffectKey)
			continue
		}
		if !inLabWorld(e.EffectType) {
			add(e.Seq, e.OccurredAt, "effect", e.EffectType+" "+e.EffectKey+" recorded in this file: no request was sent to a target", "recorded", "", "Key", e.EffectKey)
			continue
		}
		add(e.Seq, e.OccurredAt, "effect", e.EffectType+" "+e.EffectKey+" went out", "effect", "", "Key", e.EffectKey)
	}
	for _, l := range s.Ledger {
		if l.How == shop.ByShop {
			add(l.Seq, l.CreatedAt, "ledger", l.EffectKey+" left to the shop, which has moved this stock itself", "ledger_shop", "", "Key", l.EffectKey)
			continue
		}
		add(l.Seq, l.CreatedAt, "ledger", fmt.Sprintf("%s noted as done (%s)", l.EffectKey, l.How), "ledger_"+s.How(l), "", "Key", l.EffectKey)
	}
	s.tellMoney(add)
	for _, a := range s.Acts {
		add(a.Seq, a.At, "operator", fmt.Sprintf("%s by %s%s", a.Action, a.Who, shop.Because(a.Detail)), "operator", a.Detail, "Action", a.Action, "Who", a.Who)
	}
	for _, t := range s.Tickets {
		endMoments(t, add, s.lastAt(t))
	}
	if p := s.Pruned; p != nil {
		add(p.Seq, p.At, "pruned", "pruned; the whole audit trail had the SHA-256 "+p.ReceiptSHA256, "pruned", "", "Key", p.ReceiptSHA256)
	}
	slices.SortStableFunc(m, func(a, b Moment) int { return cmp.Compare(a.Seq, b.Seq) })
	return m
}

// How is a ledger row's How, or "stock" for a row whose ticket has changed a level here.
func (s Story) How(l outbox.LedgerRow) string {
	if l.How == "local" && s.Moved[l.EffectKey] {
		return "stock"
	}
	return l.How
}

func eventMoments(e shop.Event, add telling) {
	if e.Outcome == "already_decided" {
		add(e.Seq, e.ReceivedAt, "already_decided", fmt.Sprintf("event %s came for an order that was decided%s", e.EventID, saysOtherwise(e)),
			"late", strings.Join(differingFields(e), ", "), "Event", e.EventID)
	} else {
		add(e.Seq, e.ReceivedAt, "event", "event "+e.EventID+" accepted", "event", "", "Event", e.EventID)
	}
	if e.ClockUntrusted != "" {
		add(e.Seq, e.ReceivedAt, "clock", "the clock was not to be trusted when event "+e.EventID+" came: "+e.ClockUntrusted,
			"clock", e.ClockUntrusted, "Event", e.EventID)
	}
}

func orderMoments(o shop.Order, add telling) {
	add(o.Seq, o.DecidedAt, "decided", fmt.Sprintf("%s %s for customer %s: credit_ok=%t, decision %s", o.Amount, o.Currency, o.CustomerID, o.CreditOK, o.Decision),
		decidedBy(o)+o.Decision, "", "Amount", o.Amount, "Currency", o.Currency, "Customer", o.CustomerID)
}

// decidedBy begins the phrase for a decision: it hung on credit, on a person, or on nothing because all was paid.
func decidedBy(o shop.Order) string {
	switch {
	case o.Unpaid && !o.CreditOK && o.Deposit == "":
		return "unpaid_"
	case o.CreditSource == "person":
		return "chosen_"
	case o.CreditSource == "" && o.CreditOK:
		return "paid_"
	}
	return "decided_"
}

// beginMoments adds that a ticket was put on the rail, and its last claim.
func beginMoments(t outbox.Ticket, add telling) {
	id := shop.Digits(t.ID)
	add(t.Seq, t.CreatedAt, "ticket", "ticket "+id+" "+t.Key+" put on the rail", "ticket", "", "Ticket", id, "Key", t.Key)
	if t.ClaimedSeq > 0 && t.ClaimedAt != nil {
		add(t.ClaimedSeq, *t.ClaimedAt, "claimed", fmt.Sprintf("ticket %s claimed (claim %d)", id, t.Attempts), "claimed", "", "Ticket", id, "Claim", shop.Digits(t.Attempts))
	}
}

// endMoments adds the end of a ticket that is not on the rail any more.
func endMoments(t outbox.Ticket, add telling, at int64) {
	if t.EndedSeq > 0 && t.Status != outbox.StatusPending && t.Status != outbox.StatusProcessing {
		add(t.EndedSeq, at, t.Status, fmt.Sprintf("ticket %d is %s%s", t.ID, inState[t.Status], shop.Because(t.Detail)), "is_"+t.Status, t.Detail, "Ticket", shop.Digits(t.ID))
	}
}

// attemptMoments adds an attempt's beginning and its result.
func attemptMoments(a outbox.Attempt, add telling) {
	id := shop.Digits(a.TicketID)
	if a.Kind == "claim" && a.Outcome != nil && a.EndedAt != nil {
		add(max(a.Seq, a.EndedSeq), *a.EndedAt, "attempt", fmt.Sprintf("ticket %s: %s: %s", id, *a.Outcome, a.Detail), "outcome", a.Detail, "Ticket", id, "Outcome", *a.Outcome)
		return
	}
	what := map[string]string{"send": "sent to", "lookup": "asked whether it happened at"}[a.Kind]
	if a.Presumed() {
		add(a.Seq, a.BegunAt, a.Kind, "ticket "+id+": perhaps sent by the original file", "presumed", "", "Ticket", id)
	} else {
		add(a.Seq, a.BegunAt, a.Kind, fmt.Sprintf("ticket %s: %s %s", id, what, a.Address), a.Kind, "", "Ticket", id, "Address", a.Address)
	}
	if a.Outcome == nil || a.EndedAt == nil {
		add(a.Seq, a.BegunAt, a.Kind, "ticket "+id+": the outcome of that is unknown", "open", "", "Ticket", id)
		return
	}
	receipt := ""
	if a.Receipt != "" {
		receipt = ", reference " + a.Receipt
	}
	add(a.EndedSeq, *a.EndedAt, a.Kind, fmt.Sprintf("ticket %s: %s: %s%s", id, *a.Outcome, a.Detail, receipt), "outcome", strings.TrimPrefix(a.Detail+receipt, ", "), "Ticket", id, "Outcome", *a.Outcome)
}

// lastAt is when a ticket came to its present state; review has no time of its own, so its last
// attempt's is taken.
func (s *Story) lastAt(t outbox.Ticket) int64 {
	if t.ProcessedAt != nil {
		return *t.ProcessedAt
	}
	at := t.CreatedAt
	for _, a := range s.Attempts {
		if a.TicketID == t.ID && a.EndedAt != nil {
			at = *a.EndedAt
		}
	}
	return at
}

// inState is how a state is said of a ticket.
var inState = map[string]string{outbox.StatusDone: "done", outbox.StatusDead: "dead", outbox.StatusDiscarded: "discarded", outbox.StatusReview: "in review"}

// saysOtherwise names the fields in which an event contradicts the standing decision.
func saysOtherwise(e shop.Event) string {
	if names := differingFields(e); len(names) > 0 {
		return "; it says otherwise: " + strings.Join(names, ", ")
	}
	return ""
}

func differingFields(e shop.Event) (names []string) {
	_ = json.Unmarshal(e.Differs, &names) // an unreadable list names nothing
	return names
}
