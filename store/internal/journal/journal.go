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

// plan is an act that may be booked.
type plan struct {
	till.Entry
	write func(numbered *till.Entry) error // books all but the journal and the drawer; may be nil
}

// request names an act: a known id is its repeat if the digest is the same.
type request struct {
	kind till.Kind
	till.Request
	digest  string
	preview bool
}

// act answers a repeat with its first entry, and otherwise plans the act and books it. A preview only plans.
func (tx *Tx) act(r request, planAct func() (plan, error)) (Outcome, error) {
	if err := r.Check(); err != nil {
		return Outcome{}, err
	}
	first, repeat, err := tx.TillEntryByID(r.kind, r.ID)
	if err != nil {
		return Outcome{}, err
	}
	if repeat && first.Digest != r.digest {
		return Outcome{first, true}, till.Refuse(till.IDReused, first.Number.String(), "",
			"the id %q is that of %s, which has other content: a new %s needs an id of its own", r.ID, first.Number, r.kind)
	}
	if repeat {
		return Outcome{first, true}, nil
	}
	p, err := planAct()
	if err != nil {
		return Outcome{Entry: p.Entry}, err
	}
	if r.preview {
		return Outcome{Entry: p.Entry}, nil
	}
	p.Digest = r.digest
	err = tx.book(&p)
	return Outcome{Entry: p.Entry}, err
}

// book gives an act its number, and writes it.
func (tx *Tx) book(p *plan) error {
	if err := tx.number(&p.Entry); err != nil {
		return err
	}
	if p.write != nil {
		if err := p.write(&p.Entry); err != nil {
			return err
		}
	}
	return tx.enter(&p.Entry)
}

// number gives an entry its number and its time. The entry must be written in this transaction, or the next one gets the
// same number.
func (tx *Tx) number(e *till.Entry) (err error) {
	if e.Number, err = tx.nextNumber(e.Kind); err != nil {
		return err
	}
	e.At = tx.Now()
	return nil
}

const sqlInsertEntry = `INSERT INTO till_journal (` + entryTable + `) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19)`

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
	_, err = tx.sql.Exec(sqlInsertEntry, e.Seq, string(e.Kind), e.ID, e.Digest, e.Number.Series, e.Number.N, e.Till, e.Drawer, e.OrderID, string(e.Currency),
		e.Total.String(), e.Rounding.String(), e.Change.String(), jsonOf(e.Lines), jsonOf(e.Payments), closing, e.Note, e.Who, e.At)
	return err
}

func jsonOf(v any) string {
	text, _ := json.Marshal(v) // texts and amounts always can be
	return string(text)
}
