package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// walked is an unfinished ticket of the model.
type walked struct {
	id               int64
	aggregate        string
	ordered, dead    bool
	notBefore, until time.Time // until ends a backoff
}

// walk holds the model's tickets in the order of their commits.
type walk struct {
	scheduledRail
	rnd     *rand.Rand
	tickets []*walked
	ended   []*walked // by an act that can be undone until its aggregate gets a new ticket
}

// Whatever programs, people and the clock do, a claim takes exactly the due tickets that are first in their aggregate.
func TestWalkOfOrderedAndScheduledTickets(t *testing.T) {
	testrun.Slow(t, "1,200 steps")
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &walk{scheduledRail: newScheduledRail(t), rnd: rand.New(rand.NewPCG(seed, 0))}
			update(t, w.db, func(tx *outbox.Tx) error {
				_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", Ordered: true}, {Name: "push", Ordered: true}}, "test")
				_, _ = outbox.SQL(tx).Exec(`DELETE FROM targets`) // so that one claim takes every type
				return err
			})
			other := raw(t, w.db.Path())
			byHand := func(format string, args ...any) { mustExec(t, other, fmt.Sprintf(format, args...)) }
			for step := range 300 {
				switch n := w.rnd.IntN(12); {
				case n < 4 || len(w.tickets) == 0:
					w.addOne(fmt.Sprint("key", step), byHand)
				case n < 6:
					w.meddle(w.tickets[w.rnd.IntN(len(w.tickets))], byHand)
				case n < 7:
					w.moveClock()
				case n < 9 && len(w.ended) > 0:
					w.undo(w.ended[w.rnd.IntN(len(w.ended))])
				default:
					w.claimAll(fmt.Sprint("step ", step))
				}
			}
		})
	}
}

func (w *walk) later() time.Time {
	return w.m.Wall.Add([]time.Duration{time.Hour, 3 * time.Hour, aMonth}[w.rnd.IntN(3)])
}

