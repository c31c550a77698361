package inbox

import (
	"context"
	"errors"
	"net/http"

	"comanda/handlers/mapping"
	"comanda/handlers/vendor"
)

// askAndMap makes the look-up before the mapping, where there is one and its answer is not stored, and maps the delivery.
func (b *Inbox) askAndMap(ctx context.Context, r *reading) (result mapping.Result, err error) {
	var l mapping.Lookup
	err = b.inRoom(*r, func() error {
		result, l, err = r.source.Mapping.MapOrLookup(ctx, r.mapped(), r.source.ids())
		return err
	})
	switch {
	case l.Address == "":
		return result, err
	case l.Optional && r.source.API == nil:
		return b.mapOne(ctx, *r)
	case l.Optional:
		return b.askIfPossible(ctx, r, l.Address)
	case r.source.API == nil:
		return mapping.Result{}, errors.New("its mapping asks the shop, and [[source]] has no url and token-file: add them, then retry it")
	}
	if r.asked, err = r.source.API.Ask(ctx, l.Address); err == nil {
		return b.mapOne(ctx, *r)
	}
	if ctx.Err() != nil || worthAnotherTry(err, r.delivery.Tries) {
		err = errNotYet{err}
	}
	return mapping.Result{}, err
}

// askIfPossible makes a look-up that the mapping can do without. The delivery waits during an outage. After any other
// failure, and after an answer that the mapping can't use, it is mapped without one.
func (b *Inbox) askIfPossible(ctx context.Context, r *reading, address string) (result mapping.Result, err error) {
	if r.asked, err = r.source.API.Ask(ctx, address); err == nil {
		if result, err = b.mapOne(ctx, *r); err == nil {
			r.source.askFails.Store(false)
			return result, nil
		}
	}
	r.asked = nil
	if ctx.Err() != nil || (vendor.IsOutage(err) && r.delivery.Tries < mostTries) || errors.As(err, new(errNotYet)) {
		result, _ = b.mapOne(ctx, *r) // only to learn the order's id, so that its refunds can wait for this delivery
		return result, errNotYet{err}
	}
	unusable := err
	if result, err = b.mapOne(ctx, *r); err == nil && !r.source.askFails.Swap(true) {
		b.log.Warn("the shop's answer to a lookup can't be used, so messages are read without it", "source", r.source.Name, "error", unusable)
	}
	return result, err
}

// withoutRefundList is the error of a pull, unless it only says that the list of refunds is unusable. That is warned of once.
func (b *Inbox) withoutRefundList(s *Source, err error) error {
	if err == nil {
		s.refundListFails.Store(false)
	}
	if !errors.Is(err, vendor.ErrRefundList) {
		return err
	}
	if !s.refundListFails.Swap(true) {
		b.log.Warn("refunds whose webhook never came are not found", "source", s.Name, "error", err)
	}
	return nil
}

// worthAnotherTry reports whether a failed look-up may succeed later: the shop is down, or refuses a key that can be
// replaced. An order that it does not find turns up within minutes or never.
func worthAnotherTry(err error, tries int) bool {
	var refused *vendor.Refused
	if !errors.As(err, &refused) || tries >= mostTries {
		return false
	}
	switch refused.Status {
	case http.StatusNotFound:
		return tries < mostTriesToFind
	case http.StatusUnauthorized, http.StatusForbidden:
		return true
	}
	return refused.Later()
}
