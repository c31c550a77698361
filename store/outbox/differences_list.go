package outbox

import (
	"fmt"

	"comanda/store/db"
)

// DifferenceKinds are the kinds that a person sees, the most urgent first.
var DifferenceKinds = []DifferenceKind{OfMovement, OfDecision, OfRun, OfRerun, OfTicket, OfUnread, OfUnfinished, OfErased, OfLimit, OfSale, OfAct}

// isShown is a condition on a row. A ticket's arrival reads no difference, so that of an unfinished one stays until its claim.
const isShown = `kind <> '` + string(OfSent) + `' AND (kind <> '` + string(OfUnfinished) + `'
	OR NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = subject))`

// listedKinds hold nothing back. Each has the subject under which the operator log names all its differences.
var listedKinds = map[DifferenceKind]string{OfSale: "lost sales", OfLimit: "lost limits", OfUnfinished: "lost tickets", OfUnread: "unread parts",
	OfErased: "erased rows", OfAct: "lost acts"}

// IsOnlyListed reports whether a difference of this kind holds nothing back.
func (k DifferenceKind) IsOnlyListed() bool {
	_, isOnlyListed := listedKinds[k]
	return isOnlyListed
}

// DifferenceCounts has only the kinds with an open difference.
type DifferenceCounts map[DifferenceKind]int64

// Total adds the kinds up.
func (c DifferenceCounts) Total() (total int64) {
	for _, n := range c {
		total += n
	}
	return total
}

const sqlCountDifferences = `SELECT kind, count(*) FROM comanda_differences WHERE ` + isShown + ` GROUP BY kind`

// CountDifferences counts the open differences.
func (tx *Tx) CountDifferences() (DifferenceCounts, error) {
	counts := DifferenceCounts{}
	err := tx.sql.Each(sqlCountDifferences, nil, func(scan func(...any) error) error {
		var kind string
		var n int64
		err := scan(&kind, &n)
		counts[DifferenceKind(kind)] = n
		return err
	})
	return counts, err
}

const sqlDifferencesOfKind = `SELECT ` + DifferenceColumns + ` FROM comanda_differences WHERE id > $1 AND kind = $2 AND ` + isShown + ` ORDER BY id LIMIT $3`

// DifferencesOfKind is Differences for one kind, or with "" for all.
func (tx *Tx) DifferencesOfKind(kind DifferenceKind, after int64, limit int) ([]Difference, error) {
	if kind == "" {
		return tx.Differences(after, limit)
	}
	return db.Collect(tx.sql, sqlDifferencesOfKind, []any{after, string(kind), limit}, ScanDifference)
}

const sqlMovementDifferences = `SELECT ` + DifferenceColumns + ` FROM comanda_differences
	WHERE subject = $1 AND kind = '` + string(OfMovement) + `' ORDER BY item`

// MovementDifferences lists the open differences in the money of an order, or of a customer with the same id.
func (tx *Tx) MovementDifferences(subject string) ([]Difference, error) {
	return db.Collect(tx.sql, sqlMovementDifferences, []any{subject}, ScanDifference)
}

const sqlDifferenceByID = `SELECT ` + DifferenceColumns + ` FROM comanda_differences WHERE id = $1 AND ` + isShown

// DifferenceByID reads a difference, and reports whether it is open.
func (tx *Tx) DifferenceByID(id int64) (Difference, bool, error) {
	return db.First(tx.sql, sqlDifferenceByID, []any{id}, ScanDifference)
}

// DismissDifference closes a difference on a person's word. It releases nothing that waits already.
func (tx *Tx) DismissDifference(id int64, who, detail string) error {
	if _, err := CloseDifference(tx, id); err != nil {
		return err
	}
	return tx.Log(who, "difference dismissed", fmt.Sprint("difference ", id), detail)
}

const sqlDismissDifferences = `DELETE FROM comanda_differences WHERE kind = $1 AND ` + isShown

// DismissDifferences closes all differences of a kind that is only listed, and returns how many there were.
func (tx *Tx) DismissDifferences(kind DifferenceKind, who string) (int64, error) {
	if !kind.IsOnlyListed() {
		return 0, fmt.Errorf("a difference of the kind %q is dismissed only by its number", kind)
	}
	n, err := tx.sql.Exec(sqlDismissDifferences, string(kind))
	if err != nil {
		return 0, err
	}
	if n == 0 {
		return 0, nil
	}
	return n, tx.Log(who, "differences dismissed", listedKinds[kind], fmt.Sprint(n))
}
