package inbox

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

func (r *rig) wantsList(want shop.ListState) {
	r.t.Helper()
	if got := r.value(`SELECT list_state FROM sources`); got != string(want) {
		r.t.Fatalf("the list is %q, want %q", got, want)
	}
}

func (r *rig) listIs(list shop.ListState) {
	r.update(func(tx *outbox.Tx) error { return shop.In(tx).SetListState("shop", list) })
}

// A list that a refund wants is read long before its time, and its failure lets the refund go too.
func TestWantedListIsReadAtOnce(t *testing.T) {
	newRig(t, shopSource(t)).wantsList(shop.NoList)
	synctest.Test(t, func(t *testing.T) {
		r, s, l := pullingShop(t)
		r.wantsList(shop.ListWanted)
		ctx, cancel := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer cancel()
		go r.inbox.keepPulling(ctx, s)
		pass := func(d time.Duration) { time.Sleep(d); synctest.Wait() }
		pass(time.Second)
		r.wantsList(shop.ListRead)

		l.items = []string{`{"id":"1",` + line + `}`}
		r.update(func(tx *outbox.Tx) error { return shop.In(tx).ListsAreBehind() })
		pass(5 * time.Second)
		if r.count(`SELECT count(*) FROM deliveries`) != 0 {
			t.Fatal("a list that no refund wants was read before its time")
		}
		r.listIs(shop.ListWanted)
		pass(2 * time.Second)
		if r.count(`SELECT count(*) FROM deliveries`) != 1 {
			t.Fatal("the wanted list was not read")
		}
		r.wantsList(shop.ListRead)

		l.failed = errors.New("no route")
		r.listIs(shop.ListWanted)
		pass(2 * time.Second)
		r.wantsList(shop.ListRead)
		pass(firstPullPause)
		r.wantsList(shop.ListBehind)
	})
}

// Deliveries whose look-up failed in an outage are tried before the refund that has waited for the list goes out.
func TestCaughtUpListEndsPauses(t *testing.T) {
	r, s, _ := pullingShop(t)
	r.keep(`{"id":"1",` + line + `}`)
	r.update(func(tx *outbox.Tx) error {
		return shop.In(tx).KeepWaiting(shop.Delivery{ID: 1, DueAt: tx.Now() + time.Hour.Milliseconds(), Reason: "no route"})
	})
	r.pull(s)
	r.wants("decided shop/1 | inventory:shop/1:A")
}
