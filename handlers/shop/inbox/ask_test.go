package inbox

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/vendor"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// optionalAsk lets the answer of a look-up name the order's customer.
func optionalAsk(c *source.Config) {
	c.Ask, c.AskOptional, c.Map = `"/orders/\(.id)"`, true, `.customer = ($asked.customer // "unasked") | `+c.Map
}

func (r *rig) logged() *bytes.Buffer {
	var log bytes.Buffer
	r.inbox.log = slog.New(slog.NewTextHandler(&log, nil))
	return &log
}

func TestOptionalLookup(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const with, without, waits = "shop/asked shop/asked", "shop/unasked shop/unasked", "waiting waiting"
	for _, c := range []struct {
		answer   string
		err      error
		want     string
		warnings int
	}{
		{`{"customer": "asked"}`, nil, with, 0},
		{`["no object"]`, nil, without, 1},
		{``, &vendor.Refused{Status: 200, Says: "the answer is no JSON"}, without, 1},
		{``, &vendor.Refused{Status: 401}, without, 1},
		{``, &vendor.Refused{Status: 404}, without, 1},
		{``, &vendor.Refused{}, waits, 0},
		{``, &vendor.Refused{Status: 429}, waits, 0},
		{``, &vendor.Refused{Status: 503}, waits, 0},
	} {
		r, _, l := pullingShop(t, optionalAsk)
		log := r.logged()
		l.answer = func(string) ([]byte, error) { return []byte(c.answer), c.err }
		r.deliver(`{"id":1}`, `{"id":2}`)
		got := r.value(`SELECT string_agg(coalesce(o.customer_id, d.state), ' ') FROM deliveries d LEFT JOIN orders o ON o.order_id = d.order_id`)
		if warnings := strings.Count(log.String(), "level=WARN"); got != c.want || warnings != c.warnings {
			t.Errorf("%s %v: %v with %d warnings, want %s with %d", c.answer, c.err, got, warnings, c.want, c.warnings)
		}
	}
}

func TestOptionalLookupNeedsNoKey(t *testing.T) {
	r := newRig(t, shopSource(t, optionalAsk))
	r.deliver(`{"id":1}`)
	r.wants("decided shop/1 | ")
}

func TestAKnownOrderOfTheListIsNotLookedUp(t *testing.T) {
	r, s, l := pullingShop(t, optionalAsk)
	l.answer = func(string) ([]byte, error) { return []byte(`{}`), nil }
	r.deliver(`{"id":1}`)
	l.items = []string{`{"id":1,"from":"the list"}`}
	r.pull(s)
	if len(l.asked) != 1 {
		t.Errorf("asked %v", l.asked)
	}
}

func TestAPullIsWholeWithoutItsListOfRefunds(t *testing.T) {
	r, s, l := pullingShop(t)
	log := r.logged()
	l.failed = fmt.Errorf("%w: 403", vendor.ErrRefundList)
	r.pull(s)
	r.pull(s)
	if warnings := strings.Count(log.String(), "level=WARN"); warnings != 1 || r.count(`SELECT pulled_at FROM sources`) == 0 {
		t.Errorf("%d warnings, or the pull does not count:\n%s", warnings, log)
	}
}

// The shop is down, and its webhook may tell of cash. Only the refunds of that order wait, however long the pause is.
func TestRefundWaitsForItsOrdersPostponedDelivery(t *testing.T) {
	r, _, l := pullingShop(t, optionalAsk)
	l.answer = func(string) ([]byte, error) { return []byte(`{}`), nil }
	r.deliver(`{"id":1}`, `{"id":2}`)
	l.answer = func(string) ([]byte, error) { return nil, &vendor.Refused{Status: 503} }
	r.deliver(`{"id":1,"changed":true}`)
	r.exec(`UPDATE deliveries SET received_at = received_at - 3600000, due_at = due_at + 3600000 WHERE state = 'waiting'`)
	r.exec(`UPDATE sources SET list_state = ''`)
	for order, waits := range map[string]bool{"shop/1": true, "shop/2": false} {
		var w shop.Wait
		err := r.db.View(t.Context(), func(tx *outbox.Tx) (err error) {
			w, err = shop.In(tx).RefundWait(shop.Waiter{Ticket: outbox.Ticket{AggregateID: order}, Running: time.Hour})
			return err
		})
		if err != nil || !w.HasOrder || (w.Why != "") != waits {
			t.Errorf("%s: %+v, %v", order, w, err)
		}
	}
}
