package outbox

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// The effect types of tickets, and the ledger's names for them.
const (
	TicketIssueRefund   = form.TicketIssueRefund
	TicketInventorySync = form.TicketInventorySync
	LedgerRefund        = form.LedgerRefund
	LedgerInventory     = form.LedgerInventory

	// The effect with which a compensation takes back a line that went out.
	TicketInventoryRelease = form.TicketInventoryRelease
	LedgerRelease          = form.LedgerRelease

	// A refund of a part of a delivered order. An order may have several.
	TicketPartRefund = form.TicketPartRefund
	LedgerPartRefund = form.LedgerPartRefund

	// The record at a web shop of money that went back by hand. It is the type of its tickets, and their name in the ledger.
	Record = form.Record
)

// IsOwnEffect reports whether a target's name or a ticket's type is that of an effect that an application has added.
func IsOwnEffect(effect string) bool { return form.IsOwnEffect(effect) }

// MovesOrder reports whether a ticket's type or a name in the ledger is that of a refund or of stock. Only then is the
// aggregate sure to be an order.
func MovesOrder(effect string) bool { return effect != Centre && form.IsBuiltIn(effect) }

// CheckEffectName refuses the name of an own effect that begins with a built-in one and a dot, as a gateway's name does.
func CheckEffectName(name string) error { return form.CheckEffectName(name) }

// IsRefund reports whether tickets of a type give money back.
func IsRefund(ticketType string) bool {
	return ticketType == TicketIssueRefund || ticketType == TicketPartRefund
}

// IsRefundType is IsRefund for a row of outbox. The concatenation keeps the planner from the indexes by type.
const IsRefundType = `effect_type || '' IN ` + RefundTypeList

// RefundTypeList has the types of IsRefund, for SQL's IN.
const RefundTypeList = `('` + TicketIssueRefund + `', '` + TicketPartRefund + `')`

// TargetOf is the target of a built-in or configured effect, by its name in the ledger.
func TargetOf(ledgerType string) string {
	if ledgerType == LedgerPartRefund || ledgerType == Record {
		return LedgerRefund
	}
	return ledgerType
}

// Key builds an idempotency key: the prefix and its parts joined by colons, "inventory:ORD-1:SKU-9".
// '%' and ':' inside a part are percent-encoded, so that two lists of parts never share a key
// (TestKeyIsInjective).
func Key(prefix string, parts ...string) string { return form.Key(prefix, parts...) }

// Centre is the name of the target to which a box reports, and the type of those tickets.
const Centre = form.Centre

// SQLShop is the query of Tx.Shop.
const SQLShop = `SELECT name FROM shop WHERE id = 1`

// Shop is the shop's own part of its keys on the wire, by which two files on one gateway account differ. A new file has
// a random one. It is "" in a file from before shops had names.
func (tx *Tx) Shop() (name string, err error) {
	_, err = tx.sql.Find(SQLShop, nil, &name)
	return name, err
}

var effectName = regexp.MustCompile(`^[a-z][a-z0-9_-]*(\.[a-z0-9_-]+)*$`)

// longestEffectName is in bytes.
const longestEffectName = 64

// graphNames are the graph's names of the built-in nodes.
var graphNames = strings.Fields(`part-refund issue-refund inventory-sync inventory-release order-triage check-credit outbox outbox-relay`)

const unfitName = "an effect can't be called %.50q: take a name in lower case, of at most 64 letters, digits, dots, - and _, that no built-in one has"

// CheckNewEffectName refuses a name that neither a table [effect.NAME] nor a Go function may have.
func CheckNewEffectName(name string) error {
	if err := CheckEffectName(name); err != nil {
		return err
	}
	isWellFormed := effectName.MatchString(name) && len(name) <= longestEffectName
	isReserved := !IsOwnEffect(name) || form.GoesToRun(name) || slices.Contains(graphNames, name)
	if !isWellFormed || isReserved {
		return fmt.Errorf(unfitName, name)
	}
	return nil
}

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

// Pruning deletes an application's finished tickets and keeps their keys in pruned_keys. The schema ignores an INSERT under
// such a key, so the API, a Go program and plain SQL share one guard.

const sqlPrunedKey = `SELECT p.ticket_id, p.withdrawn <> 0, coalesce(l.order_id, ''), coalesce(l.effect_type, ''), l.created_at
	FROM pruned_keys AS p LEFT JOIN ledger AS l ON l.effect_key = p.effect_key WHERE p.effect_key = $1`

// PrunedByKey returns what is known of a ticket that pruning has reached: its id, key and status. One that was done also
// has its aggregate, its end, and the ledger's name of its effect as the type. Its row may still be there.
func PrunedByKey(tx *Tx, key string) (Ticket, bool, error) {
	return db.First(tx.sql, sqlPrunedKey, []any{key}, func(scan func(...any) error, t *Ticket) error {
		var withdrawn bool
		err := scan(&t.ID, &withdrawn, &t.AggregateID, &t.EffectType, &t.ProcessedAt)
		t.Key, t.Status = key, StatusDiscarded
		switch {
		case t.ProcessedAt != nil:
			t.Status = StatusDone
		case withdrawn:
			t.Cause = Cause{Code: CauseWithdrawn}
		}
		return err
	})
}

// PrunedKey is what remains of a ticket that was pruned. Of one that was discarded, that is only its key and status.
type PrunedKey struct {
	Key         string `json:"idempotency_key"`
	Status      string `json:"status"` // done or discarded
	AggregateID string `json:"aggregate_id,omitempty"`
	EffectType  string `json:"effect_type,omitempty"` // as the ledger calls it
	ProcessedAt int64  `json:"processed_at,omitempty"`
}

// PrunedTicket returns what remains under a key whose ticket is gone. It is nil for "", and for a key that has a ticket
// or never had one.
func (tx *Tx) PrunedTicket(key string) (*PrunedKey, error) {
	if key == "" {
		return nil, nil
	}
	var kept []Ticket
	var row LedgerRow
	var done, pruned bool
	err := tx.Together(
		func() (err error) { kept, err = tx.Tickets(TicketFilter{Key: key, Brief: true}); return err },
		func() (err error) { row, done, err = tx.LedgerOfKey(key); return err },
		func() (err error) { _, pruned, err = PrunedByKey(tx, key); return err })
	if err != nil {
		return nil, err
	}
	switch {
	case len(kept) > 0:
		return nil, nil
	case done: // a refund or a change of stock is in the ledger alone
		return &PrunedKey{Key: key, Status: StatusDone, AggregateID: row.AggregateID, EffectType: row.EffectType, ProcessedAt: row.CreatedAt}, nil
	case pruned:
		return &PrunedKey{Key: key, Status: StatusDiscarded}, nil
	}
	return nil, nil
}

// KeyTakenBy is TicketByKey, or else PrunedByKey, in one round trip.
func KeyTakenBy(tx *Tx, key string) (t Ticket, taken bool, err error) {
	var remains Ticket
	var pruned bool
	err = tx.Together(
		func() (err error) { t, taken, err = TicketByKey(tx, key); return err },
		func() (err error) { remains, pruned, err = PrunedByKey(tx, key); return err })
	if taken {
		return t, true, err
	}
	return remains, pruned, err
}

// IsWithdrawn is Ticket.Withdrawn for a row of outbox.
const IsWithdrawn = `status = 'discarded' AND cause_args = '' AND cause IN ('` + string(CauseWithdrawn) + `', '` + string(CauseUndone) + `')`

// IsAddition selects the line of the operator log that says who has added a ticket. It may be deleted after that ticket.
const IsAddition = `act = '` + string(logOnTicket) + `'`
