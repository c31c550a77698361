package inbox

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/handlers/shop/vendor"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// orderList is a shop's list of orders, and what it answers look-ups.
type orderList struct {
	items  []string
	failed error
	since  time.Time
	mu     sync.Mutex // look-ups run side by side
	asked  []string
	answer func(address string) ([]byte, error)
}

func (l *orderList) Pull(_ context.Context, since time.Time, take func([]byte, map[string]string) error) (int, error) {
	l.since = since
	for _, item := range l.items {
		if err := take([]byte(item), nil); err != nil {
			return 0, err
		}
	}
	return 1, l.failed
}

func (l *orderList) Ask(_ context.Context, address string) ([]byte, error) {
	l.mu.Lock()
	l.asked = append(l.asked, address)
	l.mu.Unlock()
	return l.answer(address)
}

// pullingShop is a shop with a list.
func pullingShop(t *testing.T, change ...func(*source.Config)) (*rig, *Source, *orderList) {
	t.Helper()
	l := &orderList{}
	s := shopSource(t, append(change, func(c *source.Config) { c.Pull = &source.Pull{List: `"x"`}; c.TokenFile = "x" })...)
	s.API = l
	return newRig(t, s), s, l
}

// pull reads the list as if it were due, and decides what it found.
func (r *rig) pull(s *Source) {
	r.t.Helper()
	r.exec(`UPDATE sources SET pull_at = 0`)
	if _, err := r.inbox.pull(r.t.Context(), s); err != nil {
		r.t.Fatal(err)
	}
	r.settle()
}

func TestPullFindsWhatNeverCame(t *testing.T) {
	r, s, l := pullingShop(t)
	r.deliver(`{"id":1}`)
	l.items = []string{`{"id":1,"y":0}`, `{"id":2}`, `{"skip":"unpaid"}`, `{"id":3,"paid_at":"2020-01-01T00:00:00Z"}`}
	r.pull(s)
	r.pull(s)
	r.wants("decided shop/1; decided shop/2; held shop/3 before go-live | ")
	var found int64
	if err := r.db.View(t.Context(), func(tx *outbox.Tx) (err error) { found, err = shop.In(tx).FoundByPull("shop"); return err }); err != nil || found != 2 {
		t.Errorf("%d found by pull alone, %v", found, err)
	}
}

// The next pull asks from the beginning of the last one that ended whole, less the overlap; the first from the go-live.
func TestPullsOverlap(t *testing.T) {
	r, s, l := pullingShop(t)
	r.pull(s)
	first, live, began := l.since, r.count(`SELECT live_at FROM sources`), r.count(`SELECT pulled_at FROM sources`)
	l.failed = errors.New("the third page is missing")
	r.exec(`UPDATE sources SET pull_at = 0`)
	if _, err := r.inbox.pull(t.Context(), s); !errors.Is(err, l.failed) {
		t.Error(err)
	}
	afterFirst := l.since
	l.failed = nil
	r.pull(s)
	if !l.since.Equal(afterFirst) || first.UnixMilli() != live || afterFirst.Add(time.Hour).UnixMilli() != began {
		t.Errorf("asked from %s, %s, %s", first, afterFirst, l.since)
	}
	if wait, err := r.inbox.pull(t.Context(), s); err != nil || wait < 10*time.Minute {
		t.Errorf("another server would pull in %s, %v", wait, err)
	}
}

// While comanda was away for long the shop has worked by hand.
func TestAfterALongStop(t *testing.T) {
	paid := time.Now().Add(-2 * time.Hour).Format(time.RFC3339)
	r, s, l := pullingShop(t)
	r.exec(`UPDATE sources SET live_at = live_at - 2592000000 /* 30 days */, seen_at = seen_at - 25 * 3600000`)
	if err := r.inbox.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.items = []string{`{"id":1,"paid_at":"` + paid + `"}`, `{"id":2}`}
	r.pull(s)
	r.wants("held shop/1 after a stop; decided shop/2 | ")
}

