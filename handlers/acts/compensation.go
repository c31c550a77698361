package acts

import (
	"comanda/handlers/acts/compensation"
	"comanda/store/outbox"
)

// compensationOf reads what the act does to the runs whose steps it discards. It reads nothing for other tickets.
func (a Action) compensationOf(tx *outbox.Tx, tickets []One) (compensation.Summary, error) {
	discards := a.Do == outbox.ActDiscard || (a.Do == outbox.ActSettle && !a.Happened)
	keys := map[int64]string{}
	for _, t := range tickets {
		if discards && outbox.IsStepKey(t.Key) {
			keys[t.ID] = t.Key
		}
	}
	return compensation.OfDiscard(tx, keys)
}
