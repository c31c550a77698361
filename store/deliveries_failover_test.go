package store

import (
	"bytes"
	"testing"
)

// A server has read a message that a failover then loses, and the standby gives its id to the next.
func TestLostDeliverySettlesNoOther(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *Tx) error {
		_, err := tx.KeepDelivery(Delivery{Source: "shop", CameBy: ByWebhook, Headers: JSON("{}"), Body: Text("{}"), Digest: bytes.Repeat([]byte{1}, 32)})
		return err
	})
	for _, digest := range []byte{2, 1} {
		var settled bool
		update(t, db, func(tx *Tx) (err error) {
			settled, err = tx.SettleDelivery(Delivery{ID: 1, State: DeliverySkipped, Digest: bytes.Repeat([]byte{digest}, 32)})
			return err
		})
		if settled != (digest == 1) {
			t.Errorf("settled by the digest %d: %v", digest, settled)
		}
	}
}
