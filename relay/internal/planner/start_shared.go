package planner

import (
	"encoding/json"
	"unicode/utf8"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// largestSharedInput bounds the time for which checking an input holds the write lock.
const largestSharedInput = 64 << 10

// StartWithTickets starts each workflow's oldest ticket, at the end of a transaction that has inserted tickets. That spares a lone run
// two commits, and costs an order that meets a backlog of starts little. It leaves the ticket to a pass on PostgreSQL, where it would
// hold the write lock across many round trips, and while a pass is starting earlier ones, which it must not overtake.
func (p *Planner) StartWithTickets(tx *outbox.Tx, want outbox.ClaimRequest) error {
	if len(p.opt.Workflows) == 0 || p.opt.DB.HasOptimisticTx() || p.isStarting.Load() {
		return nil
	}
	kinds, err := tx.PendingTypes()
	if err != nil {
		return err
	}
	want.Limit = 1
	for _, name := range kinds {
		if !p.Starts(name) {
			continue
		}
		want.Scope = outbox.RealTarget(name, outbox.InWorkflow)
		err := p.claimAndStart(tx, want, name)
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *Planner) claimAndStart(tx *outbox.Tx, want outbox.ClaimRequest, name string) error {
	claim, err := tx.Claim(want)
	if err != nil {
		return err
	}
	if len(claim.Tickets) == 0 {
		return nil
	}
	if needsAPass(claim.Tickets[0]) {
		_, err = tx.Release(claim.Token, []int64{claim.Tickets[0].ID})
		return err
	}
	_, err = p.startAdmitted(tx, claim.Token, name, claim.Tickets, nil)
	return err
}

// needsAPass reports whether a start takes work that must not be done under the write lock. A rerun and a child need a read
// of the application's database.
func needsAPass(t outbox.Ticket) bool {
	if form.IsRerunKey(t.Key) || startsChild(t) || len(t.Payload) > largestSharedInput {
		return true
	}
	return !utf8.ValidString(t.Payload) || !json.Valid([]byte(t.Payload))
}
