package shop

import "bytes"

// The papers of a customer's receipt.
const (
	PaperPage       = "page"
	PaperRoll       = "80" // millimetres wide
	PaperNarrowRoll = "58"
)

// Letterhead is how the shop appears on its customers' receipts. Its name is no part of any key; Shop is.
type Letterhead struct {
	Name, Note string
	TaxID      string
	Language   string // a BCP 47 tag; "" follows the console
	Paper      string
	Logo       []byte // a PNG or a JPEG; empty without one
}

const sqlLetterhead = `SELECT name, note, language, paper, logo, tax_id FROM letterhead WHERE id = 1`

// Letterhead returns the shop's letterhead, which may be empty.
func (tx *Tx) Letterhead() (Letterhead, error) {
	l := Letterhead{Paper: PaperPage}
	_, err := tx.sql.Find(sqlLetterhead, nil, &l.Name, &l.Note, &l.Language, &l.Paper, &l.Logo, &l.TaxID)
	return l, err
}

const sqlSetLetterhead = `INSERT INTO letterhead (id, name, note, language, paper, logo, tax_id) VALUES (1, $1, $2, $3, $4, $5, $6)
	ON CONFLICT (id) DO UPDATE SET name = excluded.name, note = excluded.note, language = excluded.language, paper = excluded.paper, logo = excluded.logo,
	tax_id = excluded.tax_id`

// SetLetterhead replaces the letterhead. A nil Logo keeps the present one. The same values again log nothing.
func (tx *Tx) SetLetterhead(l Letterhead, who string) error {
	was, err := tx.Letterhead()
	if err != nil {
		return err
	}
	if l.Logo == nil {
		l.Logo = was.Logo
	}
	sameText := l.Name == was.Name && l.Note == was.Note && l.TaxID == was.TaxID
	sameForm := l.Language == was.Language && l.Paper == was.Paper && bytes.Equal(l.Logo, was.Logo)
	if sameText && sameForm {
		return nil
	}
	if _, err := tx.sql.Exec(sqlSetLetterhead, l.Name, l.Note, l.Language, l.Paper, l.Logo, l.TaxID); err != nil {
		return err
	}
	return tx.Log(who, "letterhead set", "", l.Name)
}
