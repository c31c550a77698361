package relay

import "comanda/store/outbox"

// whyHeld returns the cause for which a restore's difference keeps a ticket from every request, or the zero value.
func whyHeld(tx *outbox.Tx, j *job, past outbox.Past) (outbox.Reason, error) {
	if !j.mayDiffer || past.InLedger {
		return outbox.Reason{}, nil
	}
	return outbox.WhyHeld(tx, j.ticket)
}