// The same where only the shop's list could not be reached.
func TestAfterALongSilence(t *testing.T) {
	paid := time.Now().Add(-2 * time.Hour).Format(time.RFC3339)
	r, s, l := pullingShop(t)
	r.exec(`UPDATE sources SET live_at = live_at - 2592000000 /* 30 days */, pulled_at = seen_at - 25 * 3600000`)
	l.items = []string{`{"id":1,"paid_at":"` + paid + `"}`}
	r.pull(s)
	r.wants("held shop/1 after a stop | ")
}

// The same where the list is read for the first time long after the go-live.
func TestFirstPullLongAfterGoLive(t *testing.T) {
	r, s, l := pullingShop(t)
	r.exec(`UPDATE sources SET live_at = live_at - 25 * 3600000`)
	l.items = []string{`{"id":1,"paid_at":"` + time.Now().Add(-2*time.Hour).Format(time.RFC3339) + `"}`}
	r.pull(s)
	r.wants("held shop/1 after a stop | ")
}

// An item of a list may be a batch of one, as Loyverse's webhooks are.
func TestPulledBatches(t *testing.T) {
	r, s, l := pullingShop(t, func(c *source.Config) { c.Each, c.Map = ".all[]", `if .all then skip("a batch") else `+c.Map+" end" })
	l.items = []string{`{"all":[{"id":1}]}`}
	r.pull(s)
	r.pull(s)
	r.wants("decided shop/1 | ")
}

// A delivery waits while its look-up gets no answer, and is set aside when the shop refuses it.
func TestAsk(t *testing.T) {
	r, _, l := pullingShop(t, func(c *source.Config) { c.Ask, c.Map = `.ask`, `$asked | `+c.Map })
	refused := map[string]int{"down": 503, "no key": 401, "later": 404, "never": 400}
	l.answer = func(address string) ([]byte, error) {
		if status := refused[address]; status != 0 {
			return nil, &vendor.Refused{Status: status, Says: address}
		}
		return []byte(`{"id":"` + address + `"}`), nil
	}
	r.deliver(`{"ask":"1"}`, `{"ask":"down"}`, `{"ask":"no key"}`, `{"ask":"later"}`, `{"ask":"never"}`)
	r.wants("decided shop/1; waiting the shop's API answered 503: down; waiting the shop's API answered 401: no key; waiting the shop's API answered 404: later; aside the shop's API answered 400: never | ")
	asked := len(l.asked)
	r.settle() // they are not due
	refused = nil
	r.exec(`UPDATE deliveries SET due_at = 0`)
	r.settle()
	if got, want := r.outcome(), "decided shop/1; decided shop/down; decided shop/no key; decided shop/later; aside the shop's API answered 400: never | "; got != want || len(l.asked) != asked+3 {
		t.Errorf("asked %v\ngot  %s\nwant %s", l.asked, got, want)
	}
}

// A delivery that was overtaken by a later one of the same order changes nothing.
func TestOlderDeliveryComesLast(t *testing.T) {
	r, _, l := pullingShop(t, func(c *source.Config) { c.Ask, c.Map = `.ask`, `$asked + . | `+c.Map })
	l.answer = func(string) ([]byte, error) { return nil, &vendor.Refused{Status: 503, Says: "down"} }
	r.deliver(`{"ask":"x","id":1,"amount":"4.00"}`)
	l.answer = func(string) ([]byte, error) { return []byte(`{}`), nil }
	r.deliver(`{"ask":"x","id":1,"amount":"5.00"}`)
	r.exec(`UPDATE deliveries SET due_at = 0`)
	r.settle()
	r.wants("known shop/1 a later message is known; decided shop/1 | ")
}

