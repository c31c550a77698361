package effects

import (
	"testing"

	"comanda/store"
)

func TestFallbackKeyOnTheWire(t *testing.T) {
	usual := store.Outgoing{Work: store.Work{EffectKey: "refund:ORD-1"}, LedgerType: store.LedgerRefund, Shop: "centro"}
	fallback := usual
	fallback.EffectKey += "%comanda"
	successor := usual
	successor.Retired = 1
	for _, wireKey := range []func(store.Outgoing) string{plainKey, uuidKey} {
		if wireKey(fallback) != wireKey(successor) {
			t.Errorf("the key is %s, want %s", wireKey(fallback), wireKey(successor))
		}
	}
}
