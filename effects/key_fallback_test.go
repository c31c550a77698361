package effects

import (
	"testing"

	"comanda/store/outbox"
)

func TestFallbackKeyOnTheWire(t *testing.T) {
	usual := outbox.Outgoing{Work: outbox.Work{EffectKey: "refund:ORD-1"}, LedgerType: outbox.LedgerRefund, Shop: "centro"}
	fallback := usual
	fallback.EffectKey += "%comanda"
	successor := usual
	successor.Retired = 1
	for _, wireKey := range []func(outbox.Outgoing) string{plainKey, uuidKey} {
		if wireKey(fallback) != wireKey(successor) {
			t.Errorf("the key is %s, want %s", wireKey(fallback), wireKey(successor))
		}
	}
}
