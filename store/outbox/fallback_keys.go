package outbox

import (
	"cmp"
	"fmt"
	"strings"
)

// The shop derives its keys from an order, and an application's INSERT may have used such a key for another effect. That
// ticket keeps the key, and the shop's ticket gets a fallback key: the usual one with a suffix. The application's key is
// remembered for good, so the shop arrives at the same fallback key each time.

// FallbackSuffix ends a fallback key. Key escapes '%', so it never makes one.
const FallbackSuffix = "%comanda"

// UsualKey returns the key that a fallback key stands for, and any other key as it is.
func UsualKey(key string) string { return strings.ReplaceAll(key, FallbackSuffix, "") }

// usualKey is UsualKey for a row of outbox.
const usualKey = `replace(idempotency_key, '` + FallbackSuffix + `', '')`

// ledgerNames has the types of tickets that the ledger calls otherwise.
var ledgerNames = map[string]string{TicketIssueRefund: LedgerRefund, TicketInventorySync: LedgerInventory, TicketInventoryRelease: LedgerRelease}

// Whether the key $1 belongs to another effect than that of the type $2, which the ledger calls $3. The ledger is asked first,
// since it outlasts the ticket. An effect in code without a target may have any name there, so another name proves nothing.
// A discarded ticket that an earlier release has pruned has left no type, but it was not of a built-in one.
const sqlKeyOfOtherEffect = `SELECT 1 WHERE coalesce(
	(SELECT effect_type <> $3 FROM ledger WHERE effect_key = $1 AND ($2 IN ` + shopNames + ` OR EXISTS (SELECT 1 FROM targets WHERE name = $2))),
	(SELECT effect_type <> $2 FROM outbox WHERE idempotency_key = $1),
	(SELECT $2 IN ` + shopNames + ` OR discarded_type NOT IN ('', $2) FROM pruned_keys WHERE effect_key = $1))`

// ShopKey returns the key that the shop's ticket of a type has or would get: the usual one, unless another effect has that.
func ShopKey(tx *Tx, ticketType, usual string) (string, error) {
	ledgerName := cmp.Or(ledgerNames[ticketType], ticketType)
	for key := usual; ; key += FallbackSuffix {
		taken, err := tx.sql.Find(sqlKeyOfOtherEffect, []any{key, ticketType, ledgerName}, new(int64))
		if err != nil {
			return "", err
		}
		if !taken {
			return key, nil
		}
		if err := tx.sql.NeedLock(); err != nil { // with guessed results, this loop might not end
			return "", err
		}
	}
}

// ShopTicket is TicketByKey for the key that ShopKey returns.
func ShopTicket(tx *Tx, ticketType, usual string) (Ticket, bool, error) {
	key, err := ShopKey(tx, ticketType, usual)
	if err != nil {
		return Ticket{}, false, err
	}
	return TicketByKey(tx, key)
}

// InsertShopTicket is InsertTickets for a ticket whose key the shop has derived. It returns the key that the ticket has.
func InsertShopTicket(tx *Tx, t NewTicket) (key string, added bool, err error) {
	n, err := tx.InsertTickets(t)
	if err != nil {
		return "", false, err
	}
	if n > 0 {
		return t.Key, true, nil
	}
	return tx.insertUnderFallbackKey(t)
}

// InsertShopTickets is InsertShopTicket for several tickets whose keys the caller does not need.
func InsertShopTickets(tx *Tx, tickets []NewTicket) (added int, err error) {
	if err := tx.hooks.BeforeInsert(tickets); err != nil {
		return 0, err
	}
	return InsertFirstTickets(tx, tickets)
}

// InsertFirstTickets is InsertShopTickets without the hook BeforeInsert, for an order that has no tickets yet.
func InsertFirstTickets(tx *Tx, tickets []NewTicket) (added int, err error) {
	added, err = tx.insertAndWake(tickets)
	if err != nil {
		return 0, err
	}
	if added == len(tickets) {
		return added, nil
	}
	for _, t := range tickets {
		_, isNew, err := tx.insertUnderFallbackKey(t)
		if err != nil {
			return 0, err
		}
		if isNew {
			added++
		}
	}
	return added, nil
}

// insertUnderFallbackKey adds a ticket if another effect has its key. It follows the INSERT under that key, because only the
// INSERT waits for an application's open transaction on PostgreSQL.
func (tx *Tx) insertUnderFallbackKey(t NewTicket) (key string, added bool, err error) {
	usual := t.Key
	t.Key, err = ShopKey(tx, t.EffectType, usual)
	if err != nil {
		return "", false, err
	}
	if t.Key == usual {
		return usual, false, nil
	}
	n, err := tx.insertAndWake([]NewTicket{t})
	if err != nil {
		return "", false, err
	}
	added = n > 0
	if added && IsRefund(t.EffectType) {
		err = tx.parkFallbackRefund(t.Key)
	}
	return t.Key, added, err
}

// parkFallbackRefund leaves a refund to a person: a ticket with a key like refund:ORD-1 may have paid that customer.
func (tx *Tx) parkFallbackRefund(key string) error {
	t, _, err := TicketByKey(tx, key)
	if err != nil {
		return err
	}
	usual := UsualKey(key)
	detail := fmt.Sprintf("a ticket of another effect has the key %s; retry this refund with a confirmation, or resolve it as happened if that ticket has paid the customer", usual)
	_, err = ParkUnbegun(tx, t.ID, NewReason(detail, CauseKeyTaken, "key", usual))
	return err
}
