package journal

import (
	"cmp"
	"strconv"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/shop"
)

// CorrectCash books the owner's correction of a closing, a float, cash that went in or out, or a charge on an account.
// The caller checks that it is the owner's.
func (tx *Tx) CorrectCash(c till.CashCorrection, preview bool) (Outcome, error) {
	r := request{till.Correction, c.Request, c.Digest()}
	var wrong mistyped
	p, err := tx.planUnlessRepeat(r, func() (p plan, err error) {
		wrong, err = tx.findMistyped(c)
		if err != nil {
			return p, err
		}
		p.Entry, err = tx.planCorrection(c, wrong)
		return p, err
	})
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat || preview {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	if wrong.charge != nil {
		err = shop.CorrectCharge(tx.shop, *wrong.charge, p.Entry)
		p.Note = "" // it may name the customer, so it stands on the account alone, where it can be forgotten
	} else {
		err = tx.correctSums(wrong.entry, p.Corrects.Change())
	}
	if err != nil {
		return p.Outcome, err
	}
	err = tx.enter(&p.Entry)
	return p.Outcome, err
}

// mistyped is the subject of a correction: a charge, or else an entry.
type mistyped struct {
	charge *shop.Entry
	entry  till.Entry
}

// findMistyped takes the number of a correction for that of its subject.
func (tx *Tx) findMistyped(c till.CashCorrection) (mistyped, error) {
	if (c.Number == "") == (c.Charge == 0) {
		return mistyped{}, till.Refuse(till.BadRequest, "", "", "name an entry or a charge, and not both")
	}
	if c.Charge != 0 {
		return tx.findCharge(c.Charge)
	}
	e, found, err := tx.TillEntry(c.Number)
	if err != nil {
		return mistyped{}, err
	}
	if !found {
		return mistyped{}, till.Refuse(till.NoEntry, c.Number, "", "no entry of the till has the number %.100q", c.Number)
	}
	switch {
	case e.Corrects != nil && e.Corrects.Subject == till.OfEntry:
		e, _, err = tx.TillEntry(e.Corrects.Of)
	case e.Corrects != nil && e.Corrects.Subject == till.OfDebt:
		seq, _ := strconv.ParseInt(e.Corrects.Of, 10, 64) // planCorrection wrote it
		return tx.findCharge(seq)
	}
	return mistyped{entry: e}, err
}

func (tx *Tx) findCharge(seq int64) (mistyped, error) {
	name := shop.Digits(seq)
	charge, found, err := tx.shop.AccountEntry(seq)
	if err != nil {
		return mistyped{}, err
	}
	if !found {
		return mistyped{}, till.Refuse(till.NoEntry, name, "", "no account has an entry with the seq %s", name)
	}
	if !charge.IsCorrectable() {
		return mistyped{}, till.Refuse(till.NotCorrectable, name, "", "the entry %s is no charge that was noted by hand: take a payment back, and a sale by a return", name)
	}
	return mistyped{charge: &charge}, nil
}

func (tx *Tx) planCorrection(c till.CashCorrection, wrong mistyped) (till.Entry, error) {
	if charge := wrong.charge; charge != nil {
		amount, err := money.Parse(cmp.Or(charge.Corrected, charge.Amount))
		if err != nil {
			return till.Entry{}, err
		}
		return c.OfCharge(shop.Digits(charge.Seq), amount, till.Currency(charge.Currency))
	}
	e, err := c.OfEntry(wrong.entry)
	if err != nil {
		return e, err
	}
	later, err := tx.dependingOn(wrong.entry, e.Corrects.Stays != nil)
	e.Corrects.Restates = append(e.Corrects.Restates, later...)
	return e, err
}

// dependingOn lists the entries whose figures were worked out from that of a wrong one: its drawer's closing, or after a
// closing with a wrong sum that stays, the first float and the closing of the next shift. Entries that are booked after
// the correction begin with the right figure.
func (tx *Tx) dependingOn(wrong till.Entry, changesWhatStays bool) (seqs []int64, err error) {
	if wrong.Kind == till.Closing && !changesWhatStays {
		return nil, nil
	}
	closing, isClosed, err := tx.firstRestated(sqlClosingAfter, wrong.Till, string(wrong.Currency), wrong.Seq)
	if err != nil {
		return nil, err
	}
	if isClosed {
		seqs = append(seqs, closing.Seq)
	}
	if wrong.Kind != till.Closing {
		return seqs, nil
	}
	nextDrawer := closing.Drawer
	if !isClosed {
		open, err := tx.drawer(wrong.Till, wrong.Currency)
		if err != nil {
			return nil, err
		}
		nextDrawer = open.ID
	}
	if nextDrawer == 0 {
		return seqs, nil
	}
	float, _, err := tx.firstRestated(sqlFirstFloat, nextDrawer)
	if float.Handover != nil {
		seqs = append(seqs, float.Seq)
	}
	return seqs, err
}

// correctSums changes the totals at the time of the wrong entry, and its drawer if that is still open.
func (tx *Tx) correctSums(wrong till.Entry, change till.Sums) error {
	if len(change) == 0 {
		return nil
	}
	if err := tx.addToTotals(wrong.At, wrong.Currency, change); err != nil {
		return err
	}
	d, err := tx.drawer(wrong.Till, wrong.Currency)
	if err != nil {
		return err
	}
	if d.ID != wrong.Drawer {
		return nil
	}
	_, err = tx.sql.Exec(sqlPutDrawer, d.Till, string(d.Currency), d.ID, d.OpenedAt, jsonOf(d.Sums.Add(change)))
	return err
}
