package inbox

import (
	"context"
	"errors"
	"fmt"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/vendor"
	"comanda/store/shop"
)

// largeBody is the number of bytes from which deliveries are mapped one after the other: as jq's values a body can take a
// hundred times its own room.
const largeBody = 64 << 10

// runExpressions calls run, which runs a mapping's expressions on a delivery. A large delivery waits until no other large one
// is being mapped, and one that is known to end the process is refused with errDeadly.
func (b *Inbox) runExpressions(r reading, run func() error) error {
	if len(r.delivery.Body)+len(r.asked) >= largeBody {
		b.large.Lock()
		defer b.large.Unlock()
	}
	leave, err := b.deaths.enter(r.delivery)
	if err != nil {
		return err
	}
	err = run()
	leave() // not deferred: a panic leaves the mark
	return r.orLater(err)
}

// mostTriesToMap is how often an expression may take too long before a person hears of it: the machine may have slept meanwhile.
const mostTriesToMap = 2

// orLater has a delivery tried again whose expression has taken too long.
func (r reading) orLater(err error) error {
	if !errors.Is(err, mapping.ErrLimit) {
		return err
	}
	if r.delivery.Tries >= mostTriesToMap {
		return err
	}
	return errNotYet{err}
}

// split returns the parts of a batch.
func (b *Inbox) split(ctx context.Context, r reading) (parts [][]byte, err error) {
	err = b.runExpressions(r, func() (err error) {
		parts, err = r.source.Mapping.Split(ctx, r.delivery.Body)
		return err
	})
	return parts, err
}

// single reports whether a delivery tells of one thing: alone, or as a batch of one. It sets r.parts of a batch, and r.err
// of a delivery that can't be read.
func (b *Inbox) single(ctx context.Context, r *reading) bool {
	if r.delivery.CameBy == shop.ByPull {
		if size := r.mapped().Headers[vendor.TooLarge]; size != "" {
			r.err = fmt.Errorf("this order of the shop's list has %s, and at most %d MiB are read: find it in the shop by the id in this message, and see to it by hand", size, vendor.MostBytes>>20)
			return false
		}
	}
	sendsBatches := r.source.Each != ""
	isPart := r.delivery.Batch != 0
	if !sendsBatches || isPart {
		return true
	}
	r.parts, r.err = b.split(ctx, *r)
	if r.err != nil {
		return false
	}
	return len(r.parts) == 1
}

// lookup is the request before the mapping, if there is one.
func (b *Inbox) lookup(ctx context.Context, r reading) (l mapping.Lookup, skip *mapping.Result, err error) {
	err = b.runExpressions(r, func() (err error) {
		l, skip, err = r.source.Mapping.Lookup(ctx, r.mapped())
		return err
	})
	return l, skip, err
}

// mapOne makes an order of a delivery, or says what else it is.
func (b *Inbox) mapOne(ctx context.Context, r reading) (result mapping.Result, err error) {
	err = b.runExpressions(r, func() (err error) {
		result, err = r.source.Mapping.Map(ctx, r.mapped(), r.source.ids())
		return err
	})
	return result, err
}

// mapOrLookup is mapOne, unless a look-up has to be made first. Then it returns that, with an address.
func (b *Inbox) mapOrLookup(ctx context.Context, r reading) (result mapping.Result, l mapping.Lookup, err error) {
	err = b.runExpressions(r, func() (err error) {
		result, l, err = r.source.Mapping.MapOrLookup(ctx, r.mapped(), r.source.ids())
		return err
	})
	return result, l, err
}

// MapAgain reads a stored delivery as if it came now, and writes nothing. batch is the body that it was a part of, or
// nil. A source without an API makes no look-up.
func MapAgain(ctx context.Context, s *Source, d shop.Delivery, batch []byte) (mapping.Result, error) {
	r := New(Options{Sources: []*Source{s}}).read(ctx, d, batch)
	return r.result, r.err
}
