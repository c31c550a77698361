package store

import (
	"bytes"
	"testing"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// A server has read a message that a failover then loses, and the standby gives its id to the next.
func TestLostDeliverySettlesNoOther(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: shop.JSON("{}"), Body: shop.Text("{}"), Digest: bytes.Repeat([]byte{1}, 32)})
		return err
	})
	for _, digest := range []byte{2, 1} {
		var settled bool
		update(t, db, func(tx *outbox.Tx) (err error) {
			d := shop.Delivery{ID: 1, State: shop.DeliverySkipped, Digest: bytes.Repeat([]byte{digest}, 32), DueAt: 1}
			if err := shop.In(tx).KeepWaiting(d); err != nil {
				return err
			}
			if kept, err := shop.In(tx).Delivery(1); err != nil || (kept.Tries == 1) != (digest == 1) {
				t.Errorf("postponed by the digest %d: %+v, %v", digest, kept, err)
			}
			settled, err = shop.In(tx).SettleDelivery(d)
			return err
		})
		if settled != (digest == 1) {
			t.Errorf("settled by the digest %d: %v", digest, settled)
		}
	}
}
