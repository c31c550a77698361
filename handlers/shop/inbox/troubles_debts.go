package inbox

import (
	"time"

	"comanda/schema/health"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// reachNotice is how long before an unpaid order leaves its vendor's list the owner is told, and for how long afterwards.
const reachNotice = 10 * 24 * time.Hour

// debtTroubles finds the unpaid orders whose payment the vendor's list will not show, since they are too old for it.
func (b *Inbox) debtTroubles(tx *outbox.Tx) (all health.List, err error) {
	for _, s := range b.order {
		if !s.hasList() || s.Pull.Reach.Duration == 0 {
			continue
		}
		leavesNow := tx.Now() - s.Pull.Reach.Milliseconds()
		owed, err := shop.In(tx).CountOwed(s.Name, leavesNow-reachNotice.Milliseconds(), leavesNow+reachNotice.Milliseconds())
		if err != nil {
			return nil, err
		}
		if owed == 0 {
			continue
		}
		days := int64(s.Pull.Reach.Duration / (24 * time.Hour))
		all = append(all, health.New(health.DebtsLeaveList, s.Name, "N", owed, "Days", days))
	}
	return all, nil
}
