package outbox_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// The ledger row, the effect and 'done' are one transaction, and a key has one effect however often its
// ticket is carried out.
func TestSettleLocalOnce(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 2)
	c := claim(t, db, outbox.ClaimRequest{})
	first, second := c.Tickets[0], c.Tickets[1]
	wantEnds(t, "first", settleAll(t, db, c, first), outbox.Done)
	wantEnds(t, "again", settleAll(t, db, c, first), outbox.Lost)
	update(t, db, func(tx *outbox.Tx) error { // somebody paid by hand
		_, err := outbox.SQL(tx).Exec(`INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ($1, $2, 'refund', 'done')`, second.Key, second.AggregateID)
		return err
	})
	wantEnds(t, "known to the ledger", settleAll(t, db, c, second), outbox.AlreadyDone)
	wantNumber(t, db, 2, `SELECT count(*) FROM outbox WHERE status = 'done' AND processed_at IS NOT NULL AND claim_token IS NULL`)
	wantNumber(t, db, 2, `SELECT count(*) FROM ledger`)
	wantNumber(t, db, 1, `SELECT count(*) FROM external_effects_log`)
	wantNumber(t, db, 1, `SELECT count(*) FROM ledger JOIN external_effects_log USING (effect_key, effect_type, order_id) WHERE how = 'local'`)
}

// Whatever statement of a settlement fails, nothing of it stays: not even for the tickets before it.
func TestSettleAllOrNothing(t *testing.T) {
	for _, table := range []string{"ledger", "external_effects_log"} {
		path := migratedPath(t)
		db := open(t, path, db.Options{})
		put(t, db, outbox.TicketIssueRefund, 2)
		c := claim(t, db, outbox.ClaimRequest{})
		other := raw(t, path)
		mustExec(t, other, pgtest.Trigger("oranges", `BEFORE INSERT ON `+table, fmt.Sprintf(`NEW.order_id = '%s'`, c.Tickets[1].AggregateID), pgtest.Refuse("oranges")))
		before := dump(t, db)
		err := db.Update(t.Context(), func(tx *outbox.Tx) error {
			for _, one := range c.Tickets {
				if _, err := settle(tx, c.Token, one); err != nil {
					return err
				}
			}
			return nil
		})
		if err == nil || !strings.Contains(err.Error(), "oranges") {
			t.Errorf("a failing insert into %s: %v", table, err)
		}
		if after := dump(t, db); after != before {
			t.Errorf("a failing insert into %s left\n%s\nof\n%s", table, after, before)
		}
		mustExec(t, other, pgtest.DropTrigger("oranges"))
		wantEnds(t, "then", settleAll(t, db, c, c.Tickets...), outbox.Done, outbox.Done)
	}
}

