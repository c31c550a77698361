package journal

import (
	"cmp"
	"math"
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
)

// By till_journal_corrections. ";" follows ":", so the bounds enclose the corrections of all entries, which are few.
const sqlCorrectionsAfter = selectEntries + ` /*SQLite*/ INDEXED BY till_journal_corrections /*PostgreSQL*/
	WHERE kind = 'correction' AND corrects > '` + string(till.OfEntry) + `:' AND corrects < '` + string(till.OfEntry) + `;' AND +seq > $1 ORDER BY corrects, seq`

// correctionsFor lists the corrections that may restate some entries, oldest first. Sales and returns cost no statement.
func (tx *Tx) correctionsFor(entries []till.Entry) ([]till.Entry, error) {
	oldest := int64(math.MaxInt64)
	for _, e := range entries {
		if e.Kind.IsTyped() {
			oldest = min(oldest, e.Seq)
		}
	}
	if oldest == math.MaxInt64 {
		return nil, nil
	}
	corrections, err := db.Collect(tx.sql, sqlCorrectionsAfter, []any{oldest}, scanEntry)
	slices.SortFunc(corrections, func(a, b till.Entry) int { return cmp.Compare(a.Seq, b.Seq) })
	return corrections, err
}

// restated lists the entries of a query, each with its customer's name, and its corrected figures beside the booked ones.
func (tx *Tx) restated(query string, args ...any) ([]till.Entry, error) {
	entries, err := db.Collect(tx.sql, query, args, scanEntry)
	if err != nil {
		return nil, err
	}
	entries, err = db.Map(tx.sql, entries, func(e till.Entry) (till.Entry, error) {
		err := tx.nameCustomer(&e)
		return e, err
	})
	if err != nil {
		return nil, err
	}
	corrections, err := tx.correctionsFor(entries)
	if err != nil {
		return nil, err
	}
	for _, correction := range corrections {
		restate(entries, correction)
	}
	return entries, nil
}

func (tx *Tx) firstRestated(query string, args ...any) (till.Entry, bool, error) {
	entries, err := tx.restated(query, args...)
	if len(entries) == 0 {
		return till.Entry{}, false, err
	}
	return entries[0], true, nil
}

// Restatement is an entry before and after one correction.
type Restatement struct{ Before, After till.Entry }

// restate applies a correction to those of some entries that it names.
func restate(entries []till.Entry, correction till.Entry) (changed []Restatement) {
	for i := range entries {
		if slices.Contains(correction.Corrects.Restates, entries[i].Seq) {
			before := entries[i]
			entries[i] = before.After(correction)
			changed = append(changed, Restatement{Before: before, After: entries[i]})
		}
	}
	return changed
}

// Restatements lists what the corrections among some entries have changed, in the order in which they were booked.
func Restatements(tx *Tx, booked []till.Entry) (all []Restatement, err error) {
	isAmongThem := map[int64]bool{}
	var named []int64
	for _, e := range booked {
		if e.Corrects != nil {
			isAmongThem[e.Seq] = true
			named = append(named, e.Corrects.Restates...)
		}
	}
	if len(named) == 0 {
		return nil, nil
	}
	entries, err := db.Collect(tx.sql, sqlEntriesWith, []any{db.IDList(named)}, scanEntry)
	if err != nil {
		return nil, err
	}
	corrections, err := tx.correctionsFor(entries)
	if err != nil {
		return nil, err
	}
	for _, correction := range corrections {
		changed := restate(entries, correction)
		if isAmongThem[correction.Seq] {
			all = append(all, changed...)
		}
	}
	return all, nil
}
