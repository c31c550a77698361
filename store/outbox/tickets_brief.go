package outbox

import (
	"strings"

	"comanda/store/db"
)

// A payload may have any size, so whatever reads many tickets leaves the long ones out. Neither database reads a text for
// octet_length.

// briefColumns are TicketColumns without a long payload, and then its size.
const (
	// IsLongPayload selects a payload that lists leave out.
	IsLongPayload = `octet_length(payload) > 65536`
	briefColumns  = `id, aggregate_id, effect_type, CASE WHEN ` + IsLongPayload + ` THEN '' ELSE coalesce(payload, '') END, ` + AfterPayload + `,
	CASE WHEN ` + IsLongPayload + ` THEN octet_length(payload) ELSE 0 END`
)

// ScanBrief reads a row of TicketColumns that the size of an omitted payload follows.
func ScanBrief(scan func(...any) error, t *Ticket) error {
	return ScanTicket(func(into ...any) error { return scan(append(into, &t.PayloadOmitted)...) }, t)
}

// readTickets runs a statement that selects TicketColumns.
func (tx *Tx) readTickets(text string, args []any, brief bool) ([]Ticket, error) {
	if !brief {
		return db.Collect(tx.sql, text, args, ScanTicket)
	}
	return db.Collect(tx.sql, strings.Replace(text, TicketColumns, briefColumns, 1), args, ScanListed)
}

// Lists of open tickets, and of the acts that they allow, read up to a thousand at once. They need the payloads of refunds and stock, whose
// money and articles count. Of any other they show no more than an article that a rule has copied into it.
const (
	isNeedless = `octet_length(payload) > 4096 AND effect_type || '' NOT IN ('` + TicketIssueRefund + `', '` + TicketPartRefund + `', '` +
		TicketInventorySync + `', '` + TicketInventoryRelease + `')`
	// LightPayload is the payload of a row of outbox, or '' for one of an own effect that has more than 4 KiB.
	LightPayload = `CASE WHEN ` + isNeedless + ` THEN '' ELSE coalesce(payload, '') END`
	// LightColumns are the columns for ScanBrief with a LightPayload.
	LightColumns = `id, aggregate_id, effect_type, ` + LightPayload + `, ` + AfterPayload + `,
	CASE WHEN ` + isNeedless + ` THEN octet_length(payload) ELSE 0 END`

	sqlLightTicket = `SELECT ` + LightColumns + ` FROM outbox WHERE id = $1`
)

// LightTicket is Ticket for a caller that reads many. It leaves out an own effect's payload of more than 4 KiB.
func (tx *Tx) LightTicket(id int64) (Ticket, error) {
	t, found, err := db.First(tx.sql, sqlLightTicket, []any{id}, ScanBrief)
	if err != nil {
		return t, err
	}
	if !found {
		return t, ErrNotFound
	}
	return t, nil
}
