package inbox

import (
	"context"
	"errors"
	"time"

	"comanda/handlers/shop/vendor"
)

// ErrNoList says that a source has no list of orders, or no key for it.
var ErrNoList = errors.New("the source reads no list of orders")

// TryList reads the list of the orders that have changed since then, and keeps none of them.
func (s *Source) TryList(ctx context.Context, since time.Time) error {
	if !s.hasList() {
		return ErrNoList
	}
	_, err := s.query(ctx, vendor.Query{Since: since, Glance: true}, func([]byte, map[string]string) error { return nil })
	if errors.Is(err, vendor.ErrRefundList) { // a server goes on without that list
		return nil
	}
	return err
}
