package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

type ticketListCmd struct {
	Status     string `placeholder:"STATUS" help:"List only tickets in this state: pending, processing, done, dead, review or discarded."`
	EffectType string `placeholder:"TYPE" help:"List only tickets of this effect type, such as issue_refund."`
	Order      string `placeholder:"ORDER_ID" help:"List only the tickets of this order, or of another aggregate."`
	Aggregate  string `env:"-" placeholder:"ID" help:"Only the tickets with this aggregate_id."`
	Key        string `env:"-" placeholder:"KEY" help:"List only the ticket with this idempotency key, or say that it was pruned."`
	Limit      int    `default:"100" placeholder:"N" help:"The most tickets to list, 1 to 1000000."`
	fileFlag
	jsonFlag
}

type ticketShowCmd struct {
	ID int64 `arg:"" name:"id" help:"The ticket's number."`
	fileFlag
	jsonFlag
}

const maxTickets = 1_000_000

func (c *ticketListCmd) Run(s *session) error {
	if c.Status != "" && !outbox.IsStatus(c.Status) {
		return settings.Usage(fmt.Errorf("--status must be pending, processing, done, dead, review or discarded, not %q", c.Status))
	}
	if c.Limit < 1 || c.Limit > maxTickets {
		return settings.Usage(fmt.Errorf("--limit must be between 1 and %d, not %d", maxTickets, c.Limit))
	}
	if c.Order != "" && c.Aggregate != "" {
		return settings.Usage(errors.New("--order and --aggregate are one filter: give one of them"))
	}
	out, more := newStream(s, c.JSON, ticketHead(), ticketCells), false
	f := outbox.TicketFilter{Status: c.Status, EffectType: c.EffectType, Key: c.Key, Limit: c.Limit + 1, Brief: true}
	var pruned *outbox.PrunedKey
	err := s.withOrder(c.DB, &c.Order, func(db *store.DB) error {
		f.AggregateID = cmp.Or(c.Aggregate, c.Order)
		err := db.View(s.ctx, func(tx *outbox.Tx) (err error) {
			pruned, err = tx.PrunedTicket(c.Key)
			return err
		})
		if err != nil {
			return err
		}
		return db.EachTicket(s.ctx, f, func(t outbox.Ticket) error {
			if more = out.rows == c.Limit; more {
				return nil
			}
			return out.add(t)
		})
	})
	if err != nil {
		return err
	}
	none := "no such tickets"
	if pruned != nil {
		none = prunedText(*pruned)
	}
	if pruned != nil && c.JSON {
		fmt.Fprintln(s.program.Stderr, s.show(none))
	}
	err = out.end(none)
	if more && !c.JSON {
		s.printf("\nthere are older ones: --limit %d shows more\n", min(c.Limit*10, maxTickets))
	}
	return err
}

func prunedText(p outbox.PrunedKey) string {
	if p.Status == outbox.StatusDiscarded {
		return "the ticket with this key was discarded, and later it was pruned; the key is remembered, so a new ticket under it is ignored"
	}
	return fmt.Sprintf("the ticket with this key was pruned; the ledger has it as done at %s, for %s of %s, so the key sends nothing again",
		instant(p.ProcessedAt), p.EffectType, p.AggregateID)
}

func ticketHead() []string {
	return []string{"ticket", "status", "attempts", "key", "created at", "ended at", "detail"}
}

func ticketCells(t outbox.Ticket) []string {
	if t.Scheduled() {
		t.Detail = strings.TrimSuffix("not before "+instant(t.NotBefore)+"; "+t.Detail, "; ")
	}
	return []string{strconv.FormatInt(t.ID, 10), t.State(), strconv.FormatInt(t.Attempts, 10), t.Key,
		instant(t.CreatedAt), instantOr(t.ProcessedAt, "-"), t.Detail}
}

func (s *session) tickets(tickets []outbox.Ticket) error {
	return s.table(func(row func(...string)) {
		row(ticketHead()...)
		for _, t := range tickets {
			row(ticketCells(t)...)
		}
	})
}

