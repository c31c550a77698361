package shop

import (
	"crypto/sha256"
	"fmt"
)

// SQLite leaves deleted text in the file unless it is told to overwrite it.
// Forgotten stands in the place of a forgotten customer's id, and of free words about the customer's orders.
const Forgotten = "(forgotten)"

// ForgottenKey stands for an entry's key, which a person chose and may hold a name.
func ForgottenKey(key string) string { return fmt.Sprintf("forgotten:%x", sha256.Sum256([]byte(key))) }
