package journal

import (
	"cmp"
	"encoding/json"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/stock"
)

const (
	selectDrawers = `SELECT till, currency, id, opened_at, sums FROM drawers`
	// By till_journal_closings and till_journal_drawer. The CASE spares a drawer without a float the search for one.
	sqlDrawers = `SELECT till, currency, id, opened_at, sums, coalesce((SELECT j.seq FROM till_journal AS j
	WHERE j.kind = 'closing' AND j.till = d.till AND j.currency = d.currency ORDER BY j.seq DESC LIMIT 1), 0),
	CASE WHEN instr(sums, '"float"') = 0 THEN '' ELSE coalesce((SELECT f.details FROM till_journal AS f
	WHERE f.drawer = d.id AND f.kind || '' = 'float' ORDER BY f.seq LIMIT 1), '') END FROM drawers AS d ORDER BY till, currency`
	sqlDrawersOf = selectDrawers + ` WHERE till = $1 ORDER BY currency`
	sqlPutDrawer = `INSERT INTO drawers (till, currency, id, opened_at, sums) VALUES ($1, $2, $3, $4, $5) ON CONFLICT (till, currency) DO UPDATE SET sums = excluded.sums`
	sqlEndDrawer = `DELETE FROM drawers WHERE till = $1 AND currency = $2`
)

func scanDrawer(scan func(...any) error, d *till.Drawer) error {
	var sums string
	if err := scan(&d.Till, (*string)(&d.Currency), &d.ID, &d.OpenedAt, &sums); err != nil {
		return err
	}
	return json.Unmarshal([]byte(sums), &d.Sums)
}

// Drawers lists the drawers that are open.
func (tx *Tx) Drawers() ([]till.Drawer, error) {
	var lastClosings []int64
	drawers, err := db.Collect(tx.sql, sqlDrawers, nil, func(scan func(...any) error, d *till.Drawer) error {
		var lastClosing int64
		var floatDetails string
		err := scanDrawer(func(columns ...any) error { return scan(append(columns, &lastClosing, &floatDetails)...) }, d)
		if err != nil {
			return err
		}
		var firstFloat till.Details
		if floatDetails != "" {
			err = json.Unmarshal([]byte(floatDetails), &firstFloat)
		}
		if lastClosing != 0 && firstFloat.Handover == nil {
			lastClosings = append(lastClosings, lastClosing)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return drawers, tx.carryCash(drawers, lastClosings)
}

// drawer returns a till's drawer in a currency. Its ID is 0 if it is not open. The currency "" stands for that of the till's
// one open drawer, or else for the shop's.
func (tx *Tx) drawer(name string, c till.Currency) (till.Drawer, error) {
	name, _ = till.TillName(name) // planUnlessRepeat has checked it
	open, err := db.Collect(tx.sql, sqlDrawersOf, []any{name}, scanDrawer)
	if err != nil {
		return till.Drawer{}, err
	}
	if c == "" && len(open) == 1 {
		return open[0], nil
	}
	if c == "" {
		if c, err = tx.stock.ArticlesCurrency(); err != nil {
			return till.Drawer{}, err
		}
	}
	for _, d := range open {
		if d.Currency == c {
			return d, nil
		}
	}
	return till.Drawer{Till: name, Currency: c}, nil
}

// moveDrawer adds an entry to its drawer, which it opens if need be. A closing ends the drawer.
func (tx *Tx) moveDrawer(e *till.Entry) error {
	if e.Kind == till.Correction { // it has the drawer of the entry that it corrects
		return nil
	}
	if e.Kind == till.Unpayment && e.Drawer == 0 { // its payment's drawer is closed
		return nil
	}
	d, err := tx.drawer(e.Till, e.Currency)
	if err != nil {
		return err
	}
	if e.Kind.IsMemo() {
		e.Drawer = d.ID
		return nil
	}
	e.Drawer = cmp.Or(d.ID, e.Seq) // a drawer is known by the entry that opened it
	if e.Kind == till.Closing {
		_, err = tx.sql.Exec(sqlEndDrawer, e.Till, string(e.Currency))
	} else {
		_, err = tx.sql.Exec(sqlPutDrawer, e.Till, string(e.Currency), e.Drawer, e.At, jsonOf(d.Sums.Plus(*e)))
	}
	return err
}

// MoveCash books a float, cash that goes in or out, or a closing. A preview tells nothing of the drawer, so
// that the count comes first.
func (tx *Tx) MoveCash(c till.CashAction, preview bool) (Outcome, error) {
	r := request{c.Kind, c.Request, c.Digest()}
	p, err := tx.planUnlessRepeat(r, func() (plan, error) { return tx.planCash(c, preview) })
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat || preview {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	err = tx.enter(&p.Entry)
	return p.Outcome, err
}

func (tx *Tx) planCash(c till.CashAction, preview bool) (p plan, err error) {
	d, err := tx.drawer(c.Till, c.Currency)
	if err != nil {
		return p, err
	}
	if err := stock.RefuseCode(tx.stock, c.Amount); err != nil {
		return p, err
	}
	if err := stock.RefuseCode(tx.stock, c.Stays); err != nil {
		return p, err
	}
	isCount := c.Kind == till.Float || c.Kind == till.Closing
	if isCount && !preview {
		d.Handover, err = tx.handoverOf(d)
		if err != nil {
			return p, err
		}
	}
	p.Entry, err = c.Reckon(d)
	if err != nil {
		return p, err
	}
	if preview {
		p.Closing = nil
		return p, nil
	}
	if !isCount && !c.ToCount {
		return p, nil
	}
	isUnused, err := tx.isInUnusedCurrency(d)
	if err != nil {
		return p, err
	}
	if c.ToCount {
		_, isUsedUp, err := tx.openingToCount(d)
		p.ToCount = !isUsedUp && !isUnused
		return p, err
	}
	p.InUnusedCurrency = isUnused
	p.IdleOpening, err = tx.idleOpening(d)
	if err != nil {
		return p, err
	}
	if c.Kind == till.Closing {
		p.StandsWith, err = tx.whoWorked(d.ID)
	}
	return p, err
}
