package shop

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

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
