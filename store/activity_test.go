package store

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Each order and effect counts once, in its minute, with two processes and a clock that is set back.
func TestActivity(t *testing.T) {
	var minute atomic.Int64
	opt := db.Options{Now: func() time.Time { return time.Unix(60*minute.Load()+30, 0) }}
	path := newPath(t)
	dbs := []*DB{open(t, path, opt), open(t, path, opt)}
	for i, at := range []int64{9, 10, 10, 11, 15, 12, 16} {
		minute.Store(at)
		db := dbs[i%2]
		update(t, db, func(tx *outbox.Tx) error { return accept(tx, fmt.Sprint(i)) })
		if at == 11 {
			minute.Store(14)
			c := claim(t, db, outbox.ClaimRequest{Limit: 3})
			settleAll(t, db, c, c.Tickets...)
		}
	}
	got := view(t, dbs[0], func(tx *outbox.Tx) ([]shop.Bucket, error) {
		return shop.In(tx).Activity(10*shop.MinuteMS, 18*shop.MinuteMS, 4)
	})
	want := []shop.Bucket{{From: 10 * shop.MinuteMS, Orders: 3, Effects: 0}, {From: 12 * shop.MinuteMS, Orders: 1, Effects: 0}, {From: 14 * shop.MinuteMS, Orders: 1, Effects: 3}, {From: 16 * shop.MinuteMS, Orders: 1, Effects: 0}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	wantNumber(t, dbs[0], 7, `SELECT count(*) FROM activity`)

	mustExec(t, raw(t, path), `INSERT INTO activity VALUES (2000, 17, 7, 3)`) // a day later
	minute.Store(18)
	update(t, dbs[0], func(tx *outbox.Tx) error { return accept(tx, "late") })
	wantNumber(t, dbs[0], 2, `SELECT count(*) FROM activity`)
}
