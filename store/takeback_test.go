package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A lookup says what the target knew when it was asked. By the time a worker that lost its claim hears that,
// another one may have sent; that send stays unknown.
func TestWindowAnewIsFenced(t *testing.T) {
	_, db, late, b := sending(t)
	begin(t, db, b)
	next := claim(t, db, outbox.ClaimRequest{Scope: scopeOf(t, db, outbox.LedgerRefund), TargetOf: targetOf, Void: void(late, "late")})
	b.Token = next.Token
	begin(t, db, b)
	anew := func(token string, want bool, open int64) {
		t.Helper()
		update(t, db, func(tx *outbox.Tx) error {
			if ok, err := tx.ResetUnknownSends(token, b.Ticket); ok != want || err != nil {
				return fmt.Errorf("ResetUnknownSends says %t, %w", ok, err)
			}
			return nil
		})
		wantNumber(t, db, open, `SELECT count(*) FROM attempts WHERE kind = 'send' AND closed_seq = 0`)
	}
	anew(late.Token, false, 2)
	anew(next.Token, true, 0)
	if unknown := view(t, db, func(tx *outbox.Tx) (bool, error) { return tx.HasUnknown(b.Ticket) }); unknown {
		t.Error("what was closed is still unknown")
	}
}

// A send of an unknown boot may have left just now.
func TestLastByteWithoutABoot(t *testing.T) {
	m, db, c, b := sending(t)
	m.Boot = ""
	begin(t, db, b)
	m.Boot, m.BootMS = "boot 1", 3600_000
	past := view(t, db, func(tx *outbox.Tx) (outbox.Past, error) {
		return tx.Past(c.Tickets[0], outbox.LedgerRefund, gate)
	})
	if past.Unknown != 1 || past.LastMS != 0 || past.Age != outbox.AgeUnproven {
		t.Errorf("the past is %+v", past)
	}
}

