package inbox

import (
	"errors"
	"time"

	"comanda/handlers/shop/vendor"
	"comanda/store/shop"
)

// haul is what a read of a source's lists has left out, although it has ended whole.
type haul struct {
	thorough       bool  // every list was asked for
	denied         error // why a list of refunds or disputes was not read
	gapFrom, gapTo int64 // the time that the vendor's history no longer has; 0 without one
}

// haulOf takes the result of a turn's read.
func (s *Source) haulOf(t turn, thorough bool, r vendor.Reading, err error) haul {
	h := haul{thorough: thorough, denied: r.Denied}
	if errors.Is(err, vendor.ErrRefundList) {
		h.denied = err
	}
	// A first read asks from the go-live. That is long ago and no gap if a key was added to a webhook, or our clock is behind.
	justLive := t.began-t.from < s.Pull.History.Milliseconds()
	nothingMissed := t.first && (!t.row.ByList || justLive)
	if r.Oldest.UnixMilli() > t.from && !nothingMissed {
		h.gapFrom, h.gapTo = t.from, r.Oldest.UnixMilli()
	}
	return h
}

// noted is a source's row with the haul in it. slowest is the longest time until the next read.
func (h haul) noted(row shop.Source, slowest time.Duration) shop.Source {
	row.PaceMS = slowest.Milliseconds()
	switch {
	case h.denied != nil:
		row.ListDenied = h.denied.Error()
	case h.thorough:
		row.ListDenied = ""
	}
	if h.gapTo == 0 {
		return row
	}
	if !row.HasGap() { // an earlier gap that is still open keeps its beginning
		row.GapFrom = h.gapFrom
	}
	row.GapTo = h.gapTo
	return row
}

// withoutRefundList is the error of a read, unless it only says that a list of refunds or disputes is unusable. That is
// warned of once, as is the denial of an optional list.
func (b *Inbox) withoutRefundList(s *Source, t turn, got haul, err error) error {
	unusable := errors.Is(err, vendor.ErrRefundList)
	if unusable {
		err = nil // the orders were read
	}
	if err != nil {
		return err
	}
	if unusable || got.thorough { // a quick read may have left that list out
		s.refundListFails.Store(unusable)
	}
	if got.denied != nil && t.row.ListDenied == "" {
		b.log.Warn("refunds or disputes whose webhook never came are not found", "source", s.Name, "error", got.denied)
	}
	return nil
}
