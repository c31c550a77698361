package inbox

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"comanda/handlers/shop/vendor"
	"comanda/schema/jq"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Shopify dates an order by its checkout, also if it is paid days later by bank deposit. So an order from before the go-live
// looks as if it had been paid before it. It was not, if it has been seen unpaid since. A skipped delivery that names its
// order records that. The same holds for the end of a long stop.

// unpaidLookBack is how long before the go-live the orders may have changed that are looked at once to find the unpaid ones.
const unpaidLookBack = 14 * 24 * time.Hour

// decidesFrom is the time of payment from which a source's orders are decided without a person, or 0 on trial.
func decidesFrom(row shop.Source) int64 {
	if row.LiveAt == nil {
		return 0
	}
	return max(*row.LiveAt, row.BackAt)
}

// seenUnpaid reports whether a delivery has shown an order as unpaid since a time.
func seenUnpaid(tx *outbox.Tx, orderID string, since int64) (bool, error) {
	all, err := shop.In(tx).OrderDeliveries(orderID)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(all, func(d shop.Delivery) bool { return d.State == shop.DeliverySkipped && d.ReceivedAt >= since }), nil
}

// provesUnpaid reports whether a skipped delivery is the first to show that an older order is still unpaid. It only reads.
func (r reading) provesUnpaid(tx *outbox.Tx) (bool, error) {
	order := r.result.NotPaid
	if order == nil {
		return false, nil
	}
	row, _, err := shop.In(tx).Source(r.source.Name)
	if err != nil {
		return false, err
	}
	from := decidesFrom(row)
	if from == 0 || order.CreatedAt.UnixMilli() >= from {
		return false, nil
	}
	// A list shows an order as it is now, while a webhook may have been under way for days.
	if r.delivery.CameBy == shop.ByWebhook && order.UpdatedAt.UnixMilli() < from {
		return false, nil
	}
	seen, err := seenUnpaid(tx, order.OrderID, from)
	return !seen, err
}

// skippedOrder is the order that a skipped delivery is to name, or "".
func (r reading) skippedOrder(tx *outbox.Tx) (string, error) {
	proves, err := r.provesUnpaid(tx)
	if err != nil {
		return "", err
	}
	if !proves {
		return "", nil
	}
	return r.result.NotPaid.OrderID, nil
}

// isNewProof is provesUnpaid for an item of the list that is not stored yet.
func (b *Inbox) isNewProof(ctx context.Context, r reading) (proves bool, err error) {
	if r.result.NotPaid == nil {
		return false, nil
	}
	err = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		proves, err = r.provesUnpaid(tx)
		return err
	})
	return proves, err
}

// findUnpaid follows the first read of the list after the go-live. That read has only the orders that have changed since,
// and an order that waits for its payment does not change.
func (b *Inbox) findUnpaid(ctx context.Context, s *Source, t turn) error {
	firstSinceGoLive := t.row.LiveAt != nil && t.from <= *t.row.LiveAt
	if !firstSinceGoLive || !jq.Uses(s.Map, "not_paid") {
		return nil
	}
	defer b.Wake()
	since := time.UnixMilli(*t.row.LiveAt).Add(-unpaidLookBack)
	_, err := s.API.Pull(ctx, since, func(item []byte, headers map[string]string) error {
		if !b.isNotPaid(ctx, s, item, headers) {
			return nil
		}
		_, err := b.keepPulled(ctx, s, t, item, headers)
		return err
	})
	if errors.Is(err, vendor.ErrRefundList) { // the read before has told of that
		return nil
	}
	return err
}

// isNotPaid reports whether the mapping calls an item of the list so. One that can't be mapped is no news of an old order.
func (b *Inbox) isNotPaid(ctx context.Context, s *Source, item []byte, headers map[string]string) bool {
	kept, _ := json.Marshal(headers) // texts always marshal
	d := shop.Delivery{Source: s.Name, CameBy: shop.ByPull, Headers: kept, Body: item, Digest: digestOf(kept, item)}
	r := reading{delivery: d, source: s}
	if b.deaths.suspects(d) || !b.single(ctx, &r) {
		return false
	}
	result, err := b.mapOne(ctx, r)
	if err != nil {
		return false
	}
	return result.NotPaid != nil
}
