package console

import (
	"slices"

	"comanda/store"
)

// checksOfAShop are the codes of the checks that every database gets, though only a shop has what they examine.
var checksOfAShop = []string{"both_ways", "balances", "event_decided", "decision_whole", "overpaid", "named_twice", "book_amounts", "refund_booked",
	"refused_bodies", "differing_events"}

// checksThatAdviseAShop add a remark on orders or gateways even when they find nothing. Its text is released.
var checksThatAdviseAShop = []string{"name_in_keys", "setting", "replication"}

// withoutShop returns the answers as an outbox without a shop sees them. A check that has found something stays whole.
func (a answers) withoutShop() *answers {
	a.Asked = slices.DeleteFunc(slices.Clone(a.Asked), func(asked store.Asked) bool { return isQuietAmong(checksOfAShop, asked.Check) })
	a.Doctor = slices.DeleteFunc(slices.Clone(a.Doctor), func(c store.Check) bool { return isQuietAmong(checksOfAShop, c) })
	for i, c := range a.Doctor {
		if isQuietAmong(checksThatAdviseAShop, c) {
			a.Doctor[i].Detail = ""
		}
	}
	return &a
}

// isQuietAmong reports whether a check has one of the codes, and has found nothing.
func isQuietAmong(codes []string, c store.Check) bool {
	return c.Level == store.LevelOK && slices.Contains(codes, c.Code)
}
