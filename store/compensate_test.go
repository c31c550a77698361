package store

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// lineState is how a line of an order stands when another one is rejected.
type lineState string

var lineStates = []lineState{"pending", "unknown", "processing", "review", "done"}

// lineEnds are the ways in which a line that was open may end.
var lineEnds = []string{"done", "discarded", "dead"}

// lineShop is an order with three lines: the first will be rejected.
type lineShop struct {
	t      *testing.T
	db     *DB
	ids    []int64
	tokens []string
}

func newLineShop(t *testing.T) *lineShop {
	t.Helper()
	return fillShop(t, open(t, migratedPath(t), db.Options{Synchronous: "OFF", Readers: 1}))
}

func fillShop(t *testing.T, db *DB) *lineShop {
	t.Helper()
	s := &lineShop{t: t, db: db}
	update(t, s.db, func(tx *outbox.Tx) error { return recordShop(tx, "O") })
	for range 3 {
		c := claim(t, s.db, outbox.ClaimRequest{Limit: 1, Lease: time.Hour})
		s.ids, s.tokens = append(s.ids, c.Tickets[0].ID), append(s.tokens, c.Token)
	}
	return s
}

// recordShop records an order with three lines.
func recordShop(tx *outbox.Tx, order string) error {
	d := shop.Decision{Event: shop.Event{EventID: "E" + order, OrderID: order, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
		Order: &shop.Order{OrderID: order, EventID: "E" + order, CustomerID: "C", Amount: "2154.00", Currency: "MXN", Category: "c", Priority: "p", CreditOK: true, Decision: "inventory", LineItems: shop.JSON("[]")}}
	for _, sku := range []string{"A", "B", "C:%"} {
		d.Tickets = append(d.Tickets, outbox.NewTicket{AggregateID: order, EffectType: outbox.TicketInventorySync, Payload: `{"sku":"` + sku + `","quantity":2}`, Key: outbox.Key(outbox.LedgerInventory, order, sku)})
	}
	_, err := shop.In(tx).Record(d)
	return err
}

func (s *lineShop) do(fn func(tx *outbox.Tx) error) { s.t.Helper(); update(s.t, s.db, fn) }

// bring brings line i into a state.
func (s *lineShop) bring(i int, state lineState) {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error {
		var ok bool
		var err error
		switch state {
		case "processing":
			return nil
		case "pending", "unknown":
			ok, err = tx.Requeue(s.tokens[i], s.ids[i], outbox.Requeue{WaitMS: 1000})
		case "review":
			ok, err = tx.ParkFor(s.tokens[i], s.ids[i], outbox.Plainly("ask"))
		case "done":
			var did outbox.Settled
			did, err = tx.Remember(s.ids[i], outbox.LedgerInventory, "remote")
			ok = did == outbox.Done
		}
		if !ok {
			err = errors.Join(err, fmt.Errorf("line %d is not %s", i, state))
		}
		return err
	})
	if state == "unknown" {
		mustExec(s.t, raw(s.t, s.db.Path()), `INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES ($1, 't', 1, 'send', 'inventory', 'https://w')`, s.ids[i])
	}
}

// end brings line i, which is open, to its end.
func (s *lineShop) end(i int, how string) {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error {
		switch how {
		case "done":
			_, err := tx.Remember(s.ids[i], outbox.LedgerInventory, "remote")
			return err
		case "discarded":
			if err := tx.CloseUnknown(s.ids[i]); err != nil {
				return err
			}
			if _, err := execIn(tx, `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL WHERE id = $1`, s.ids[i]); err != nil {
				return err
			}
			_, err := shop.Operator(tx).Act(s.ids[i], operator.TicketAction{Do: outbox.ActDiscard, Reason: "r", Who: "me"})
			return err
		}
		if _, err := execIn(tx, `UPDATE outbox SET status = 'processing', claim_token = 'x', lease_holder = 'h', lease_ms = 1 WHERE id = $1`, s.ids[i]); err != nil {
			return err
		}
		ok, err := shop.In(tx).MarkLineDeadFor("x", s.ids[i], outbox.Plainly("rejected too"))
		if !ok {
			err = errors.Join(err, errors.New("not buried"))
		}
		return err
	})
}

