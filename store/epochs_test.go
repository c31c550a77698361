package store

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
)

// gapShop is a file with real targets whose clock a test sets.
type gapShop struct {
	*testing.T
	db           *DB
	now          time.Time
	synchronised bool
	tickets      int
}

func newGapShop(t *testing.T) *gapShop {
	s := &gapShop{T: t, now: time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)}
	s.db = open(t, migratedPath(t), db.Options{Now: func() time.Time { return s.now }, Synchronous: "OFF",
		Boot: func() (string, int64) { return "boot", 1 }, Synchronised: func() (bool, error) { return s.synchronised, nil }})
	s.exec(`INSERT INTO targets (name, mode, url) VALUES ('refund', 'real', 'https://a.example')`)
	return s
}

func (s *gapShop) exec(text string, args ...any) {
	s.Helper()
	mustExec(s.T, raw(s.T, s.db.Path()), text, args...)
}

func (s *gapShop) begin() {
	update(s.T, s.db, func(tx *outbox.Tx) error { _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "ana"); return err })
}

func (s *gapShop) sale(order, sale string, paidAt *int64) {
	update(s.T, s.db, func(tx *outbox.Tx) error {
		return shop.In(tx).PutSale(shop.Sale{OrderID: order, Source: "s", State: shop.SaleDecided, Sale: shop.JSON(sale), PaidAt: paidAt})
	})
}

// insert adds a refund as another program would.
func (s *gapShop) insert(order string) int64 {
	s.tickets++
	s.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, created_at) VALUES ($1, 'issue_refund', '{}', $2, $3)`, order, fmt.Sprint("k", s.tickets), s.now.UnixMilli())
	if pgtest.On() {
		s.exec(`SELECT admit_tickets()`)
	}
	return int64(s.tickets)
}

// doubts checks whether a new ticket of an order counts as perhaps sent.
func (s *gapShop) doubts(order string, want bool) {
	s.Helper()
	id := s.insert(order)
	var p outbox.Past
	update(s.T, s.db, func(tx *outbox.Tx) error {
		minded := tx.PresumeSent(id, false)
		var err error
		p, err = tx.Past(outbox.Ticket{ID: id}, "refund", "https://b.example")
		return cmp.Or(minded, err)
	})
	if p.Presumed != want || (p.Elsewhere != "") != want {
		s.Errorf("%s: want doubt %v: %+v", order, want, p)
	}
}

func TestWhichOrdersFallIntoTheGap(t *testing.T) {
	s := newGapShop(t)
	s.synchronised = true
	s.doubts("in the backup", false)
	s.begin()
	update(t, s.db, func(tx *outbox.Tx) error { return outbox.TakeOver(tx) })
	wantNumber(t, s.db, 1, `SELECT count(*) FROM attempts WHERE `+outbox.IsUnknown)
	s.sale("paid before", "", new(s.now.UnixMilli()-1))
	s.sale("paid after", "", new(s.now.UnixMilli()+1))
	s.sale("made after", `{"created_at":"2030-01-02T00:00:05.123456789Z"}`, nil)
	s.sale("held, no time", `{}`, nil)
	s.doubts("paid after", false)
	s.doubts("made after", false)
	s.doubts("no time", true)

	id := s.insert("cancelled")
	update(t, s.db, func(tx *outbox.Tx) error {
		if _, err := shop.Operator(tx).MayAct(id, operator.TicketAction{Do: outbox.ActDiscard}); err == nil {
			t.Error("a ticket in doubt may be discarded")
		}
		_, err := stopUnbegun(tx, id)
		return err
	})
	wantNumber(t, s.db, 0, `SELECT count(*) FROM outbox WHERE status = 'dead'`)

	s.now = s.now.Add(time.Hour)
	update(t, s.db, func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("ana"); return err })
	s.sale("made before", `{"created_at":"2030-01-01T00:00:00Z"}`, nil)
	for _, order := range []string{"in the backup", "no time", "held, no time", "paid before", "made before"} {
		s.doubts(order, true)
	}
	s.doubts("new, no time", false)
}

func TestEpochOnABoxWithASlowClock(t *testing.T) {
	s := newGapShop(t)
	s.insert("in the backup")
	paid := s.now.Add(time.Hour)
	s.now = time.Unix(60, 0)
	s.begin()
	s.sale("old", "", new(paid.UnixMilli()))
	s.doubts("old", true)
	s.now, s.synchronised = paid.Add(time.Hour), true
	s.sale("new", "", new(s.now.UnixMilli()+1))
	s.doubts("old", true)
	s.doubts("new", false)
}

func TestGapLastsUntilTheFirstStart(t *testing.T) {
	s := newGapShop(t)
	s.synchronised = true
	s.begin()
	for _, order := range []string{"afternoon", "night"} {
		s.now = s.now.Add(6 * time.Hour)
		h, err := s.db.NewHolder(t.Context(), 1)
		noError(t, err)
		_, err = s.db.MoveIn(t.Context(), h, "a", false)
		noError(t, errors.Join(err, s.db.Depart(t.Context(), h), h.Close()))
		s.sale(order, "", new(s.now.UnixMilli()-1))
		s.doubts(order, order == "afternoon")
	}
}

func TestUnsynchronisedEpochAfterAReboot(t *testing.T) {
	s := newGapShop(t)
	s.begin()
	update(t, s.db, func(tx *outbox.Tx) error { return outbox.TakeOver(tx) })
	s.exec(`UPDATE epochs SET boot = 'earlier'`)
	s.now, s.synchronised = s.now.Add(time.Hour), true
	s.sale("old", "", new(s.now.UnixMilli()-1))
	s.doubts("old", true)
	update(t, s.db, func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("ana"); return err })
	s.sale("new", "", new(s.now.UnixMilli()+1))
	s.doubts("old", true)
	s.doubts("new", false)
}

func TestRenamedCopyAsksAPersonOnce(t *testing.T) {
	for _, byHand := range pgtest.Either([]bool{false, true}, []bool{false}) { // only a file carries the mark of a backup
		s := newGapShop(t)
		id := s.insert("in the backup")
		if byHand {
			s.exec(outbox.SQLMarkBackup)
		} else {
			s.begin()
		}
		for _, want := range []string{outbox.RenamedSince, ""} {
			update(t, s.db, func(tx *outbox.Tx) error {
				before := errors.Join(shop.In(tx).NameShop("x", "start"), tx.PresumeSent(id, true))
				p, err := tx.Past(outbox.Ticket{ID: id}, "refund", "https://a.example")
				if !p.Presumed || p.Doubtful != want {
					t.Errorf("by hand %v: want %q: %+v", byHand, want, p)
				}
				return errors.Join(before, err, tx.CloseUnknown(id))
			})
		}
	}
}

func TestGapBeginsWithTheOldestOpenEpoch(t *testing.T) {
	s := newGapShop(t)
	adopt := func(knownAt, want int64) {
		update(t, s.db, func(tx *outbox.Tx) error {
			_, begun := outbox.BeginEpoch(tx, outbox.ByAdoption, knownAt, "ana")
			e, err := tx.Epoch()
			if e.KnownAt != want {
				t.Errorf("want a gap from %d: %+v", want, e)
			}
			return errors.Join(begun, err, outbox.TakeOver(tx))
		})
	}
	adopt(1, 1)
	adopt(2, 1)
	update(t, s.db, func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("ana"); return err })
	adopt(3, 3)
}