// A line that another client has put into the ledger went out, though its ticket waits: it is released, not thrown away.
func TestPendingLineThatTheLedgerKnows(t *testing.T) {
	s := newLineShop(t)
	s.bring(1, "pending")
	s.bring(2, "pending")
	mustExec(t, raw(t, s.db.Path()), `INSERT INTO ledger (effect_key, order_id, effect_type, status) SELECT idempotency_key, aggregate_id, 'inventory', 'done' FROM outbox WHERE id = $1`, s.ids[1])
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("out of stock"))
		return err
	})
	for i, want := range []string{"dead", "pending", "discarded"} {
		if got := ticket(t, s.db, s.ids[i]); got.Status != want {
			t.Errorf("line %d is %s, want %s", i, got.Status, want)
		}
	}
	s.check("known and not yet noted")
	s.end(1, "done")
	s.check("noted")
	wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`)
}

// A success that comes for a line that has ended is in the ledger, and the invariant shows it until a person
// has resolved it; then it is released.
func TestLateSuccessOfABuriedLine(t *testing.T) {
	s := newLineShop(t)
	both := `SELECT count(*) FROM (` + strings.TrimSuffix(doctor.SQLNoOrderBothWays, ";") + `) AS broken`
	s.bring(1, "pending")
	s.bring(2, "pending")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("out of stock"))
		return err
	})
	s.do(func(tx *outbox.Tx) error {
		tickets, err := tx.Tickets(outbox.TicketFilter{EffectType: outbox.TicketIssueRefund, Limit: 1})
		if err == nil {
			_, err = tx.Remember(tickets[0].ID, outbox.LedgerRefund, "remote")
		}
		return err
	})
	wantNumber(t, s.db, 0, both)
	s.do(func(tx *outbox.Tx) error {
		if did, err := tx.Remember(s.ids[0], outbox.LedgerInventory, "remote"); did != outbox.TooLate || err != nil {
			return fmt.Errorf("a late success is %s, %w", did, err)
		}
		return nil
	})
	wantNumber(t, s.db, 1, both)
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(s.ids[0], operator.TicketAction{Do: outbox.ActResolve, Happened: true, Reason: "r", Who: "me", LedgerType: outbox.LedgerInventory})
		return err
	})
	wantNumber(t, s.db, 0, both)
	s.check("resolved")
}

// An order whose lines end one way or another is refunded only where it is taken back.
func TestOnlyCompensationRefunds(t *testing.T) {
	for _, name := range []string{"bury", "did not", "discard"} {
		s := newLineShop(t)
		for i := range s.ids {
			s.do(func(tx *outbox.Tx) error {
				var err error
				switch name {
				case "bury":
					_, err = tx.MarkDead(s.tokens[i], s.ids[i], "no")
					return err
				case "did not":
					_, err = tx.ParkFor(s.tokens[i], s.ids[i], outbox.Plainly("ask"))
				case "discard":
					_, err = tx.Requeue(s.tokens[i], s.ids[i], outbox.Requeue{})
				}
				if err != nil {
					return err
				}
				one, err := tx.Ticket(s.ids[i])
				return errors.Join(err, lineActs[name](tx, one, ""))
			})
		}
		wantNumber(t, s.db, 3, `SELECT count(*) FROM outbox WHERE status IN ('dead', 'discarded')`)
		wantNumber(t, s.db, 3, `SELECT count(*) FROM outbox`)
	}
}

// lastActs are the acts that end the last open line of a compensating order: each must write what follows.
var lastActs = map[string]func(tx *outbox.Tx, s *lineShop) error{
	"remember": func(tx *outbox.Tx, s *lineShop) error {
		_, err := tx.Remember(s.ids[1], outbox.LedgerInventory, "remote")
		return err
	},
	"bury": func(tx *outbox.Tx, s *lineShop) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[1], s.ids[1], outbox.Plainly("no"))
		return err
	},
	"settle": func(tx *outbox.Tx, s *lineShop) error {
		one, err := tx.Ticket(s.ids[1])
		if err == nil {
			_, err = tx.SettleLocal(s.tokens[1], []outbox.Ticket{one}, outbox.LedgerInventory)
		}
		return err
	},
	"resolve": func(tx *outbox.Tx, s *lineShop) error {
		if ok, err := tx.ParkFor(s.tokens[1], s.ids[1], outbox.Plainly("ask")); !ok {
			return errors.Join(err, errors.New("not parked"))
		}
		_, err := shop.Operator(tx).Act(s.ids[1], operator.TicketAction{Do: outbox.ActResolve, Reason: "r", Who: "me"})
		return err
	},
	"discard": func(tx *outbox.Tx, s *lineShop) error {
		if ok, err := tx.Requeue(s.tokens[1], s.ids[1], outbox.Requeue{}); !ok {
			return errors.Join(err, errors.New("not requeued"))
		}
		_, err := shop.Operator(tx).Act(s.ids[1], operator.TicketAction{Do: outbox.ActDiscard, Reason: "r", Who: "me"})
		return err
	},
}

// The consequences of a line's end are in the transaction of that end: whichever of its rows fails, nothing stays.
func TestCompensationIsInTheTransactionOfItsCause(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for name, act := range lastActs {
		for _, failing := range []string{outbox.TicketInventoryRelease, outbox.TicketIssueRefund} {
			if failing == outbox.TicketInventoryRelease && name != "remember" && name != "settle" {
				continue // the line did not go out
			}
			t.Run(name+" "+failing, func(t *testing.T) {
				s := newLineShop(t)
				s.bring(2, "pending")
				s.do(func(tx *outbox.Tx) error {
					_, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("out of stock"))
					return err
				})
				other := raw(t, s.db.Path())
				mustExec(t, other, pgtest.Trigger("oranges", `BEFORE INSERT ON outbox`, `NEW.effect_type = '`+failing+`'`, pgtest.Refuse("oranges")))
				before := dump(t, s.db)
				if err := s.db.Update(t.Context(), func(tx *outbox.Tx) error { return act(tx, s) }); err == nil || !strings.Contains(err.Error(), "oranges") {
					t.Errorf("%s with a failing %s: %v", name, failing, err)
				}
				if after := dump(t, s.db); after != before {
					t.Errorf("%s with a failing %s left\n%s\nof\n%s", name, failing, after, before)
				}
				mustExec(t, other, pgtest.DropTrigger("oranges"))
				s.do(func(tx *outbox.Tx) error { return act(tx, s) })
				s.check(name)
				wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE idempotency_key = 'refund:O'`)
			})
		}
	}
}

