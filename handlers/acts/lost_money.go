package acts

import (
	"slices"
	"strings"

	"comanda/store/outbox"
)

// mostLostNamed is how many lost movements a report names.
const mostLostNamed = 10

// lostMoneyOf is LostMoney for a refund that the act may send, or nil.
func (a Action) lostMoneyOf(tx *outbox.Tx, id int64) ([]Difference, error) {
	if a.Do != outbox.ActRetry && a.Do != outbox.ActResolve {
		return nil, nil
	}
	t, err := tx.LightTicket(id)
	if err != nil {
		return nil, err
	}
	if !outbox.IsRefund(t.EffectType) {
		return nil, nil
	}
	return LostMoney(tx, t.AggregateID)
}

func (r *Report) gatherLostMoney() {
	r.LostMoney = nil
	isGathered := map[int64]bool{}
	for _, t := range slices.Concat(r.Tickets, r.Refused) {
		for _, d := range t.lostMoney {
			if !isGathered[d.ID] {
				r.LostMoney = append(r.LostMoney, d)
			}
			isGathered[d.ID] = true
		}
	}
}

// LostMoneyIn warns of the report's LostMoney, or is "".
func (r Report) LostMoneyIn(l Locale) string {
	if len(r.LostMoney) == 0 {
		return ""
	}
	named := r.LostMoney[:min(len(r.LostMoney), mostLostNamed)]
	var facts []string
	for _, d := range named {
		facts = append(facts, d.In(l))
	}
	if more := len(r.LostMoney) - len(named); more > 0 {
		facts = append(facts, l.say("lost_money.more", "N", l.Number(int64(more))))
	}
	return l.say("lost_money", "Facts", strings.Join(facts, "; "))
}
