package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"comanda/store/internal/outbox"
	"comanda/store/testrun"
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
}

// Whatever programs, people and the clock do, a claim takes exactly the due tickets that are first in their aggregate.
func TestWalkOfOrderedAndScheduledTickets(t *testing.T) {
	testrun.Slow(t, "1,200 steps")
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &walk{scheduledRail: newScheduledRail(t), rnd: rand.New(rand.NewPCG(seed, 0))}
			update(t, w.db, func(tx *Tx) error {
				_, err := tx.MakeReal([]TargetAddress{{Name: "mail", Ordered: true}, {Name: "push", Ordered: true}}, "test")
				_, _ = outbox.SQL(tx.outboxTx).Exec(`DELETE FROM targets`) // so that one claim takes every type
				return err
			})
			other := raw(t, w.db.Path())
			byHand := func(format string, args ...any) { mustExec(t, other, fmt.Sprintf(format, args...)) }
			for step := range 300 {
				switch n := w.rnd.IntN(10); {
				case n < 4 || len(w.tickets) == 0:
					w.addOne(fmt.Sprint("key", step), byHand)
				case n < 6:
					w.meddle(w.tickets[w.rnd.IntN(len(w.tickets))], byHand)
				case n < 7:
					w.moveClock()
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
	n := NewTicket{OrderID: fmt.Sprint("a", w.rnd.IntN(4)), EffectType: []string{"mail", "push", "free"}[w.rnd.IntN(3)], Payload: "{}", Key: key}
	if w.rnd.IntN(4) == 0 {
		n.NotBefore = w.later()
	}
	if at, _ := n.NotBeforeMS(); w.rnd.IntN(2) == 0 {
		byHand(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) VALUES ('%s', '%s', '{}', '%s', %d)`, n.OrderID, n.EffectType, key, at)
	} else {
		update(w, w.db, func(tx *Tx) error { _, _, err := tx.AddTicket(n, "test"); return err })
	}
	id := number(w, w.db, `SELECT id FROM outbox WHERE idempotency_key = $1`, key)
	w.tickets = append(w.tickets, &walked{id: id, aggregate: n.OrderID, ordered: n.EffectType != "free", notBefore: n.NotBefore})
}

func (w *walk) end(t *walked) {
	w.tickets = slices.DeleteFunc(w.tickets, func(u *walked) bool { return u == t })
}

func (w *walk) meddle(t *walked, byHand func(string, ...any)) {
	act := func(do string) {
		update(w, w.db, func(tx *Tx) error { _, err := tx.Act(t.id, TicketAct{Do: do, Reason: "test"}); return err })
	}
	switch n := w.rnd.IntN(6); {
	case n == 0:
		act(ActDiscard)
		w.end(t)
	case n == 1:
		byHand(`DELETE FROM attempts WHERE ticket_id = %[1]d; DELETE FROM outbox WHERE id = %[1]d`, t.id)
		w.end(t)
	case n == 2 && !t.dead:
		t.notBefore, t.until = w.later().Add(time.Duration(w.rnd.IntN(60_000))*time.Millisecond), time.Time{}
		byHand(`UPDATE outbox SET not_before = %d WHERE id = %d`, t.notBefore.UnixMilli(), t.id)
	default:
		act(ActRetry)
		t.dead, t.notBefore, t.until = false, time.Time{}, time.Time{}
	}
}

// moveClock lets an hour pass, or sets the clock an hour forward, which shortens no backoff.
func (w *walk) moveClock() {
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
	c := claim(w, w.db, ClaimRequest{})
	if wantIDs(w, what, c.Tickets, ids...); w.Failed() {
		w.FailNow()
	}
	for i, t := range due {
		switch w.rnd.IntN(6) {
		case 0:
			t.dead = true
			update(w, w.db, func(tx *Tx) error { _, err := tx.Bury(c.Token, t.id, "no"); return err })
		case 1:
			t.until = w.m.Wall.Add(30 * time.Minute)
			update(w, w.db, func(tx *Tx) error { _, err := tx.Retry(c.Token, t.id, 30*60_000, "later"); return err })
		default:
			settleAll(w.T, w.db, c, c.Tickets[i])
			w.end(t)
		}
	}
}
