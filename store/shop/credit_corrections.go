package shop

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/till"
	"comanda/store/db"
)

// A mistyped charge stays in the history, and an entry with the difference follows it. That entry's key is correctionKey,
// the charge's sequence number, a colon, and the number of the correction in the till's journal.
const correctionKey = EntryCorrection + ":"

// parseCorrectionKey returns 0 and "" for any other key.
func parseCorrectionKey(key string) (charge int64, number string) {
	rest, isCorrection := strings.CutPrefix(key, correctionKey)
	if !isCorrection {
		return 0, ""
	}
	seq, number, _ := strings.Cut(rest, ":")
	charge, _ = strconv.ParseInt(seq, 10, 64) // CorrectCharge wrote it
	return charge, number
}

// IsCorrectable reports whether the entry is a debt whose amount a person has typed.
func (e Entry) IsCorrectable() bool {
	return e.Kind == EntryCharge && e.TakesBack == "" && e.CustomerID != Forgotten
}

const sqlEntryBySeq = `SELECT ` + entryColumns + ` FROM credit_entries WHERE seq = $1`

// AccountEntry returns the entry of any customer's account that has a sequence number.
func (tx *Tx) AccountEntry(seq int64) (Entry, bool, error) {
	e, found, err := db.First(tx.sql, sqlEntryBySeq, []any{seq}, scanEntry)
	if err != nil {
		return e, false, err
	}
	entries := []Entry{e}
	err = tx.noteCorrections(entries)
	return entries[0], found, err
}

// By the index of entry_key. ";" follows ":", so the bounds enclose the corrections of all accounts, which are few.
const sqlAccountCorrections = `SELECT ` + entryColumns + ` FROM credit_entries
	WHERE entry_key > '` + correctionKey + `' AND entry_key < '` + EntryCorrection + `;' AND customer_id || '' = $1`

// noteCorrections gives the corrected charges among one customer's entries their right amounts.
func (tx *Tx) noteCorrections(entries []Entry) error {
	if !slices.ContainsFunc(entries, Entry.IsCorrectable) {
		return nil
	}
	corrections, err := db.Collect(tx.sql, sqlAccountCorrections, []any{entries[0].CustomerID}, scanEntry)
	if err != nil {
		return err
	}
	for _, correction := range corrections {
		i := slices.IndexFunc(entries, func(e Entry) bool { return e.Seq == correction.Corrects })
		if i < 0 {
			continue
		}
		charge := &entries[i]
		charge.Corrected, err = AddSigned(cmp.Or(charge.Corrected, charge.Amount), correction.Amount)
		if err != nil {
			return err
		}
	}
	return nil
}

// CorrectCharge moves an account by a numbered correction of one of its charges. It is in no day's totals.
func CorrectCharge(tx *Tx, charge Entry, correction till.Entry) error {
	return tx.addEntry(&Entry{
		Key:        correctionKey + Digits(charge.Seq) + ":" + correction.Number.String(),
		Kind:       EntryCorrection,
		CustomerID: charge.CustomerID,
		Currency:   charge.Currency,
		Amount:     correction.Corrects.Is.Sub(correction.Corrects.Was).String(),
		Note:       correction.Note,
		Who:        correction.Who,
	})
}
