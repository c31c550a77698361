//go:build comanda_mutants

package engine

import (
	"os"
	"slices"
	"strings"
)

// In this build COMANDA_WITHOUT names the guards to leave out, separated by commas.
var (
	WithDedupe      = has("dedupe")
	WithUniqueKey   = has("unique-key")
	WithFence       = has("fence")
	WithLedgerCheck = has("ledger-check")
	WithGate        = has("gate")
	withFullSync    = has("full-sync")
	withOneDecision = has("one-decision")
)

func has(guard string) bool {
	return !slices.Contains(strings.Split(os.Getenv("COMANDA_WITHOUT"), ","), guard)
}

func mutateSchema(text string) string {
	if !WithUniqueKey {
		text = strings.Replace(text, "CONSTRAINT outbox_key_once UNIQUE ", "", 1)
	}
	return text
}

// SplitDecision commits the writes so far and begins a new transaction, as two workflow nodes would.
func (tx *Tx) SplitDecision() error {
	if withOneDecision {
		return nil
	}
	if tx.conn.session != nil {
		_, _ = tx.Exec(`COMMIT AND CHAIN`) // its error ends the next statement too
		_, err := tx.Exec(`SELECT 1 FROM writer FOR UPDATE`)
		return err
	}
	if err := tx.writeSeq(); err != nil {
		return err
	}
	if _, err := tx.Exec(sqlCommit); err != nil {
		return err
	}
	_, err := tx.Exec(sqlBeginWrite)
	return err
}