// A burial whose group fails beside it is run again alone, and takes the order back once.
func TestCompensationInAGroupThatFails(t *testing.T) {
	inBubble(t, db.Options{}, func(t *testing.T, db *DB) {
		s := fillShop(t, db)
		s.bring(1, "done")
		letGo := hold(db)
		runs, ok := 0, false
		bury := later(t.Context(), db, func(tx *outbox.Tx) (err error) {
			runs++
			ok, err = shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("out of stock"))
			return err
		})
		end := later(t.Context(), db, func(tx *outbox.Tx) error {
			_, err := tx.Remember(s.ids[2], outbox.LedgerInventory, "remote")
			return err
		})
		bad := later(t.Context(), db, func(*outbox.Tx) error { return errors.New("no") })
		letGo()
		synctest.Wait()
		if err := errors.Join(<-bury, <-end); err != nil || !ok || runs != 2 {
			t.Errorf("buried %t after %d runs, %v", ok, runs, err)
		}
		if err := <-bad; err == nil {
			t.Error("the failing member got no error")
		}
		s.check("run again")
		wantNumber(t, db, 2, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`)
		wantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund'`)
		wantNumber(t, db, 1, `SELECT count(*) FROM operator_log WHERE action = 'order compensating'`)
	})
}

// lineActs are what workers and operators may do to one line, whatever state it is in; what its state does not
// allow changes nothing.
var lineActs = map[string]func(tx *outbox.Tx, t outbox.Ticket, token string) error{
	"claim": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := outbox.SetClaimed(tx, []int64{t.ID}, outbox.ClaimRequest{Token: token, Holder: "h", Lease: 1e9})
		return err
	},
	"free": func(tx *outbox.Tx, _ outbox.Ticket, token string) error {
		_, _, err := outbox.Free(tx, outbox.VoidLease{Token: token})
		return err
	},
	"begin": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := tx.BeginAttempt(outbox.Begin{Ticket: t.ID, Token: token, Kind: "send", Target: outbox.LedgerInventory, Address: gate, Request: outbox.Request{Key: t.Key, Body: []byte("{}")}})
		return err
	},
	"unknown": func(tx *outbox.Tx, t outbox.Ticket, _ string) error {
		return endAll(tx, t.ID, string(outbox.Unknown))
	},
	"not sent": func(tx *outbox.Tx, t outbox.Ticket, _ string) error {
		return endAll(tx, t.ID, string(outbox.NotSent))
	},
	"requeue": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := tx.Requeue(token, t.ID, outbox.Requeue{})
		return err
	},
	"park": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := tx.ParkFor(token, t.ID, outbox.Plainly("ask"))
		return err
	},
	"anew": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := tx.ResetUnknownSends(token, t.ID)
		return err
	},
	"bury": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := shop.In(tx).MarkLineDeadFor(token, t.ID, outbox.Plainly("no"))
		return err
	},
	"settle": func(tx *outbox.Tx, t outbox.Ticket, token string) error {
		_, err := tx.SettleLocal(token, []outbox.Ticket{t}, outbox.LedgerInventory)
		return err
	},
	"remember": func(tx *outbox.Tx, t outbox.Ticket, _ string) error {
		if t.ProcessedAt != nil {
			return nil // too late: TestLateSuccessOfABuriedLine
		}
		_, err := tx.Remember(t.ID, outbox.LedgerInventory, "remote")
		return err
	},
	"retry":      byHandOr(operator.TicketAction{Do: outbox.ActRetry}),
	"send again": byHandOr(operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}),
	"discard":    byHandOr(operator.TicketAction{Do: outbox.ActDiscard}),
	"happened":   byHandOr(operator.TicketAction{Do: outbox.ActResolve, Happened: true}),
	"did not":    byHandOr(operator.TicketAction{Do: outbox.ActResolve}),
}

func byHandOr(a operator.TicketAction) func(*outbox.Tx, outbox.Ticket, string) error {
	a.Who, a.Reason, a.LedgerType = "me", "r", outbox.LedgerInventory
	return func(tx *outbox.Tx, t outbox.Ticket, _ string) error {
		_, err := shop.Operator(tx).Act(t.ID, a)
		if conflict := (*outbox.Conflict)(nil); errors.As(err, &conflict) {
			return nil
		}
		return err
	}
}

