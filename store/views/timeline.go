package views

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// Moment is one line of a timeline. Moments are ordered by Seq, the one sequence over all tables,
// never by the clock.
type Moment struct {
	Seq  int64  `json:"seq"`
	At   int64  `json:"at"` // Unix milliseconds, as the clock was then
	Kind string `json:"kind"`
	Text string `json:"text"`

	// The same for translations: the sentence's id in TimelineWords, its names and values, and the words of a target or an operator.
	Phrase string `json:"-"`
	Names  []any  `json:"-"`
	Detail string `json:"-"`
	// From these a page words Detail in its own language.
	Cause   outbox.Cause           `json:"-"` // of a ticket's end
	Act     *outbox.OperatorAction `json:"-"` // of a line of the operator log
	Attempt *outbox.Attempt        `json:"-"` // of an attempt's result
}

// saying returns the moment with a phrase of the catalogue. Its text is that phrase in English, and then its detail.
func (m Moment) saying(phrase string, names ...any) Moment {
	m.Phrase = phrase
	m.Names = names
	m.Text = english(phrase, names...) + shop.Because(m.Detail)
	return m
}

// timeline tells the rows in the order in which they came to be. Rows with the same sequence number stand in the order of
// cause and effect.
func (s *Story) timeline() []Moment {
	all := []Moment{}
	for _, e := range s.Events {
		all = append(all, eventMoments(e)...)
	}
	for _, c := range s.Copies {
		all = append(all, copiesMoment(c))
	}
	for _, r := range s.Refused {
		m := Moment{Seq: r.Seq, At: r.ReceivedAt, Kind: "refused", Detail: r.Problem}
		all = append(all, m.saying("refused", "Event", r.EventID))
	}
	if s.Order != nil {
		all = append(all, orderMoment(*s.Order))
	}
	for _, t := range s.Tickets {
		all = append(all, beginMoments(t)...)
	}
	for _, a := range s.Attempts {
		all = append(all, attemptMoments(a)...)
	}
	for _, k := range s.Retired {
		m := Moment{Seq: k.Seq, At: k.RetiredAt, Kind: "key_retired"}
		all = append(all, m.saying("key_retired", "Ticket", shop.Digits(k.TicketID), "Key", k.WireKey))
	}
	for _, e := range s.Till {
		all = append(all, tillMoment(e))
	}
	for _, e := range s.Effects {
		all = append(all, s.effectMoment(e))
	}
	for _, l := range s.Ledger {
		all = append(all, s.ledgerMoment(l))
	}
	all = append(all, s.moneyMoments()...)
	for _, a := range s.Acts {
		all = append(all, actMoment(a))
	}
	for _, t := range s.Tickets {
		all = append(all, endMoments(t, s.lastAt(t))...)
	}
	if s.Pruned != nil {
		m := Moment{Seq: s.Pruned.Seq, At: s.Pruned.At, Kind: "pruned"}
		all = append(all, m.saying("pruned", "Key", s.Pruned.ReceiptSHA256))
	}
	slices.SortStableFunc(all, func(a, b Moment) int { return cmp.Compare(a.Seq, b.Seq) })
	return all
}

// How is a ledger row's How, or "stock" for a row whose ticket has changed a level here.
func (s Story) How(l outbox.LedgerRow) string {
	if l.How == "local" && s.Moved[l.EffectKey] {
		return "stock"
	}
	return l.How
}

func eventMoments(e shop.Event) []Moment {
	all := []Moment{arrivalMoment(e)}
	if e.ClockUntrusted != "" {
		m := Moment{Seq: e.Seq, At: e.ReceivedAt, Kind: "clock", Detail: e.ClockUntrusted}
		all = append(all, m.saying("clock", "Event", e.EventID))
	}
	return all
}

func arrivalMoment(e shop.Event) Moment {
	if e.Outcome != "already_decided" {
		return Moment{Seq: e.Seq, At: e.ReceivedAt, Kind: "event"}.saying("event", "Event", e.EventID)
	}
	fields := differingFields(e)
	m := Moment{Seq: e.Seq, At: e.ReceivedAt, Kind: "already_decided", Detail: strings.Join(fields, ", ")}.saying("late", "Event", e.EventID)
	if len(fields) > 0 {
		m.Text = english("text.differs", "Event", e.EventID, "Fields", m.Detail)
	}
	return m
}

func copiesMoment(c shop.Copies) Moment {
	m := Moment{Seq: c.Seq, At: c.LastAt, Kind: "copies"}.saying("copies", "Event", c.EventID, "N", c.Copies)
	if c.Copies <= 1 {
		m.Text = english("text.copy", m.Names...)
	}
	return m
}

