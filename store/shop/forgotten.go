package shop

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"comanda/store/outbox"
)

// Forgotten stands in the place of a forgotten customer's id, and of free words about the customer's orders.
const Forgotten = outbox.Forgotten

// Customer is the id of a sale's customer, which may be Forgotten, and whether that is a guest's.
func (s Sale) Customer() (id string, guest bool) {
	var told struct {
		ID    string `json:"customer_id"`
		Guest bool
	}
	_ = json.Unmarshal(s.Sale, &told) // the shop may have told only of its end
	return told.ID, told.Guest
}

// ForgottenKey stands for an entry's key, which a person chose and may hold a name.
func ForgottenKey(key string) string { return fmt.Sprintf("forgotten:%x", sha256.Sum256([]byte(key))) }

// IsKeptMember reports whether a member stays in the payload of an own effect's ticket when its customer is forgotten. Other
// programs put into a payload whatever their effect needs, so only the members that comanda knows do.
func IsKeptMember(name string) bool {
	return slices.Contains([]string{"order_id", "customer_id", "refs", "amount", "currency", "sku", "quantity", "moment", "version", "cause", "how", "receipt"}, name)
}

// IsSealedByForget is a condition on a row t of outbox. Pruning seals an aggregate too, but only that of an order.
const IsSealedByForget = `(EXISTS (SELECT 1 FROM pruned_orders AS p WHERE p.order_id = t.aggregate_id AND p.seq > t.seq)
	AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = t.aggregate_id AND customer_id <> '` + Forgotten + `'))`

// IsErasedPayload reports whether forgetting a customer has erased a payload. isSealed is IsSealedByForget, by which one is
// recognised that names no customer: it is empty, or has only kept members.
func IsErasedPayload(payload string, isSealed bool) bool {
	var members map[string]any
	if err := json.Unmarshal([]byte(payload), &members); err != nil {
		return isSealed && payload == ""
	}
	if customer, isNamed := members["customer_id"]; isNamed {
		return customer == Forgotten
	}
	for name := range members {
		if !IsKeptMember(name) {
			return false
		}
	}
	return isSealed
}

const sqlPayloadAndSeal = `SELECT t.payload, ` + IsSealedByForget + ` FROM outbox AS t WHERE t.id = $1`

// isErasedTicket asks only about a ticket that could be resent.
func (tx *Tx) isErasedTicket(t outbox.Ticket) (bool, error) {
	if t.Status != outbox.StatusDone || !outbox.IsOwnEffect(t.EffectType) {
		return false, nil
	}
	var payload string
	var isSealed bool
	_, err := tx.sql.Find(sqlPayloadAndSeal, []any{t.ID}, &payload, &isSealed)
	return IsErasedPayload(payload, isSealed), err
}
