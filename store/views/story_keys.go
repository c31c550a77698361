package views

import "comanda/store/outbox"

// ShopKey returns the key of the shop's ticket for a usual key such as "refund:ORD-1". The two differ if another effect had
// taken the usual one.
func (s Story) ShopKey(usual string) string {
	standsForIt := func(key string) bool { return len(key) > len(usual) && outbox.UsualKey(key) == usual }
	for _, t := range s.Tickets {
		if standsForIt(t.Key) && outbox.MovesOrder(t.EffectType) {
			return t.Key
		}
	}
	for _, l := range s.Ledger { // the ticket may be pruned
		if standsForIt(l.EffectKey) && outbox.MovesOrder(l.EffectType) {
			return l.EffectKey
		}
	}
	return usual
}
