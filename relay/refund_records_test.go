package relay

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// sellAtShop gives the till the order shop/1 of a source that can be asked for an order, with a part that waits.
func (s *till) sellAtShop(list shop.ListState) {
	s.connect(list)
	s.sell("shop/1", "pi_2")
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		if err := shop.In(tx).PutSale(shop.Sale{OrderID: "shop/1", Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleDecided, Sale: shop.JSON("{}")}); err != nil {
			return err
		}
		return shop.In(tx).ServeRecords("shop", shop.WholeRecords)
	})
	s.part("shop/1", "a")
}

// grants takes each wish as a server does, and ends it with end after a while. It counts them.
func (s *till) grants(after time.Duration, end func(*outbox.Tx, shop.RecordWish) error) *atomic.Int64 {
	reads, ctx := new(atomic.Int64), s.Context()
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-s.db.Shop.RecordWishes():
			}
			var wishes []shop.RecordWish
			_ = s.db.Update(ctx, func(tx *outbox.Tx) (err error) { // the story sees a wish that is not ended
				wishes, err = shop.In(tx).WantedRecords("shop", 1)
				for _, w := range wishes {
					_, err = shop.In(tx).TakeWish(w)
				}
				return err
			})
			for _, w := range wishes {
				reads.Add(1)
				time.AfterFunc(after, func() { _ = s.db.Update(context.Background(), func(tx *outbox.Tx) error { return end(tx, w) }) })
			}
		}
	}()
	return reads
}

func findsNothing(tx *outbox.Tx, w shop.RecordWish) error {
	return shop.In(tx).EndWish(w, "", "")
}

func (s *till) wantReads(reads *atomic.Int64, want int64) {
	s.Helper()
	if got := reads.Load(); got != want {
		s.Errorf("the shop was asked %d times, want %d", got, want)
	}
}

func TestRecordsAreReadBeforeEverySend(t *testing.T) {
	atTill(t, "cash at a slow shop parks the refund, within a single pass", func(s *till) {
		s.sellAtShop(shop.NoList)
		s.grants(8*time.Second, func(tx *outbox.Tx, w shop.RecordWish) error {
			cash := book.Movement{Teller: book.Shop, OwnID: "51", Amount: "300.00", Currency: "MXN"}
			if err := shop.In(tx).Book(w.OrderID, w.Source, book.Report{Movements: []book.Movement{cash}}); err != nil {
				return err
			}
			return findsNothing(tx, w)
		})
		s.passes(1, 0)
		s.want(1, "review", "", 0)
	})
	atTill(t, "a repeat has a read of its own, and none waits for the whole list", func(s *till) {
		s.sellAtShop(shop.ListRead)
		reads := s.grants(time.Millisecond, findsNothing)
		s.g.Set(always(notSent))
		s.passes(1, 2*time.Minute)
		s.g.Set(nil)
		s.passes(1, 0)
		s.want(1, "done", "", 2)
		s.wantReads(reads, 2)
		s.wantList(shop.ListBehind)
	})
	atTill(t, "one failed read ends the wait, and is shown until one works", func(s *till) {
		s.sellAtShop(shop.NoList)
		var mended atomic.Bool
		reads := s.grants(time.Millisecond, func(tx *outbox.Tx, w shop.RecordWish) error {
			if mended.Load() {
				return findsNothing(tx, w)
			}
			return shop.In(tx).EndWish(w, shop.ReadFailed, "503")
		})
		s.passes(1, 0)
		s.want(1, "done", "", 1)
		s.wantReads(reads, 1)
		s.problems(shop.ReadFailed)
		mended.Store(true)
		s.part("shop/1", "b")
		s.passes(1, 0)
		s.problems()
	})
	atTill(t, "not for ever without a server", func(s *till) {
		s.sellAtShop(shop.NoList)
		s.passes(1, 0)
		s.want(1, "done", "", 1)
		s.problems(shop.ReadLate)
	})
	atTill(t, "not twice where the target is the shop, unless it refuses its list", func(s *till) {
		s.sellAtShop(shop.NoList)
		s.g.can, s.remote.Shops = true, []string{"shop"}
		reads := s.grants(time.Millisecond, findsNothing)
		s.passes(1, 0)
		s.want(1, "done", "", 1)
		s.wantReads(reads, 0)
		s.g.problem = &shop.Listing{Status: 404, Unusable: "404", Refused: shop.ReadNoList}
		s.part("shop/1", "b")
		s.passes(1, 0)
		s.want(2, "done", "", 2)
		s.wantReads(reads, 1)
	})
}
