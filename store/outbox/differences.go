package outbox

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"comanda/store/db"
)

// A restore compares the backup with the file that it replaces, and records whatever that file knew better. The two histories
// are not merged. While a difference is open, what it concerns waits for a person, also if it arrives again later.

// DifferenceKind says what differs, and so what a Difference's Subject is.
type DifferenceKind string

// The kinds.
const (
	OfDecision DifferenceKind = "decision" // Subject is an order's id
	OfMovement DifferenceKind = "movement" // likewise, and Item is the movement's natural key
	OfSale     DifferenceKind = "sale"     // likewise; it holds nothing
	OfLimit    DifferenceKind = "limit"    // Subject is a customer's id; it holds nothing
	OfTicket   DifferenceKind = "ticket"   // Subject is an idempotency key
	OfRun      DifferenceKind = "run"      // likewise
	OfRerun    DifferenceKind = "rerun"    // Subject is the key of the run that was rerun

	// OfUnfinished is a ticket or run that had not ended, and that the backup lacks. Subject is its key. It holds nothing, and is
	// over once the key is added again.
	OfUnfinished DifferenceKind = "unfinished"
	// OfUnread is a part of the replaced file that could not be compared. Subject is its name. It holds nothing.
	OfUnread DifferenceKind = "unread"
	// OfAct is a person's line in the operator log. Subject is "", so that it holds nothing, and Item tells the lines apart.
	OfAct DifferenceKind = "act"
	// OfErased is a row that was erased with a customer's data, and that is back because it has not ended in the backup.
	// Subject is "" likewise.
	OfErased DifferenceKind = "erased"

	// OfSent is no difference yet, and is not listed: see differences_hold.go. Subject is an idempotency key, and Item is OfTicket or OfRun.
	OfSent DifferenceKind = "sent"
)

// Difference is one thing that the replaced file knew better.
type Difference struct {
	ID      int64           `json:"id"`
	Kind    DifferenceKind  `json:"kind"`
	Subject string          `json:"subject"`
	Item    string          `json:"item,omitempty"`
	Known   json.RawMessage `json:"known"` // an object, whose members depend on Kind
	FoundAt int64           `json:"found_at"`
}

const sqlAddDifferences = `INSERT INTO comanda_differences (id, subject, kind, item, known, found_at)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, value ->> 2, value ->> 3, value ->> 4, $2` + db.InRows + `
	ON CONFLICT (subject, kind, item) DO UPDATE SET known = excluded.known`

// AddDifferences records differences, and gives them their ids. One that is open already gets the newer knowledge.
func AddDifferences(tx *Tx, all []Difference) error {
	if len(all) == 0 {
		return nil
	}
	first, err := tx.unusedIDs(all)
	if err != nil {
		return err
	}
	rows := make([][]string, len(all))
	for i, d := range all {
		rows[i] = []string{strconv.FormatInt(first+int64(i), 10), d.Subject, string(d.Kind), d.Item, string(d.Known)}
	}
	return tx.sql.ExecRows(sqlAddDifferences, rows, tx.now)
}

// unusedIDs takes a sequence number for each difference, and returns the first. It skips the numbers that the inherited ones
// had in the replaced file, since a person may still type those.
func (tx *Tx) unusedIDs(all []Difference) (int64, error) {
	n := int64(len(all))
	first, err := tx.sql.Seqs(n)
	highest := slices.MaxFunc(all, func(a, b Difference) int { return cmp.Compare(a.ID, b.ID) }).ID
	if err != nil || first > highest {
		return first, err
	}
	_, err = tx.sql.Seqs(highest + 1 - first)
	return highest + 1, err
}

// DifferenceColumns are those that ScanDifference reads.
const DifferenceColumns = `id, subject, kind, item, known, found_at`

// ScanDifference reads a row of DifferenceColumns.
func ScanDifference(scan func(...any) error, d *Difference) error {
	var known string
	err := scan(&d.ID, &d.Subject, (*string)(&d.Kind), &d.Item, &known, &d.FoundAt)
	d.Known = json.RawMessage(known)
	return err
}

const sqlDifferences = `SELECT ` + DifferenceColumns + ` FROM comanda_differences WHERE id > $1 AND ` + isShown + ` ORDER BY id LIMIT $2`

// Differences lists the open differences after an id.
func (tx *Tx) Differences(after int64, limit int) ([]Difference, error) {
	return db.Collect(tx.sql, sqlDifferences, []any{after, limit}, ScanDifference)
}

const sqlCloseDifference = `DELETE FROM comanda_differences WHERE id = $1`

// CloseDifference ends a difference, and reports whether it was open. The caller logs the act that has ended it.
func CloseDifference(tx *Tx, id int64) (bool, error) {
	n, err := tx.sql.Exec(sqlCloseDifference, id)
	return n > 0, err
}
