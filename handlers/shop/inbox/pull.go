package inbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/vendor"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// Two reads overlap, since vendors' lists lag behind and their clocks are not ours. Most reads of a list that is relied on
// are quick ones, with a short overlap.
const (
	pullOverlap   = time.Hour
	quickOverlap  = 3 * time.Minute
	thoroughEvery = 15 * time.Minute
	wantedAfter   = time.Second // from a commit to the check whether a refund wants the list
)

// keepPulling asks a shop for its list of orders again and again.
func (b *Inbox) keepPulling(ctx context.Context, s *Source) {
	if !s.hasList() {
		return
	}
	defer b.releaseList(ctx, s)
	var due time.Time
	var logged string // the last failure, which the log need not hear again
	pullIfDue := func(ctx context.Context, why wake.Cause) wake.Next {
		early := time.Until(due) > 0 && !why.Has(wake.Clock)
		if early && !b.listWanted(ctx, s) {
			return wake.In(time.Until(due))
		}
		wait, err := b.pull(ctx, s)
		due = time.Now().Add(wait)
		if ctx.Err() != nil { // being stopped is no failure
			return wake.In(wait)
		}
		if err == nil {
			logged = ""
			return wake.In(wait)
		}
		if err.Error() != logged {
			logged = err.Error()
			b.log.Warn("the shop's list of orders could not be read whole", "source", s.Name, "error", err, "again_in", wait)
		}
		return wake.In(wait)
	}
	b.director.DB.Jobs().Run(ctx, wake.Job{Own: wantedAfter, Others: wantedAfter, Do: pullIfDue})
}

func (s *Source) hasList() bool { return s.API != nil && s.Pulls() }

// listWanted reports whether a refund wants the list read, or a server has released it. Either may be another process.
func (b *Inbox) listWanted(ctx context.Context, s *Source) (wanted bool) {
	_ = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) { // the lanes warn of a file that can't be read
		wanted, err = shop.In(tx).ListIsDue(s.Name)
		return err
	})
	return wanted
}

// pull reads the list once, if it is due and no other server does so. It returns how long to wait.
func (b *Inbox) pull(ctx context.Context, s *Source) (wait time.Duration, err error) {
	t, err := b.takeTurn(ctx, s)
	if err != nil {
		return firstPullPause, err
	}
	if t.wait > 0 {
		return t.wait, nil
	}
	found := 0
	got, failure := s.readList(ctx, t, func(item []byte, headers map[string]string) error {
		is, err := b.keepPulled(ctx, s, t, item, headers)
		if is != nothingNew {
			found++
		}
		if is == anOrder || is == perhapsAnOrder {
			s.reader.lastOrder = time.Now()
		}
		return err
	})
	failure = b.withoutRefundList(s, t, got, failure)
	if failure == nil {
		failure = b.findUnpaid(ctx, s, t)
	}
	if found > 0 {
		b.Wake()
		b.log.Info("orders found in the shop's list", "source", s.Name, "new_or_changed", found)
	}
	s.listFailure.Store(&failure)
	wait, err = b.endTurn(ctx, s, t, got, failure)
	if err != nil {
		b.findTroubles(ctx)
		return wait, err
	}
	failedBefore := t.row.PullError != ""
	clocksChanged := s.compareClocks(t)
	if failedBefore || clocksChanged || got.gapTo != 0 { // a trouble is over, or has begun
		b.findTroubles(ctx)
	}
	return wait, nil
}

// ListFailure returns why this process's last read of a source's list failed, or nil. The file keeps only the error's
// English sentence, which tells a page nothing that it could decide by.
func (b *Inbox) ListFailure(source string) error {
	s := b.sources[source]
	if s == nil {
		return nil
	}
	failure := s.listFailure.Load()
	if failure == nil {
		return nil
	}
	return *failure
}

// readingAPI is an API that can make a read cheaper if a thorough one follows soon, and tells what it has left out.
type readingAPI interface {
	Read(ctx context.Context, q vendor.Query, take func(item []byte, headers map[string]string) error) (vendor.Reading, error)
}

func (s *Source) query(ctx context.Context, q vendor.Query, take func([]byte, map[string]string) error) (vendor.Reading, error) {
	if api, can := s.API.(readingAPI); can {
		return api.Read(ctx, q, take)
	}
	pages, err := s.API.Pull(ctx, q.Since, take)
	return vendor.Reading{Pages: pages}, err
}

// readList asks the vendor, unless its Retry-After still holds. A read that a refund waits for is never a quick one.
func (s *Source) readList(ctx context.Context, t turn, take func([]byte, map[string]string) error) (haul, error) {
	r := &s.reader
	if t.start.Before(r.refusedUntil) {
		return haul{}, r.refusal
	}
	noRefundWaits := t.list == shop.ListRead
	thoroughIsDue := t.start.Sub(r.thorough) >= thoroughEvery
	quick := t.row.ReliesOnList() && noRefundWaits && !thoroughIsDue
	overlap := pullOverlap
	if t.first { // there is no earlier read to overlap
		overlap = 0
	} else if quick {
		overlap = quickOverlap
	}
	readFrom := func(from int64) (vendor.Reading, error) {
		return s.query(ctx, vendor.Query{Since: time.UnixMilli(from).Add(-overlap), Glance: quick}, take)
	}
	from := t.asksFrom(s, !quick)
	reading, err := readFrom(from)
	r.responded = r.responded || ordersWereRead(err)
	// After a start, only the first response shows how far the header is ahead.
	askedTooLate := t.asksFrom(s, !quick) < from-clocksAgree
	if askedTooLate && ordersWereRead(err) {
		reading, err = readFrom(t.asksFrom(s, !quick))
	}
	if refused, is := errors.AsType[*vendor.Refused](err); is && vendor.IsOutage(err) {
		r.refusal = err
		r.refusedUntil = time.Now().Add(min(refused.RetryAfter, mostRetryAfter))
	}
	if ordersWereRead(err) && !quick {
		r.thorough = t.start
	}
	return s.haulOf(t, !quick, reading, err), err
}

