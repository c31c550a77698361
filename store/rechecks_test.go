package store

import (
	"fmt"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/upgrade"
)

func (c *counter) dueRecheck() (r shop.Recheck, due bool) {
	c.Helper()
	c.do(func(tx *outbox.Tx) (err error) {
		r, due, err = shop.In(tx).DueRecheck()
		return err
	})
	return r, due
}

func TestRecheckUnderAWrongClock(t *testing.T) {
	const years = 3 * 365 * 24 * 60 * 60 * 1000
	c := newCounter(t)
	c.now.Store(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	c.gateway("re_1", "30.00", book.Done)
	if _, due := c.dueRecheck(); due {
		t.Error("it is due at once")
	}
	for _, wrongBy := range []int64{years, -years} {
		mustExec(t, raw(t, c.db.Path()), fmt.Sprint(`UPDATE rechecks SET due_at = `, c.now.Load()+wrongBy))
		if r, due := c.dueRecheck(); !due || !r.Untimely {
			t.Errorf("written by a clock that was wrong by %d ms: due %t, %+v", wrongBy, due, r)
		}
	}
}

func TestUpgradePlansRechecks(t *testing.T) {
	for days, wantDue := range map[int64]bool{20: true, 100: false} {
		t.Run(fmt.Sprint(days), func(t *testing.T) {
			age := time.Duration(days) * 24 * time.Hour
			c := newCounter(t)
			c.gateway("re_1", "30.00", book.Done)
			other := raw(t, c.db.Path())
			mustExec(t, other, `DELETE FROM rechecks`)
			mustExec(t, other, `INSERT INTO book_cursor (id, pass, last) VALUES (1, 4, '')`)
			c.now.Add(age.Milliseconds())
			c.check(upgrade.FillBook(t.Context(), c.db.Shop))
			c.now.Add(time.Hour.Milliseconds())
			if r, due := c.dueRecheck(); due != wantDue || (due && r.Age < age) {
				t.Errorf("due %t, %+v", due, r)
			}
		})
	}
}

// Pruning leaves the book, so news of an old order is kept, reaches a person, and makes no ticket due.
func TestNewsOfAPrunedOrder(t *testing.T) {
	for name, news := range map[string]struct {
		id, amount string
		state      book.Progress
		topic      book.Topic
	}{
		"a refund has failed":  {"re_1", "30.00", book.Failed, book.AskFailed},
		"an unreadable amount": {"re_2", "", book.Done, book.AskFlawed},
		"more than was paid":   {"re_2", "990.00", book.Done, book.AskOverpaid},
	} {
		for _, by := range []string{"webhook", "list"} {
			t.Run(name+", by "+by, func(t *testing.T) {
				c := newCounter(t, "A")
				c.settle("inventory:O:A", "local")
				c.gateway("re_1", "30.00", book.Done)
				if r := c.pruneAll(); r.Tickets != 1 {
					t.Fatalf("it was not pruned: %+v", r)
				}
				if by == "webhook" {
					c.gateway(news.id, news.amount, news.state)
				} else {
					check, _ := c.dueRecheck()
					row := book.Report{Movements: []book.Movement{{GatewayID: news.id, Amount: news.amount, Currency: "MXN", State: news.state}}}
					c.do(func(tx *outbox.Tx) error {
						return shop.In(tx).BookListing(check.Refunds[0].Outgoing, outbox.LedgerRefund, []book.Report{row})
					})
				}
				asked, tickets := c.rows(`SELECT topic FROM questions`), c.rows(`SELECT id FROM outbox`)
				if len(asked) != 1 || asked[0][0] != string(news.topic) || len(tickets) > 0 {
					t.Errorf("the questions are %v, the tickets %v", asked, tickets)
				}
			})
		}
	}
}