// check compares the rail with the tickets that must be there: a release for each line that went out, and the refund when
// no line is open.
func (s *lineShop) check(what string) {
	s.t.Helper()
	open := number(s.t, s.db, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_sync' AND status IN ('pending', 'processing', 'review')`)
	done := number(s.t, s.db, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_sync' AND status = 'done'`)
	releases := number(s.t, s.db, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'
		AND EXISTS (SELECT 1 FROM outbox AS l WHERE l.status = 'done' AND l.payload = outbox.payload AND 'release' || substr(l.idempotency_key, 10) = outbox.idempotency_key)`)
	all := number(s.t, s.db, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`)
	refunds := number(s.t, s.db, `SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund' AND idempotency_key = 'refund:O' AND payload = '{"amount":2154.00,"currency":"MXN"}'`)
	if releases != done || all != done {
		s.t.Errorf("%s: %d lines went out, %d of %d releases are theirs", what, done, releases, all)
	}
	if (refunds == 1) != (open == 0) || refunds > 1 {
		s.t.Errorf("%s: %d refunds with %d lines open", what, refunds, open)
	}
}

// A rejected line takes its order back, however the other two stand then and however they end.
func TestCompensationMatrix(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	cases := 0
	for _, b := range lineStates {
		for _, c := range lineStates {
			for _, endB := range lineEnds {
				for _, endC := range lineEnds {
					cases++
					if !testrun.All() && cases%7 != 0 {
						continue
					}
					name := fmt.Sprintf("%s then %s, %s then %s", b, endB, c, endC)
					t.Run(name, func(t *testing.T) {
						s := newLineShop(t)
						s.bring(1, b)
						s.bring(2, c)
						s.do(func(tx *outbox.Tx) error {
							ok, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("out of stock"))
							if !ok {
								err = errors.Join(err, errors.New("not buried"))
							}
							return err
						})
						s.check(name + ", at the burial")
						for i, state := range []lineState{"dead", b, c} {
							got := ticket(t, s.db, s.ids[i]).Status
							want := map[lineState]string{"pending": "discarded", "unknown": "pending", "dead": "dead"}[state]
							if want == "" {
								want = string(state)
							}
							if got != want {
								t.Errorf("%s: line %d is %s, want %s", name, i, got, want)
							}
						}
						for i, how := range map[int]string{1: endB, 2: endC} {
							if got := ticket(t, s.db, s.ids[i]).Status; !slices.Contains([]string{"done", "discarded", "dead"}, got) {
								s.end(i, how)
								s.check(name)
							}
						}
						wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE idempotency_key = 'refund:O'`)
						s.do(func(tx *outbox.Tx) error { // the refund and the releases go out
							for _, kind := range []string{outbox.TicketIssueRefund, outbox.TicketInventoryRelease} {
								tickets, err := tx.Tickets(outbox.TicketFilter{EffectType: kind, Limit: 10})
								if err != nil {
									return err
								}
								for _, one := range tickets {
									if _, err := tx.Remember(one.ID, targetOf[kind], "remote"); err != nil {
										return err
									}
								}
							}
							return nil
						})
						s.check(name + ", at the end")
						wantNumber(t, s.db, 0, `SELECT count(*) FROM (`+doctor.SQLNoOrderBothWays[:len(doctor.SQLNoOrderBothWays)-1]+`) AS broken`)
						if number(t, s.db, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`) > 0 {
							mustExec(t, raw(t, s.db.Path()), `DELETE FROM outbox WHERE effect_type = 'inventory_release'; DELETE FROM ledger WHERE effect_key LIKE 'release:%'`)
							wantNumber(t, s.db, 1, `SELECT count(*) FROM (`+doctor.SQLNoOrderBothWays[:len(doctor.SQLNoOrderBothWays)-1]+`) AS broken`)
						}
					})
				}
			}
		}
	}
	if cases != 225 {
		t.Errorf("%d cases", cases)
	}
}

// A ticket that is no line of a known order with credit starts no compensation.
func TestBuryLineElsewhere(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketInventorySync, 1)
	put(t, db, outbox.TicketIssueRefund, 1)
	for range 2 {
		c := claim(t, db, outbox.ClaimRequest{Limit: 1})
		update(t, db, func(tx *outbox.Tx) error {
			ok, err := shop.In(tx).MarkLineDeadFor(c.Token, c.Tickets[0].ID, outbox.Plainly("no"))
			if !ok {
				err = errors.Join(err, errors.New("not buried"))
			}
			return err
		})
	}
	wantNumber(t, db, 2, `SELECT count(*) FROM outbox`)
	wantNumber(t, db, 0, `SELECT count(*) FROM operator_log`)
}

// Local lines take part too: one that is settled in the lab gets its release in the same transaction.
func TestLocalLineInACompensatingOrder(t *testing.T) {
	s := newLineShop(t)
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("out of stock"))
		return err
	})
	for i := 1; i < 3; i++ {
		s.do(func(tx *outbox.Tx) error {
			one, err := tx.Ticket(s.ids[i])
			if err != nil {
				return err
			}
			did, err := tx.SettleLocal(s.tokens[i], []outbox.Ticket{one}, outbox.LedgerInventory)
			if did[one.ID] != outbox.Done {
				err = errors.Join(err, fmt.Errorf("settled %v", did))
			}
			return err
		})
		s.check(fmt.Sprintf("line %d", i))
	}
	wantNumber(t, s.db, 2, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`)
	wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund'`)
}

// A worker that has lost its claim takes no order back.
func TestLateWorkerTakesNothingBack(t *testing.T) {
	s := newLineShop(t)
	line, before := ticket(t, s.db, 1), dump(t, s.db)
	s.do(func(tx *outbox.Tx) error {
		ours, err := shop.In(tx).MarkLineDeadFor("another claim", line.ID, outbox.Plainly("late"))
		if ours {
			t.Error("the line was buried under another claim's token")
		}
		return err
	})
	if after := dump(t, s.db); line.EffectType != outbox.TicketInventorySync || after != before {
		t.Errorf("a ticket of %s has changed the rows\n%s\ninto\n%s", line.EffectType, before, after)
	}
}
