package effects

import (
	"testing"

	"comanda/store"
)

func TestFallbackKeyOnTheWire(t *testing.T) {
	for ledgerType, wantSame := range map[string]bool{store.LedgerRefund: true, "note": false} {
		usual := store.Outgoing{Work: store.Work{EffectKey: ledgerType + ":ORD-1"}, LedgerType: ledgerType, Shop: "centro"}
		fallback := usual
		fallback.EffectKey += "%comanda"
		for _, wireKey := range []func(store.Outgoing) string{plainKey, uuidKey} {
			same := wireKey(usual) == wireKey(fallback)
			if same != wantSame {
				t.Errorf("the keys of %s are %s and %s", ledgerType, wireKey(usual), wireKey(fallback))
			}
		}
	}
}