func orderMoment(o shop.Order) Moment {
	names := []any{"Sum", o.Amount + " " + o.Currency, "Customer", o.CustomerID}
	text := english("text.decided", append(names, "CreditOK", o.CreditOK, "Decision", o.Decision)...)
	return Moment{Seq: o.Seq, At: o.DecidedAt, Kind: "decided", Text: text, Phrase: decidedBy(o) + o.Decision, Names: names}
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

// beginMoments tells that a ticket was put on the rail, and its last claim.
func beginMoments(t outbox.Ticket) []Moment {
	id := shop.Digits(t.ID)
	added := Moment{Seq: t.Seq, At: t.CreatedAt, Kind: "ticket"}.saying("ticket", "Ticket", id, "Key", t.Key)
	added.Text = english("text.ticket", added.Names...)
	if t.ClaimedSeq <= 0 || t.ClaimedAt == nil {
		return []Moment{added}
	}
	claimed := Moment{Seq: t.ClaimedSeq, At: *t.ClaimedAt, Kind: "claimed"}.saying("claimed", "Ticket", id, "Claim", shop.Digits(t.Attempts))
	return []Moment{added, claimed}
}

// endMoments tells the end of a ticket, and nothing of one that is on the rail.
func endMoments(t outbox.Ticket, at int64) []Moment {
	onRail := t.Status == outbox.StatusPending || t.Status == outbox.StatusProcessing
	if onRail || t.EndedSeq <= 0 {
		return nil
	}
	m := Moment{Seq: t.EndedSeq, At: at, Kind: t.Status, Detail: t.Detail, Cause: t.Cause}
	return []Moment{m.saying("is_"+t.Status, "Ticket", shop.Digits(t.ID))}
}

// attemptMoments tells an attempt's beginning and its result. A claim that has ended has only a result.
func attemptMoments(a outbox.Attempt) []Moment {
	id := shop.Digits(a.TicketID)
	ended := a.Outcome != nil && a.EndedAt != nil
	if a.Kind == "claim" && ended {
		m := Moment{Seq: max(a.Seq, a.EndedSeq), At: *a.EndedAt, Kind: "attempt", Detail: a.Detail}
		return []Moment{withOutcome(m, a, a.Detail)}
	}
	start := Moment{Seq: a.Seq, At: a.BegunAt, Kind: a.Kind}
	begun := start.saying(a.Kind, "Ticket", id, "Address", a.Address)
	if a.Presumed() {
		begun = start.saying("presumed", "Ticket", id)
	} else if a.Kind == "claim" {
		begun.Text = english("text.claim", begun.Names...)
	}
	if !ended {
		open := start.saying("open", "Ticket", id)
		open.Text = english("text.open", open.Names...)
		return []Moment{begun, open}
	}
	answer := a.Detail
	if a.Receipt != "" {
		answer += ", reference " + a.Receipt
	}
	result := Moment{Seq: a.EndedSeq, At: *a.EndedAt, Kind: a.Kind, Detail: strings.TrimPrefix(answer, ", ")}
	return []Moment{begun, withOutcome(result, a, answer)}
}

// withOutcome has a moment say how an attempt ended.
func withOutcome(m Moment, a outbox.Attempt, answer string) Moment {
	m.Attempt = &a
	m.Phrase = "outcome"
	m.Names = []any{"Ticket", shop.Digits(a.TicketID), "Outcome", *a.Outcome}
	m.Text = english("text.outcome", append(m.Names, "Detail", answer)...)
	return m
}

func (s *Story) effectMoment(e outbox.EffectRow) Moment {
	phrase := "effect"
	switch {
	case s.Moved[e.EffectKey]:
		phrase = "stock_moved"
	case s.Simulated[e.EffectKey]:
		phrase = "simulated"
	case !inLabWorld(e.EffectType):
		phrase = "recorded"
	}
	m := Moment{Seq: e.Seq, At: e.OccurredAt, Kind: "effect"}.saying(phrase, "Key", e.EffectKey)
	m.Text = e.EffectType + " " + m.Text
	return m
}

func (s *Story) ledgerMoment(l outbox.LedgerRow) Moment {
	how := s.How(l)
	if slices.ContainsFunc(s.Runs, func(r runs.Run) bool { return r.Key == l.EffectKey }) {
		how = "run"
	}
	m := Moment{Seq: l.Seq, At: l.CreatedAt, Kind: "ledger"}.saying("ledger_"+how, "Key", l.EffectKey)
	if l.How != shop.ByShop && l.How != outbox.Unkept {
		m.Text = english("text.ledger", "Key", l.EffectKey, "How", l.How)
	}
	return m
}

func actMoment(a outbox.OperatorAction) Moment {
	return Moment{Seq: a.Seq, At: a.At, Kind: "operator", Detail: a.Detail, Act: &a}.saying("operator", "Action", a.Action, "Who", a.Who)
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

// differingFields names the fields in which an event contradicts the standing decision.
func differingFields(e shop.Event) (names []string) {
	_ = json.Unmarshal(e.Differs, &names) // an unreadable list names nothing
	return names
}