// A batch is settled in one commit, lost ones beside won ones.
func TestSettleBatch(t *testing.T) {
	db := openNew(t)
	ids := put(t, db, outbox.TicketIssueRefund, 4)
	c := claim(t, db, outbox.ClaimRequest{})
	update(t, db, func(tx *outbox.Tx) error { _, err := tx.Release(c.Token, ids[1:2]); return err })
	before := db.Commits()
	wantEnds(t, "batch", settleAll(t, db, c, c.Tickets...), outbox.Done, outbox.Lost, outbox.Done, outbox.Done)
	if n := db.Commits() - before; n != 1 {
		t.Errorf("a batch took %d commits", n)
	}
	wantNumber(t, db, 3, `SELECT count(*) FROM external_effects_log`)
	wantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE status = 'pending' AND id = $1`, ids[1])
}

// fencedWrites are all the changes that name a claim's token; each reports whether it changed something.
var fencedWrites = map[string]func(tx *outbox.Tx, token string, one outbox.Ticket) (bool, error){
	"settle": func(tx *outbox.Tx, k string, o outbox.Ticket) (bool, error) {
		end, err := settle(tx, k, o)
		return end != outbox.Lost, err
	},
	"retry": func(tx *outbox.Tx, k string, o outbox.Ticket) (bool, error) {
		return tx.RetryFor(k, o.ID, 1000, outbox.Plainly("late"))
	},
	"review": func(tx *outbox.Tx, k string, o outbox.Ticket) (bool, error) {
		return tx.ReviewFor(k, o.ID, "undecodable", outbox.Plainly("late"))
	},
	"mark dead": func(tx *outbox.Tx, k string, o outbox.Ticket) (bool, error) { return tx.MarkDead(k, o.ID, "late") },
	"release": func(tx *outbox.Tx, k string, o outbox.Ticket) (bool, error) {
		n, err := tx.Release(k, []int64{o.ID})
		return n > 0, err
	},
	"free": func(tx *outbox.Tx, k string, o outbox.Ticket) (bool, error) {
		n, _, err := outbox.Free(tx, outbox.VoidLease{Token: k, Begun: []int64{o.ID}})
		return n > 0, err
	},
}

// A worker that lost its lease changes nothing, whatever became of its ticket in the meantime.
func TestLateWorkerChangesNothing(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	meantimes := map[string]func(t *testing.T, db *outbox.DB, late outbox.Claim){
		"freed": func(t *testing.T, db *outbox.DB, late outbox.Claim) {
			update(t, db, func(tx *outbox.Tx) error {
				_, _, err := outbox.Free(tx, outbox.VoidLease{Token: late.Token})
				return err
			})
		},
		"claimed again": func(t *testing.T, db *outbox.DB, late outbox.Claim) {
			wantIDs(t, "claimed again", claim(t, db, outbox.ClaimRequest{Void: void(late, "x")}).Tickets, late.Tickets[0].ID)
		},
		"done": func(t *testing.T, db *outbox.DB, late outbox.Claim) {
			c := claim(t, db, outbox.ClaimRequest{Void: void(late, "x")})
			wantEnds(t, "done", settleAll(t, db, c, c.Tickets...), outbox.Done)
		},
		"dead": func(t *testing.T, db *outbox.DB, late outbox.Claim) {
			update(t, db, func(tx *outbox.Tx) error {
				_, err := tx.MarkDead(late.Token, late.Tickets[0].ID, "rejected")
				return err
			})
		},
		"in review": func(t *testing.T, db *outbox.DB, late outbox.Claim) {
			update(t, db, func(tx *outbox.Tx) error {
				_, err := tx.ReviewFor(late.Token, late.Tickets[0].ID, "unknown", outbox.Plainly(""))
				return err
			})
		},
	}
	for meantime, happen := range meantimes {
		for name, write := range fencedWrites {
			t.Run(meantime+"/"+name, func(t *testing.T) {
				db := openNew(t)
				put(t, db, outbox.TicketIssueRefund, 1)
				late := claim(t, db, outbox.ClaimRequest{})
				happen(t, db, late)
				before := dump(t, db)
				update(t, db, func(tx *outbox.Tx) error {
					if did, err := write(tx, late.Token, late.Tickets[0]); did || err != nil {
						return fmt.Errorf("the late worker's %s says %t, %w", name, did, err)
					}
					return nil
				})
				if after := dump(t, db); after != before {
					t.Errorf("the late worker changed\n%s\nto\n%s", before, after)
				}
			})
		}
	}
}

func TestEndsOfATicket(t *testing.T) {
	for name, want := range map[string]string{"settle": "done", "retry": "pending", "review": "review", "mark dead": "dead", "release": "pending", "free": "pending"} {
		db := openNew(t)
		id := put(t, db, outbox.TicketIssueRefund, 1)[0]
		c := claim(t, db, outbox.ClaimRequest{})
		update(t, db, func(tx *outbox.Tx) error {
			if did, err := fencedWrites[name](tx, c.Token, c.Tickets[0]); !did || err != nil {
				return fmt.Errorf("%s says %t, %w", name, did, err)
			}
			return nil
		})
		got := ticket(t, db, id)
		ended := want == "done" || want == "dead"
		if got.Status != want || (got.ProcessedAt != nil) != ended || got.ClaimToken != nil || got.Attempts != 1 {
			t.Errorf("%s made it %+v, want %s", name, got, want)
		}
		failed := name == "retry" || name == "review" || name == "mark dead"
		if (got.Failures == 1) != failed || failed != (got.Detail == "late") {
			t.Errorf("%s: failures %d, detail %q", name, got.Failures, got.Detail)
		}
		attempts := int64(0)
		if (failed && name != "mark dead") || name == "free" { // a dead ticket was sent; free was told that the ticket had been begun
			attempts = 1
		}
		wantNumber(t, db, attempts, `SELECT count(*) FROM attempts WHERE ended_at IS NOT NULL AND claim_token = $1`, c.Token)
	}
}

// A group that is run again member by member carries nothing out twice.
func TestSettleInAGroupThatFails(t *testing.T) {
	inBubble(t, db.Options{}, func(t *testing.T, db *outbox.DB) {
		put(t, db, outbox.TicketIssueRefund, 1)
		c := claim(t, db, outbox.ClaimRequest{})
		letGo := hold(db)
		var end outbox.Settled
		good := later(t.Context(), db, func(tx *outbox.Tx) (err error) { end, err = settle(tx, c.Token, c.Tickets[0]); return err })
		bad := later(t.Context(), db, func(*outbox.Tx) error { return errors.New("no") })
		letGo()
		if err := <-good; err != nil || end != outbox.Done {
			t.Errorf("settled %q, %v", end, err)
		}
		if err := <-bad; err == nil {
			t.Error("the failing member got no error")
		}
		wantNumber(t, db, 1, `SELECT count(*) FROM external_effects_log`)
	})
}

// A settlement goes by the rows, whatever the caller believes of its tickets.
func TestSettleTicketsThatHaveChanged(t *testing.T) {
	path := migratedPath(t)
	db := open(t, path, db.Options{})
	put(t, db, outbox.TicketIssueRefund, 4)
	c := claim(t, db, outbox.ClaimRequest{})
	other := raw(t, path)
	mustExec(t, other, `UPDATE outbox SET effect_type = 'renamed' WHERE id = (SELECT min(id) + 1 FROM outbox)`)
	mustExec(t, other, `UPDATE outbox SET claim_token = 'another' WHERE id = (SELECT min(id) + 2 FROM outbox)`)
	wantEnds(t, "the fourth", settleAll(t, db, c, c.Tickets[3]), outbox.Done)

	var ends map[int64]outbox.Settled
	update(t, db, func(tx *outbox.Tx) (err error) {
		ends, err = tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerRefund)
		return err
	})
	for i, want := range []outbox.Settled{outbox.Done, outbox.Done, outbox.Lost, outbox.Lost} {
		if got := ends[c.Tickets[i].ID]; got != want {
			t.Errorf("ticket %d is %s, want %s", i, got, want)
		}
	}
	wantNumber(t, db, 3, `SELECT count(*) FROM external_effects_log`)
	wantNumber(t, db, 2, `SELECT n FROM ticket_counts WHERE status = 'done' AND effect_type = 'issue_refund'`)
	wantNumber(t, db, 1, `SELECT n FROM ticket_counts WHERE status = 'done' AND effect_type = 'renamed'`)
}
