package journal

import (
	"encoding/json"

	"comanda/schema/till"
)

// Outcome is the entry of an act.
type Outcome struct {
	till.Entry
	Repeat bool `json:"repeat"` // it had been booked before, and nothing has changed
}

// plan is an act that may be booked, or the first entry of a repeat.
type plan struct {
	Outcome
	back givenBack       // only a return has it
	cart []till.CartLine // only a sale has them
}

// request names an act: a known id is its repeat if the digest is the same.
type request struct {
	kind till.Kind
	till.Request
	digest string
}

// planUnlessRepeat answers a repeat with its first entry, and otherwise plans the act and holds it against the cashier's
// rights. It writes nothing, so a preview ends after it.
func (tx *Tx) planUnlessRepeat(r request, planAct func() (plan, error)) (plan, error) {
	if err := r.Check(); err != nil {
		return plan{}, err
	}
	first, repeat, err := tx.TillEntryByID(r.kind, r.ID)
	if err != nil {
		return plan{}, err
	}
	if !repeat {
		p, err := planAct()
		if err != nil {
			return p, err
		}
		err = tx.authorize(r, &p)
		return p, err
	}
	p := plan{Outcome: Outcome{Entry: first, Repeat: true}}
	if first.Digest != r.digest {
		return p, till.Refuse(till.IDReused, first.Number.String(), "",
			"the id %q is that of %s, which has other content: a new %s needs an id of its own", r.ID, first.Number, r.kind)
	}
	return p, nil
}

// number gives an entry its number, its time and the digest of its request. The entry must be written in this transaction,
// or the next one gets the same number.
func (tx *Tx) number(e *till.Entry, digest string) (err error) {
	e.Digest = digest
	if e.Number, err = tx.nextNumber(e.Kind); err != nil {
		return err
	}
	e.At = tx.Now()
	return nil
}

const sqlInsertEntry = `INSERT INTO till_journal (` + entryTable + `)
	VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20, $21, $22)`

// enter writes a numbered entry into the journal, its drawer and the totals.
func (tx *Tx) enter(e *till.Entry) (err error) {
	if e.Seq, err = tx.sql.Seq(); err != nil {
		return err
	}
	if err := tx.moveDrawer(e); err != nil {
		return err
	}
	if err := tx.countEntry(*e); err != nil {
		return err
	}
	var closing string
	if e.Closing != nil {
		closing = jsonOf(e.Closing)
	}
	details := jsonOf(e.Details)
	if details == "{}" {
		details = ""
	}
	_, err = tx.sql.Exec(sqlInsertEntry, e.Seq, string(e.Kind), e.ID, e.Digest, e.Number.Series, e.Number.N, e.Till, e.Drawer, e.OrderID, string(e.Currency),
		e.Total.String(), e.Rounding.String(), e.Change.String(), jsonOf(e.CostedLines()), jsonOf(e.Payments), closing, e.Note, e.Who, e.At,
		e.Approver, e.Corrects.Key(), details)
	return err
}

func jsonOf(v any) string {
	text, _ := json.Marshal(v) // texts and amounts always can be
	return string(text)
}
