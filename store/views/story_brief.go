package views

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// An aggregate may have any number of tickets, and its rows in the ledger stay for ever. So a story that is shown has only the
// newest of each. A decided order also keeps all its refunds and stock, since its money and articles are told from them.

// mostInStory is how many of the newest tickets, ledger rows and effects a brief story has.
const mostInStory = 500

// movesDecidedOrder selects a ticket, a ledger row or an effect of a refund or of stock, if $1 is a decided order.
const movesDecidedOrder = `(EXISTS (SELECT 1 FROM orders WHERE orders.order_id = $1) AND effect_type || '' IN ('` +
	outbox.TicketIssueRefund + `', '` + outbox.TicketPartRefund + `', '` + outbox.TicketInventorySync + `', '` + outbox.TicketInventoryRelease + `', '` +
	outbox.LedgerRefund + `', '` + outbox.LedgerInventory + `', '` + outbox.LedgerRelease + `'))`

// sqlBriefTickets is SQLOrderTickets for ScanListed, with only the newest $2 and those that move the order. This list has
// no pages, so it also leaves out the payloads after the first 4 MiB.
const sqlBriefTickets = `SELECT id, aggregate_id, effect_type, CASE WHEN omitted THEN '' ELSE coalesce(payload, '') END, ` + outbox.AfterPayload + `,
	CASE WHEN omitted THEN coalesce(octet_length(payload), 0) ELSE 0 END
	FROM (SELECT sized_id, is_long OR sum(CASE WHEN is_long THEN 0 ELSE bytes END) OVER (ORDER BY sized_id) > 4194304 AS omitted
		FROM (SELECT id AS sized_id, octet_length(payload) AS bytes, ` + outbox.IsLongPayload + ` AS is_long FROM outbox WHERE aggregate_id = $1
			AND (+id IN (SELECT id FROM outbox WHERE aggregate_id = $1 ORDER BY +id DESC LIMIT $2) OR ` + movesDecidedOrder + `)) AS sized
	) AS summed CROSS JOIN outbox WHERE id = sized_id ORDER BY id`

// $1 is the aggregate and $2 is mostInStory. The plus and the concatenation keep the planners to the indexes by aggregate.
const (
	briefLedger = ` FROM ledger WHERE ` + shop.EffectOfOrder + `
	AND (effect_key || '' IN (SELECT effect_key FROM ledger WHERE ` + shop.EffectOfOrder + ` ORDER BY seq DESC, effect_key || '' DESC LIMIT $2)
		OR ` + movesDecidedOrder + `)`
	sqlBriefLedger     = `SELECT ` + outbox.LedgerColumns + briefLedger + ` ORDER BY seq, effect_key`
	sqlBriefPrunedKeys = `SELECT effect_key` + briefLedger + ` AND ` + isPrunedKey

	sqlBriefEffects = `SELECT ` + outbox.EffectColumns + ` FROM external_effects_log WHERE ` + shop.EffectOfOrder + `
	AND (+id IN (SELECT id FROM external_effects_log WHERE ` + shop.EffectOfOrder + ` ORDER BY +id DESC LIMIT $2) OR ` + movesDecidedOrder + `) ORDER BY +id`
)

// BriefStory is Story for showing it. It has the newest 500 tickets, ledger rows and effects, and counts the others. It
// shortens long texts, and leaves out payloads of more than 64 KiB and all after the first 4 MiB.
func (tx *Tx) BriefStory(orderID string) (Story, error) { return tx.story(orderID, true) }

// IsCut reports whether older rows are left out, so that no verdict can be drawn from the story.
func (s Story) IsCut() bool { return s.TicketsOmitted+s.LedgerOmitted+s.EffectsOmitted > 0 }

// IsWhole reports whether the story has everything that its audit trail has.
func (s Story) IsWhole() bool {
	lacksText := slices.ContainsFunc(s.Tickets, func(t outbox.Ticket) bool { return t.PayloadOmitted > 0 || t.Shortened })
	return !lacksText && !s.shortened && !s.IsCut()
}

// briefRows is wholeRows for a brief story.
func (tx *Tx) briefRows(s *Story, orderID string) error {
	args := []any{orderID, mostInStory}
	err := tx.Together(
		db.CollectInto(&s.Tickets, tx.sql, sqlBriefTickets, args, outbox.ScanListed),
		db.CollectInto(&s.Ledger, tx.sql, sqlBriefLedger, args, func(scan func(...any) error, l *outbox.LedgerRow) error {
			defer s.shorten(&l.EffectKey, &l.AggregateID, &l.EffectType)
			return outbox.ScanLedger(scan, l)
		}),
		db.CollectInto(&s.Effects, tx.sql, sqlBriefEffects, args, func(scan func(...any) error, e *outbox.EffectRow) error {
			defer s.shorten(&e.EffectKey, &e.AggregateID, &e.EffectType)
			return outbox.ScanEffect(scan, e)
		}),
		db.CollectInto(&s.PrunedKeys, tx.sql, sqlBriefPrunedKeys, args, func(scan func(...any) error, key *string) error {
			defer s.shorten(key)
			return scan(key)
		}))
	if err != nil {
		return err
	}
	slices.Sort(s.PrunedKeys)
	return tx.countOmitted(s, orderID)
}

const sqlStorySize = `SELECT (SELECT count(*) FROM outbox WHERE aggregate_id = $1), (SELECT count(*) FROM ledger WHERE ` + shop.EffectOfOrder + `),
	(SELECT count(*) FROM external_effects_log WHERE ` + shop.EffectOfOrder + `)`

func (tx *Tx) countOmitted(s *Story, orderID string) error {
	if max(len(s.Tickets), len(s.Ledger), len(s.Effects)) < mostInStory {
		return nil
	}
	var tickets, ledger, effects int64
	if _, err := tx.sql.Find(sqlStorySize, []any{orderID}, &tickets, &ledger, &effects); err != nil {
		return err
	}
	s.TicketsOmitted = tickets - int64(len(s.Tickets))
	s.LedgerOmitted = ledger - int64(len(s.Ledger))
	s.EffectsOmitted = effects - int64(len(s.Effects))
	return nil
}

// shortenHistory shortens the texts in which a ticket's attempts, retired keys and acts may repeat its ids.
func (s *Story) shortenHistory() {
	for i := range s.Attempts {
		s.shorten(&s.Attempts[i].Detail, &s.Attempts[i].Target)
	}
	for i := range s.Retired {
		s.shorten(&s.Retired[i].WireKey)
	}
	for i := range s.Acts {
		s.shorten(&s.Acts[i].Detail)
	}
}

func (s *Story) shorten(texts ...*string) {
	for _, text := range texts {
		short := outbox.Shortened(*text)
		s.shortened = s.shortened || short != *text
		*text = short
	}
}
