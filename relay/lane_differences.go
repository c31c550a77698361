package relay

import "comanda/store"

// whyHeld returns the cause for which a restore's difference keeps a ticket from every request, or the zero value.
func whyHeld(tx *store.Tx, j *job, past store.Past) (store.Why, error) {
	if !j.mayDiffer || past.InLedger {
		return store.Why{}, nil
	}
	return store.WhyHeld(tx, j.ticket)
}