func ordersWereRead(err error) bool { return err == nil || errors.Is(err, vendor.ErrRefundList) }

// finding is what an item of a list is to comanda.
type finding int

const (
	nothingNew     finding = iota
	otherNews              // such as a refund, or an item that can't be read
	anOrder                // new or changed
	aCancellation          // with its time at the shop
	perhapsAnOrder         // it can't be read without its look-up
)

// keepPulled stores one order of the list as a delivery, unless it says nothing new.
func (b *Inbox) keepPulled(ctx context.Context, s *Source, t turn, item []byte, headers map[string]string) (finding, error) {
	kept, err := json.Marshal(headers)
	if err != nil {
		return nothingNew, fmt.Errorf("keep the headers of a pulled order: %w", err)
	}
	d := shop.Delivery{Source: s.Name, CameBy: shop.ByPull, Headers: kept, Body: item, Digest: digestOf(kept, item)}
	digest, err := b.digestToKeep(ctx, d)
	if err != nil {
		return nothingNew, err
	}
	if digest == nil {
		return nothingNew, nil
	}
	cameBefore := !bytes.Equal(digest, d.Digest)
	d.Digest = digest
	is, err := b.examine(ctx, s, d)
	if err != nil {
		return nothingNew, err
	}
	isVersion := is == anOrder || is == aCancellation
	if is == nothingNew || (cameBefore && !isVersion) {
		return nothingNew, nil
	}
	var fresh bool
	err = b.director.DB.Accept(ctx, func(tx *outbox.Tx) (err error) {
		if err := s.noteLongStop(tx, t); err != nil {
			return err
		}
		fresh, err = shop.In(tx).KeepDelivery(d)
		return err
	})
	if !fresh {
		return nothingNew, err
	}
	return is, err
}

// noteLongStop records the end of a long stop, if the last whole read of the list is older than the source's catch-up.
// The shop has worked by hand meanwhile, so the orders that were paid until then wait for a person (CauseAfterStop).
func (s *Source) noteLongStop(tx *outbox.Tx, t turn) error {
	began, byShop := t.beganAt(s)
	if t.first && began > t.began { // the go-live is by our clock, so a header that is ahead shows no stop
		began = t.began
		byShop = false
	}
	if began-t.from <= s.CatchUp.Or(defaultCatchUp).Milliseconds() {
		return nil
	}
	row, _, err := shop.In(tx).OpenSource(s.Name)
	if err != nil {
		return err
	}
	noted := row.BackAt >= began-clocksAgree
	if noted {
		return nil
	}
	row.BackAt, row.ByShop = began, byShop
	return shop.In(tx).PutSource(row)
}

// digestToKeep is the digest under which an item of the list would be stored, or nil if it is stored already. A webhook that
// has come since may be an older version of the same second. So each such webhook gives the item another digest.
func (b *Inbox) digestToKeep(ctx context.Context, d shop.Delivery) (digest []byte, err error) {
	err = b.director.DB.View(ctx, func(tx *outbox.Tx) error {
		webhook, stored, err := shop.In(tx).WebhookAfter(d.Source, d.Digest)
		if err != nil {
			return err
		}
		digest = d.Digest
		if webhook != 0 {
			digest = digestOf(d.Digest, strconv.AppendInt(nil, webhook, 10))
			stored, err = shop.In(tx).HasDelivery(d.Source, digest)
		}
		if stored {
			digest = nil
		}
		return err
	})
	return digest, err
}

// examine finds nothing new in an item of the list that is unpaid, or would change neither its sale nor the book. It only reads.
func (b *Inbox) examine(ctx context.Context, s *Source, d shop.Delivery) (finding, error) {
	if b.deaths.suspects(d) { // its lane finds out
		return otherNews, nil
	}
	r := reading{delivery: d, source: s}
	if !b.single(ctx, &r) {
		return otherNews, nil
	}
	lookup, skipped, err := b.lookup(ctx, r)
	if skipped != nil {
		return nothingNew, nil
	}
	if err != nil {
		return otherNews, nil //nolint:nilerr // the same error sets the delivery aside, where a person sees it
	}
	if lookup.Address != "" && !lookup.Optional {
		return perhapsAnOrder, nil
	}
	r.result, err = b.mapOne(ctx, r)
	if err != nil {
		return otherNews, nil //nolint:nilerr // as above
	}
	known, err := b.changesNothing(ctx, r)
	if err != nil {
		return nothingNew, err
	}
	switch {
	case known:
		return nothingNew, nil
	case r.isOrder():
		return anOrder, nil
	case r.result.Kind == mapping.Gone && r.result.Report.Ends == book.Cancelled && r.result.Report.At != 0:
		return aCancellation, nil
	}
	return otherNews, nil
}

// changesNothing reports whether a mapped item is skipped, or is an order that the file has just so. It only reads.
func (b *Inbox) changesNothing(ctx context.Context, r reading) (known bool, err error) {
	if r.result.Kind == mapping.Skip && !r.isOnlyVersion() {
		proves, err := b.isNewProof(ctx, r)
		return !proves, err
	}
	if !r.isOrder() { // its digest tells whether it has come before
		return false, nil
	}
	err = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		known, err = b.newSale(r).isKnown(tx)
		return err
	})
	return known, err
}
