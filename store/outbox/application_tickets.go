package outbox

import (
	"context"
	"time"

	"comanda/store/outbox/form"
	"comanda/store/outbox/guest"
)

// HostOf reads that.
func HostOf(ctx context.Context, db *DB) (guest.Host, error) {
	return guest.HostOf(db.OnServer(), func(text string) ([]any, error) {
		a, err := db.Query(ctx, text)
		if err != nil {
			return nil, err
		}
		return a.Rows[0], nil
	})
}

// CheckTicketKey refuses a key by which an effect would be lost or doubled. ledgerType is the ledger's name for n's effect.
func CheckTicketKey(n NewTicket, ledgerType string) error {
	asked, err := formOf(n)
	if err != nil {
		return err
	}
	return form.CheckKey(asked, ledgerType)
}

// SameTicket reports whether n repeats t, the ticket that has its key: see [form.Same].
func SameTicket(n NewTicket, t Ticket, now time.Time) bool {
	asked, err := formOf(n)
	if err != nil {
		return false
	}
	return form.Same(asked, form.Ticket{AggregateID: t.AggregateID, EffectType: t.EffectType, Payload: t.Payload, NotBefore: t.NotBefore}, now)
}

func formOf(n NewTicket) (form.Ticket, error) {
	notBefore, err := n.NotBeforeMS()
	return form.Ticket{AggregateID: n.AggregateID, EffectType: n.EffectType, Payload: n.Payload, Key: n.Key, NotBefore: notBefore}, err
}