func (c *ticketShowCmd) Run(s *session) error {
	var answer struct {
		Ticket   outbox.Ticket       `json:"ticket"`
		Attempts []outbox.Attempt    `json:"attempts"`
		Retired  []outbox.RetiredKey `json:"retired_keys"`
		Waits    []string            `json:"waits,omitempty"`
		Advice   string              `json:"advice,omitempty"`
		RunID    int64               `json:"run_id,omitempty"`
	}
	var run *runs.Run
	var ofOrder map[int64]bool
	err := s.view(c.DB, fmt.Sprintf("there is no ticket %d in %s: see `comanda tickets list`", c.ID, db.Redact(c.DB)), func(tx *outbox.Tx) (err error) {
		if answer.Ticket, err = tx.Ticket(c.ID); err != nil {
			return err
		}
		if ofOrder, err = shop.In(tx).OfOrders(answer.Ticket); err != nil {
			return err
		}
		if answer.Retired, err = tx.RetiredKeys(c.ID); err != nil {
			return err
		}
		if answer.Waits, err = s.waitsOf(tx, answer.Ticket); err != nil {
			return err
		}
		if answer.Advice, err = acts.AtLeastOnceAdvice(tx, answer.Ticket); err != nil {
			return err
		}
		run, err = runOfTicket(tx, c.ID)
		if err != nil {
			return err
		}
		if run != nil {
			answer.RunID = run.ID
		}
		answer.Attempts, err = tx.Attempts(c.ID)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(answer)
	}
	return errors.Join(s.ticket(answer.Ticket, ofOrder[c.ID], run, answer.Retired, answer.Waits, answer.Advice), s.attempts(answer.Attempts))
}

// waitsOf words the pauses and outages that keep a ticket from its next try.
func (s *session) waitsOf(tx *outbox.Tx, t outbox.Ticket) (texts []string, err error) {
	if t.Status != outbox.StatusPending && t.Status != outbox.StatusProcessing {
		return nil, nil
	}
	waits, err := acts.WaitsOf(tx, cmp.Or(s.program.LedgerTypes[t.EffectType], t.EffectType))
	for _, w := range waits {
		texts = append(texts, w.String())
	}
	return texts, err
}

func (s *session) ticket(t outbox.Ticket, ofOrder bool, run *runs.Run, retired []outbox.RetiredKey, waits []string, advice string) error {
	s.printf("ticket %d: %s\n", t.ID, t.State())
	return s.table(func(row func(...string)) {
		row(map[bool]string{true: "  order", false: "  aggregate"}[ofOrder], t.AggregateID)
		row("  effect", t.EffectType)
		row("  key", t.Key)
		if run != nil {
			row("  run", fmt.Sprintf("%d of %s, %s: see `comanda runs show %[1]d`", run.ID, run.Workflow, run.State))
		}
		row("  payload", t.Payload)
		row("  attempts", strconv.FormatInt(t.Attempts, 10))
		row("  created at", instant(t.CreatedAt))
		if t.ClaimedAt != nil {
			row("  claimed at", instant(*t.ClaimedAt))
		}
		if t.ClaimToken != nil {
			row("  claimed by", textOr(t.LeaseHolder, "-")+", token "+*t.ClaimToken)
		}
		if t.AcceptedAt != nil {
			row("  accepted at", instant(*t.AcceptedAt))
		}
		if t.NotBefore > 0 {
			row("  not before", instant(t.NotBefore))
		}
		if t.Status == outbox.StatusPending && t.DueAt > 0 && !t.Scheduled() {
			row("  due at", instant(t.DueAt))
		}
		if t.ProcessedAt != nil {
			row("  ended at", instant(*t.ProcessedAt))
		}
		if t.WireKey != nil && *t.WireKey != t.Key {
			row("  key sent", *t.WireKey)
		}
		for _, k := range retired {
			row("  retired key", k.WireKey+", until "+instant(k.RetiredAt))
		}
		if t.Detail != "" {
			row("  detail", t.Detail)
		}
		for _, wait := range waits {
			row("  waits", wait)
		}
		if advice != "" {
			row("  advice", advice)
		}
	})
}

func (s *session) attempts(attempts []outbox.Attempt) error {
	if len(attempts) == 0 {
		return nil
	}
	s.printf("\n")
	return s.table(func(row func(...string)) {
		row("attempt", "kind", "begun at", "ended at", "outcome", "receipt", "detail")
		for _, a := range attempts {
			row(strconv.FormatInt(a.Number, 10), a.Kind, instant(a.BegunAt), instantOr(a.EndedAt, "-"), textOr(a.Outcome, "unknown"), textOrDash(a.Receipt), a.Detail)
		}
	})
}