// A changed mapping that would give decided orders other ids is refused: the next word of each would be a new order.
func TestChangedMapping(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.deliver(`{"id":1,"name":"#1001"}`, `{"id":"a~b"}`)
	restart := func(change func(*source.Config)) error {
		return r.another(shopSource(t, change)).Start(t.Context())
	}
	byName := func(c *source.Config) { c.Map = strings.Replace(c.Map, "order_id: .id", "order_id: (.name // .id)", 1) }
	if err := restart(byName); !errors.Is(err, ErrSettings) || !strings.Contains(err.Error(), "shop/1,") || !strings.Contains(err.Error(), "shop/#1001") {
		t.Error(err)
	}
	if err := restart(func(c *source.Config) { c.Map += " | ." }); err != nil {
		t.Error(err)
	}
	r.deliver(`{"id":"a~b","payment":"p"}`, `{"id":"a~b","payment":"q"}`) // ids of their own, and one that comanda made
	if _, err := (triage.Choice{Orders: []string{"shop/a~b~2"}, Do: triage.ChooseAccept}).Carry(t.Context(), r.db); err != nil {
		t.Error(err)
	}
	if err := restart(func(c *source.Config) { c.Map += " | . | ." }); err != nil {
		t.Error(err)
	}
}

// Orders that a person decided or closed keep their ids too.
func TestChangedMappingOfWhatAPersonDecided(t *testing.T) {
	for _, do := range []string{triage.ChooseAccept, triage.ChooseNothing} {
		r := newRig(t, shopSource(t))
		r.deliver(`{"id":1,"given_back":"1.00"}`)
		other := func() error {
			return r.another(shopSource(t, func(c *source.Config) { c.Map = strings.Replace(c.Map, "order_id: .id", `order_id: "#\(.id)"`, 1) })).Start(t.Context())
		}
		if _, err := (triage.Choice{Orders: []string{"shop/1"}, Do: do}).Carry(t.Context(), r.db); err != nil {
			t.Fatal(err)
		}
		if err := other(); !errors.Is(err, ErrSettings) {
			t.Errorf("after %s: %v", do, err)
		}
	}
}

// After its time nothing of a customer is in the file any more, not in what SQLite has freed either.
func TestForget(t *testing.T) {
	r := newRig(t, shopSource(t, func(c *source.Config) { c.KeepBodies = source.Duration{Given: true} }))
	long := strings.Repeat("Doña Lupe, lupe@correo.example; ", 500)
	r.deliver(`{"id":1,"address":"`+long+`"}`, `{"bad":"`+strings.Repeat("kept ", 2000)+`"}`)
	r.exec(`UPDATE deliveries SET settled_at = settled_at - 1 WHERE settled_at IS NOT NULL`)
	if said, err := r.inbox.Forget(t.Context()); err != nil || said != "1 bodies dropped" {
		t.Errorf("%s, %v", said, err)
	}
	if err := r.db.Close(); err != nil {
		t.Fatal(err)
	}
	file := storetest.Contents(t, r.db.Path())
	if gone, kept := !strings.Contains(file, "lupe@correo"), strings.Contains(file, "kept kept"); !gone || !kept {
		t.Errorf("the address is gone: %t; what was set aside is kept: %t", gone, kept)
	}
}

func TestListEndsTheHoldOfAWaitingOrder(t *testing.T) {
	r, s, l := pullingShop(t, func(c *source.Config) { c.Map = strings.Replace(c.Map, "given_back,", "given_back, on_hold,", 1) })
	for i, onHold := range []string{"true", "false"} {
		l.items = []string{`{"id":1,"paid_at":"2020-01-01T00:00:00Z","on_hold":` + onHold + `}`}
		r.pull(s)
		if held := r.count(`SELECT count(*) FROM sales WHERE state = 'held' AND sale LIKE '%on_hold%'`); held != int64(1-i) {
			t.Errorf("after on_hold: %s, %d waiting orders are on hold", onHold, held)
		}
	}
}
