package outbox

import (
	"strings"

	"comanda/store/internal/engine"
)

// A payload may have any size, so whatever reads many tickets leaves the long ones out. Neither database reads a text for
// octet_length.

// briefColumns are TicketColumns without a long payload, and then its size.
const (
	isLongPayload = `octet_length(payload) > 65536`
	briefColumns  = `id, aggregate_id, effect_type, CASE WHEN ` + isLongPayload + ` THEN '' ELSE coalesce(payload, '') END, ` + afterPayload + `,
	CASE WHEN ` + isLongPayload + ` THEN octet_length(payload) ELSE 0 END`
)

// ScanBrief reads a row of TicketColumns that the size of an omitted payload follows.
func ScanBrief(scan func(...any) error, t *Ticket) error {
	return ScanTicket(func(into ...any) error { return scan(append(into, &t.PayloadOmitted)...) }, t)
}

// readTickets runs a statement that selects TicketColumns.
func (tx *Tx) readTickets(text string, args []any, brief bool) ([]Ticket, error) {
	if !brief {
		return engine.Collect(tx.sql, text, args, ScanTicket)
	}
	return engine.Collect(tx.sql, strings.Replace(text, TicketColumns, briefColumns, 1), args, ScanListed)
}

// MovesDecidedOrder selects a ticket, a ledger row or an effect of a refund or of stock, if $1 is a decided order.
const MovesDecidedOrder = `(EXISTS (SELECT 1 FROM orders WHERE orders.order_id = $1) AND effect_type || '' IN ('` +
	TicketIssueRefund + `', '` + TicketPartRefund + `', '` + TicketInventorySync + `', '` + TicketInventoryRelease + `', '` +
	LedgerRefund + `', '` + LedgerInventory + `', '` + LedgerRelease + `'))`

// SQLOrderTicketsBrief is SQLOrderTickets for ScanListed, with only the newest $2 and those that move the order. This list has
// no pages, so it also leaves out the payloads after the first 4 MiB.
const SQLOrderTicketsBrief = `SELECT id, aggregate_id, effect_type, CASE WHEN omitted THEN '' ELSE coalesce(payload, '') END, ` + afterPayload + `,
	CASE WHEN omitted THEN coalesce(octet_length(payload), 0) ELSE 0 END
	FROM (SELECT sized_id, is_long OR sum(CASE WHEN is_long THEN 0 ELSE bytes END) OVER (ORDER BY sized_id) > 4194304 AS omitted
		FROM (SELECT id AS sized_id, octet_length(payload) AS bytes, ` + isLongPayload + ` AS is_long FROM outbox WHERE aggregate_id = $1
			AND (+id IN (SELECT id FROM outbox WHERE aggregate_id = $1 ORDER BY +id DESC LIMIT $2) OR ` + MovesDecidedOrder + `)) AS sized
	) AS summed CROSS JOIN outbox WHERE id = sized_id ORDER BY id`

// Lists of open tickets, and of the acts that they allow, read up to a thousand at once. They need the payloads of refunds and stock, whose
// money and articles count. Of any other they show no more than an article that a rule has copied into it.
const (
	isNeedless = `octet_length(payload) > 4096 AND effect_type || '' NOT IN ('` + TicketIssueRefund + `', '` + TicketPartRefund + `', '` +
		TicketInventorySync + `', '` + TicketInventoryRelease + `')`
	// LightPayload is the payload of a row of outbox, or '' for one of an own effect that has more than 4 KiB.
	LightPayload = `CASE WHEN ` + isNeedless + ` THEN '' ELSE coalesce(payload, '') END`
	// LightColumns are the columns for ScanBrief with a LightPayload.
	LightColumns = `id, aggregate_id, effect_type, ` + LightPayload + `, ` + afterPayload + `,
	CASE WHEN ` + isNeedless + ` THEN octet_length(payload) ELSE 0 END`

	sqlLightTicket = `SELECT ` + LightColumns + ` FROM outbox WHERE id = $1`
)

// LightTicket is Ticket for a caller that reads many. It leaves out an own effect's payload of more than 4 KiB.
func (tx *Tx) LightTicket(id int64) (Ticket, error) {
	t, found, err := engine.First(tx.sql, sqlLightTicket, []any{id}, ScanBrief)
	if err != nil {
		return t, err
	}
	if !found {
		return t, ErrNotFound
	}
	return t, nil
}