func (w *walk) addOne(key string, byHand func(string, ...any)) {
	n := outbox.NewTicket{AggregateID: fmt.Sprint("a", w.rnd.IntN(4)), EffectType: []string{"mail", "push", "free"}[w.rnd.IntN(3)], Payload: "{}", Key: key}
	if w.rnd.IntN(4) == 0 {
		n.NotBefore = w.later()
	}
	if at, _ := n.NotBeforeMS(); w.rnd.IntN(2) == 0 {
		byHand(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) VALUES ('%s', '%s', '{}', '%s', %d)`, n.AggregateID, n.EffectType, key, at)
	} else {
		update(w, w.db, func(tx *outbox.Tx) error { _, _, err := shop.Operator(tx).AddTicket(n, "test"); return err })
	}
	id := number(w, w.db, `SELECT id FROM outbox WHERE idempotency_key = $1`, key)
	w.ended = slices.DeleteFunc(w.ended, func(t *walked) bool { return t.aggregate == n.AggregateID })
	w.tickets = append(w.tickets, &walked{id: id, aggregate: n.AggregateID, ordered: n.EffectType != "free", notBefore: n.NotBefore})
}

func (w *walk) end(t *walked) {
	w.tickets = slices.DeleteFunc(w.tickets, func(u *walked) bool { return u == t })
}

func (w *walk) meddle(t *walked, byHand func(string, ...any)) {
	act := func(do string) {
		update(w, w.db, func(tx *outbox.Tx) error {
			_, err := shop.Operator(tx).Act(t.id, operator.TicketAction{Do: do, Reason: "test"})
			return err
		})
	}
	switch n := w.rnd.IntN(8); {
	case n == 0 || n > 5:
		if w.db.OnServer() { // as it has by the time that a person sees the ticket
			byHand(`SELECT admit_tickets()`)
		}
		act(outbox.ActDiscard)
		w.end(t)
		w.ended = append(w.ended, t)
	case n == 1:
		byHand(`DELETE FROM attempts WHERE ticket_id = %[1]d; DELETE FROM outbox WHERE id = %[1]d`, t.id)
		w.end(t)
	case n == 2 && !t.dead:
		t.notBefore, t.until = w.later().Add(time.Duration(w.rnd.IntN(60_000))*time.Millisecond), time.Time{}
		byHand(`UPDATE outbox SET not_before = %d WHERE id = %d`, t.notBefore.UnixMilli(), t.id)
	default:
		act(outbox.ActRetry)
		t.dead, t.notBefore, t.until = false, time.Time{}, time.Time{}
	}
}

// undo brings a ticket back as a dead one, in its old place: here ids follow the commits.
func (w *walk) undo(t *walked) {
	update(w, w.db, func(tx *outbox.Tx) error {
		was, err := tx.Ticket(t.id)
		if err == nil {
			_, err = shop.Operator(tx).Act(t.id, operator.TicketAction{Do: outbox.ActUndo, Reason: "test", Seen: was.Version()})
		}
		return err
	})
	w.ended = slices.DeleteFunc(w.ended, func(u *walked) bool { return u == t })
	t.dead, w.tickets = true, append(w.tickets, t)
	slices.SortFunc(w.tickets, func(a, b *walked) int { return int(a.id - b.id) })
	for _, u := range w.tickets {
		if t.ordered && u.ordered && u.aggregate == t.aggregate && u.id > t.id {
			u.until = time.Time{} // a wait for its turn replaces a backoff
		}
	}
}

// moveClock lets an hour pass, or sets the clock an hour forward, which shortens no backoff.
func (w *walk) moveClock() {
	w.ended = nil
	if w.rnd.IntN(2) == 0 {
		w.m.Pass(time.Hour)
		return
	}
	w.m.Wall = w.m.Wall.Add(time.Hour)
	for _, t := range w.tickets {
		t.until = t.until.Add(time.Hour)
	}
}

func (w *walk) claimAll(what string) {
	var due []*walked
	var ids []int64
	held := map[string]bool{}
	for _, t := range w.tickets {
		if !(t.ordered && held[t.aggregate]) && !t.dead && !t.notBefore.After(w.m.Wall) && !t.until.After(w.m.Wall) {
			due, ids = append(due, t), append(ids, t.id)
		}
		held[t.aggregate] = held[t.aggregate] || t.ordered
	}
	c := claim(w, w.db, outbox.ClaimRequest{})
	wantIDs(w, what, c.Tickets, ids...)
	if w.Failed() {
		w.FailNow()
	}
	for i, t := range due {
		switch w.rnd.IntN(6) {
		case 0:
			t.dead = true
			update(w, w.db, func(tx *outbox.Tx) error { _, err := tx.MarkDead(c.Token, t.id, "no"); return err })
		case 1:
			t.until = w.m.Wall.Add(30 * time.Minute)
			update(w, w.db, func(tx *outbox.Tx) error {
				_, err := tx.RetryFor(c.Token, t.id, 30*60_000, outbox.Plainly("later"))
				return err
			})
		default:
			settleAll(w.T, w.db, c, c.Tickets[i])
			w.end(t)
		}
	}
}

// An undo that comes while the next ticket is being sent says so, and the two never go out side by side.
func TestUndoWhileTheNextTicketIsSent(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for _, a := range []operator.TicketAction{{Do: outbox.ActDiscard}, {Do: outbox.ActSettle, Happened: true, LedgerType: "mail"}} {
		r := newScheduledRail(t)
		act := func(a operator.TicketAction) (after outbox.Ticket) {
			update(t, r.db, func(tx *outbox.Tx) (err error) { after, err = shop.Operator(tx).Act(1, a); return err })
			return after
		}
		update(t, r.db, func(tx *outbox.Tx) error {
			_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", Ordered: true}}, "test")
			_, _ = outbox.SQL(tx).Exec(`DELETE FROM targets`)
			for _, key := range []string{"1", "2", "3"} {
				_, _ = tx.InsertTickets(outbox.NewTicket{AggregateID: "a", EffectType: "mail", Payload: "{}", Key: key}) // the transaction repeats an error
			}
			return err
		})
		c := claim(t, r.db, outbox.ClaimRequest{})
		update(t, r.db, func(tx *outbox.Tx) error { _, err := tx.MarkDead(c.Token, 1, "no"); return err })
		seen := act(a).Version()
		c = claim(t, r.db, outbox.ClaimRequest{})
		wantIDs(t, "after the act", c.Tickets, 2)
		if got := act(operator.TicketAction{Do: outbox.ActUndo, Seen: seen}).Detail; got != "a later ticket may have gone out before this one; no" {
			t.Errorf("after %s it says %q", a.Do, got)
		}
		act(operator.TicketAction{Do: outbox.ActRetry})
		wantIDs(t, "beside the second", claim(t, r.db, outbox.ClaimRequest{}).Tickets)
		settleAll(t, r.db, c, c.Tickets...)
		r.m.Pass(time.Hour)
		wantIDs(t, "before the third", claim(t, r.db, outbox.ClaimRequest{}).Tickets, 1)
	}
}
