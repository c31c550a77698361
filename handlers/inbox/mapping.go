package inbox

import (
	"context"
	"errors"
	"fmt"

	"comanda/handlers/mapping"
	"comanda/handlers/vendor"
	"comanda/store"
)

// largeBody is the number of bytes from which deliveries are mapped one after the other: as jq's values a body can take a
// hundred times its own room.
const largeBody = 64 << 10

// inRoom runs expressions on a delivery when there is room for it, unless it is known to end the process.
func (b *Inbox) inRoom(r reading, run func() error) error {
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

func (r reading) orLater(err error) error {
	if errors.Is(err, mapping.ErrLimit) && r.delivery.Tries < mostTriesToMap {
		return errNotYet{err}
	}
	return err
}

// split returns the parts of a batch.
func (b *Inbox) split(ctx context.Context, r reading) (parts [][]byte, err error) {
	err = b.inRoom(r, func() error { parts, err = r.source.Mapping.Split(ctx, r.delivery.Body); return err })
	return parts, err
}

// single reports whether a delivery tells of one thing: alone, or as a batch of one.
func (b *Inbox) single(ctx context.Context, r *reading) bool {
	if r.delivery.CameBy == store.ByPull {
		if size := r.mapped().Headers[vendor.TooLarge]; size != "" {
			r.err = fmt.Errorf("this order of the shop's list has %s, and at most %d MiB are read: find it in the shop by the id in this message, and see to it by hand", size, vendor.MostBytes>>20)
			return false
		}
	}
	if r.source.Each == "" || r.delivery.Batch != 0 {
		return true
	}
	r.parts, r.err = b.split(ctx, *r)
	return r.err == nil && len(r.parts) == 1
}

// lookup is the request before the mapping, if there is one.
func (b *Inbox) lookup(ctx context.Context, r reading) (l mapping.Lookup, skip *mapping.Result, err error) {
	err = b.inRoom(r, func() error { l, skip, err = r.source.Mapping.Lookup(ctx, r.mapped()); return err })
	return l, skip, err
}

// mapOne makes an order of a delivery, or says what else it is.
func (b *Inbox) mapOne(ctx context.Context, r reading) (result mapping.Result, err error) {
	err = b.inRoom(r, func() error { result, err = r.source.Mapping.Map(ctx, r.mapped(), r.source.ids()); return err })
	return result, err
}

// MapAgain reads a stored delivery as if it came now, and writes nothing. batch is the body that it was a part of, or
// nil. A source without an API makes no look-up.
func MapAgain(ctx context.Context, s *Source, d store.Delivery, batch []byte) (mapping.Result, error) {
	r := New(Options{Sources: []*Source{s}}).read(ctx, d, batch)
	return r.result, r.err
}
