package relay

import (
	"context"
	"time"

	"comanda/store"
)

// The pace at which a refund looks whether its shop's records have been read.
const (
	soonestRecords = 2 * time.Millisecond
	latestRecords  = 100 * time.Millisecond
)

// readRecords has a server read the order's own records at its shop, and waits until they are booked. The refund keeps
// its claim, so the read is made for this very send, and a single pass needs no second one.
func (l *lane) readRecords(ctx context.Context, j *job) *end {
	if j.reads.shop == "" || j.reads.sawShop {
		return nil
	}
	j.reads.sawShop = true
	if j.wait.recordsFailed { // one failed read has ended this wait for them
		return nil
	}
	wish := store.RecordWish{Ticket: j.ticket.ID, Token: j.claim.Token, Source: j.reads.shop, OrderID: j.ticket.AggregateID}
	state, err := l.awaitRecords(j, wish)
	if err != nil {
		return endByError(err)
	}
	stillOpen := state == store.RecordsWanted || state == store.RecordsReading
	if stillOpen {
		return l.release(j)
	}
	j.wait.recordsFailed = state == store.RecordsFailed
	// The server keeps what was new as a delivery, which must be booked too before the refund goes.
	return l.awaitNews(ctx, j, store.SlowRecords)
}

// awaitRecords makes a wish and returns its end. It returns an open state only if the process has stopped or slept
// meanwhile, which says nothing of the shop.
func (l *lane) awaitRecords(j *job, wish store.RecordWish) (state store.RecordState, err error) {
	var patience store.RecordsWait
	err = l.write(j, func(tx *store.Tx) (err error) {
		patience, err = shopOf(tx).WishRecords(wish, l.running())
		return err
	})
	if err != nil {
		return "", err
	}
	began := time.Now()
	spare := l.spareTime(j)
	for {
		pause := min(max(time.Since(began)/8, soonestRecords), latestRecords)
		select {
		case <-j.stopping:
			return store.RecordsWanted, nil
		case <-time.After(pause):
		}
		err = l.r.opt.DB.ViewDraft(context.Background(), func(tx *store.Tx) (err error) {
			state, err = shopOf(tx).RecordState(wish)
			return err
		})
		if err != nil {
			return "", err
		}
		waited := time.Since(began)
		switch {
		case state == store.RecordsRead, state == store.RecordsFailed:
			return state, nil
		case j.claim.Left() <= 0:
			return state, nil
		case state == store.RecordsWanted && waited >= min(patience.Taken, spare):
			return l.giveUpRecords(j, wish, "no server has begun to read them in time: is `comanda serve` running with this source?")
		case waited >= min(patience.Ended, spare):
			return l.giveUpRecords(j, wish, "they were not read within "+waited.Round(100*time.Millisecond).String())
		}
	}
}

// giveUpRecords ends a wish as failed, unless a server has ended it just now.
func (l *lane) giveUpRecords(j *job, wish store.RecordWish, why string) (state store.RecordState, err error) {
	err = l.write(j, func(tx *store.Tx) (err error) {
		if err := shopOf(tx).EndWish(wish, store.ReadLate, why); err != nil {
			return err
		}
		state, err = shopOf(tx).RecordState(wish)
		return err
	})
	return state, err
}