func endAll(tx *outbox.Tx, id int64, outcome string) error {
	attempts, err := tx.Attempts(id)
	for _, a := range attempts {
		err = errors.Join(err, tx.EndAttempt(outbox.Ended{ID: a.ID, Outcome: outcome}))
	}
	return err
}

// Whatever is done to the lines of an order, in whatever sequence: once one was rejected there is a release for
// each line that went out, and the refund as soon as no line is open; before that there is neither.
func TestCompensationHoldsAlways(t *testing.T) {
	testrun.Slow(t, "many rows")
	db := open(t, migratedPath(t), db.Options{Synchronous: "OFF", Readers: 1})
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerInventory, URL: gate}}, "tester")
		return err
	})
	type step struct {
		Line int
		Act  string
	}
	names := []string{"claim", "claim", "claim", "claim", "begin", "bury", "bury", "bury", "remember", "settle"} // these take a line further
	for name := range lineActs {
		names = append(names, name)
	}
	orders := 0
	rapid.Check(t, func(r *rapid.T) {
		todo := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) step {
			return step{rapid.IntRange(0, 2).Draw(r, "line"), rapid.SampledFrom(names).Draw(r, "act")}
		}), 10, 60).Draw(r, "steps")
		orders++
		order := fmt.Sprintf("O%d", orders)
		err := db.Update(t.Context(), func(tx *outbox.Tx) error {
			if err := recordShop(tx, order); err != nil {
				return err
			}
			lines, err := tx.Tickets(outbox.TicketFilter{AggregateID: order, Limit: 3})
			for i, s := range todo {
				if err != nil {
					return err
				}
				one, err := tx.Ticket(lines[s.Line].ID)
				if err == nil {
					err = lineActs[s.Act](tx, one, order+one.Key)
				}
				if err == nil {
					err = wellTakenBack(tx, order)
				}
				if err != nil {
					return fmt.Errorf("step %d, %+v: %w", i, s, err)
				}
			}
			return err
		})
		if err != nil {
			r.Fatal(err)
		}
	})
	for what, n := range map[string]int64{
		"orders taken back": number(t, db, `SELECT count(*) FROM orders WHERE compensating = 1`),
		"releases":          number(t, db, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`),
		"refunds":           number(t, db, `SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund'`),
	} {
		if n == 0 {
			t.Errorf("only %d %s in %d orders: the sequences reach too little", n, what, orders)
		}
	}
}

// wellTakenBack says what is wrong with an order.
func wellTakenBack(tx *outbox.Tx, order string) error {
	compensating, err := shop.In(tx).Compensating(order)
	if err != nil {
		return err
	}
	tickets, err := tx.Tickets(outbox.TicketFilter{AggregateID: order, Limit: 100})
	releases, done, refunds, open := map[string]bool{}, map[string]bool{}, 0, 0
	for _, t := range tickets {
		switch {
		case t.EffectType == outbox.TicketInventoryRelease:
			releases[t.Key] = true
		case t.EffectType == outbox.TicketIssueRefund:
			refunds++
		case t.Status == "done":
			done[shop.ReleaseKey(t.Key)] = true
		case t.ProcessedAt == nil:
			open++
		case t.Status == "discarded" && t.Detail == discardedByRule:
			unknown, uerr := tx.HasUnknown(t.ID)
			err = errors.Join(err, uerr)
			if unknown {
				err = errors.Join(err, fmt.Errorf("%s was discarded and may have happened", t.Key))
			}
		}
	}
	if !compensating && len(releases)+refunds > 0 {
		err = errors.Join(err, errors.New("an order that nobody takes back has a release or a refund"))
	}
	if compensating && fmt.Sprint(releases) != fmt.Sprint(done) {
		err = errors.Join(err, fmt.Errorf("went out and must be released: %v, released: %v", done, releases))
	}
	if (compensating && (refunds == 1) != (open == 0)) || refunds > 1 {
		err = errors.Join(err, fmt.Errorf("%d refunds with %d lines open", refunds, open))
	}
	return err
}

const discardedByRule = "another line of its order was rejected"
