package inbox

import (
	"context"
	"errors"
	"net/http"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/vendor"
)

// askAndMap makes the look-up before the mapping, where there is one and its answer is not stored, and maps the delivery.
func (b *Inbox) askAndMap(ctx context.Context, r *reading) (mapping.Result, error) {
	result, lookup, err := b.mapOrLookup(ctx, *r)
	if err != nil {
		return result, err
	}
	switch {
	case lookup.Address == "":
		return result, nil
	case lookup.Optional && r.source.API == nil:
		return b.mapOne(ctx, *r)
	case lookup.Optional:
		return b.askIfPossible(ctx, r, lookup.Address)
	case r.source.API == nil:
		return mapping.Result{}, errors.New("its mapping asks the shop, and [[source]] has no url and token-file: add them, then retry it")
	}
	r.asked, err = r.source.API.Ask(ctx, lookup.Address)
	if err != nil {
		stopping := ctx.Err() != nil
		if stopping || worthAnotherTry(err, r.delivery.Tries) {
			return mapping.Result{}, errNotYet{err}
		}
		return mapping.Result{}, err
	}
	return b.mapOne(ctx, *r)
}

// askIfPossible makes a look-up that the mapping can do without. The delivery waits during an outage. After any other
// failure, and after an answer that the mapping can't use, it is mapped without one.
func (b *Inbox) askIfPossible(ctx context.Context, r *reading, address string) (mapping.Result, error) {
	result, failure := b.mapWithAnswer(ctx, r, address)
	if failure == nil {
		r.source.askFails.Store(false)
		return result, nil
	}
	r.asked = nil
	stopping := ctx.Err() != nil
	outage := vendor.IsOutage(failure) && r.delivery.Tries < mostTries
	mappingTookTooLong := errors.As(failure, new(errNotYet))
	if stopping || outage || mappingTookTooLong {
		result, _ = b.mapOne(ctx, *r) // only to learn the order's id, so that its refunds can wait for this delivery
		return result, errNotYet{failure}
	}
	result, err := b.mapOne(ctx, *r)
	if err != nil {
		return result, err
	}
	warned := r.source.askFails.Swap(true)
	if !warned {
		b.log.Warn("the shop's answer to a lookup can't be used, so messages are read without it", "source", r.source.Name, "error", failure)
	}
	return result, nil
}

// mapWithAnswer makes a look-up, puts its answer into r.asked, and maps the delivery. The error is that of either step.
func (b *Inbox) mapWithAnswer(ctx context.Context, r *reading, address string) (result mapping.Result, err error) {
	r.asked, err = r.source.API.Ask(ctx, address)
	if err != nil {
		return mapping.Result{}, err
	}
	return b.mapOne(ctx, *r)
}

// worthAnotherTry reports whether a failed look-up may succeed later: the shop is down, or refuses a key that can be
// replaced. An order that it does not find turns up within minutes or never.
func worthAnotherTry(err error, tries int) bool {
	var refused *vendor.Refused
	if !errors.As(err, &refused) {
		return false
	}
	if tries >= mostTries {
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
