package shop

import (
	"crypto/sha256"
	"fmt"
)

// SQLite leaves deleted text in the file unless it is told to overwrite it.
const (
	sqlOverwriteFreed = `PRAGMA secure_delete = ON`
	sqlLeaveFreed     = `PRAGMA secure_delete = OFF`
)

// Overwriting runs do and has the rows that it deletes overwritten with zeros, in a file.
func Overwriting(tx *Tx, do func() error) error {
	if tx.db.OnServer() {
		return do()
	}
	nothing := func(func(...any) error) error { return nil }
	if err := tx.sql.Each(sqlOverwriteFreed, nil, nothing); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return tx.sql.Each(sqlLeaveFreed, nil, nothing)
}

// Forgotten stands in the place of a forgotten customer's id, and of free words about the customer's orders.
const Forgotten = "(forgotten)"

// ForgottenKey stands for an entry's key, which a person chose and may hold a name.
func ForgottenKey(key string) string { return fmt.Sprintf("forgotten:%x", sha256.Sum256([]byte(key))) }
