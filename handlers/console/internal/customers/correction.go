package customers

import (
	"cmp"
	"crypto/rand"
	"errors"
	"net/http"
	"strconv"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// correctionView is the form that corrects a charge.
type correctionView struct {
	Lead         string
	ChargedAt    int64
	ChargeNote   string
	CustomerHref string
	Error        string
	Form         *correctionFormView // nil unless the visitor may send it
}

type correctionFormView struct {
	ID           string // drawn with the form, so that one that is sent twice counts once
	Charge       int64
	Was          string
	Amount, Note string
}

// chargeToCorrect is a charge with the name of its customer.
type chargeToCorrect struct {
	shop.Entry
	name string
}

func readCharge(v *page.Visit, seqText string) (charge chargeToCorrect, err error) {
	seq, err := strconv.ParseInt(seqText, 10, 64)
	if err != nil {
		return charge, outbox.ErrNotFound
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		charge.Entry, _, err = shop.In(tx).AccountEntry(seq)
		if err != nil {
			return err
		}
		if !charge.IsCorrectable() {
			return outbox.ErrNotFound
		}
		customer, _, err := shop.In(tx).Customer(charge.CustomerID)
		charge.name = cmp.Or(customer.Name, charge.CustomerID)
		return err
	})
	return charge, err
}

// correctionPage is GET /credit/correct?charge=SEQ.
func (c *Pages) correctionPage(v *page.Visit) error {
	return showCorrection(v, v.QueryParam("charge"), correctionFormView{}, "")
}

// showCorrection shows the charge as it stands now, with what was typed. wrong is the form's error, or "".
func showCorrection(v *page.Visit, seq string, form correctionFormView, wrong string) error {
	charge, err := readCharge(v, seq)
	if err != nil {
		return err
	}
	form.ID = rand.Text()
	form.Charge = charge.Seq
	form.Was = cmp.Or(charge.Corrected, charge.Amount)
	view := correctionView{
		Lead:         v.Lang.Say("correction.lead", "Name", page.Visible(charge.name), "Sum", v.Lang.Amount(form.Was, charge.Currency)),
		ChargedAt:    charge.At,
		ChargeNote:   charge.Note,
		CustomerHref: page.CustomerPath(charge.CustomerID),
	}
	if v.MayOperate() {
		view.Form = &form
	}
	status := http.StatusOK
	if wrong != "" {
		status = http.StatusUnprocessableEntity
		view.Error = wrong
	}
	return v.Show(status, "correction", page.Sheet{Path: "/customers", Body: view})
}

// correctionErrors are the ids of the form's errors, by the till's refusals.
var correctionErrors = map[till.Code]string{
	till.BadAmount:     "correction.wrong.amount",
	till.Scanned:       "correction.wrong.amount",
	till.NoReason:      "correction.wrong.reason",
	till.BadText:       "correction.wrong.reason",
	till.SameFigure:    "correction.wrong.same",
	till.FigureChanged: "correction.wrong.changed",
	till.IDReused:      "correction.wrong.changed",
}

// correctCharge is POST /credit/correct.
func (c *Pages) correctCharge(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	charge, err := readCharge(v, form.Get("charge"))
	if err != nil {
		return err
	}
	typed := correctionFormView{Amount: form.Get("amount"), Note: form.Get("note")}
	amount, err := v.Lang.ReadMoney(typed.Amount, charge.Currency)
	if err != nil {
		return showCorrection(v, form.Get("charge"), typed, page.QuestionOr(err, v.Lang.Say("correction.wrong.amount")))
	}
	correction := till.CashCorrection{
		Request: till.Request{ID: form.Get("id"), Who: access.VisitorOf(v.Context).Name()},
		Charge:  charge.Seq,
		Was:     till.Typed(form.Get("was")),
		Amount:  till.Typed(amount.String()),
		Note:    typed.Note,
	}
	err = c.DB.AtTill(v.Request().Context(), func(tx *outbox.Tx) error {
		_, err := journal.In(tx).CorrectCash(correction, false)
		return err
	})
	refusal, isRefused := errors.AsType[*till.Refusal](err)
	if isRefused {
		return showCorrection(v, form.Get("charge"), typed, v.Lang.Say(cmp.Or(correctionErrors[refusal.Code], "error.form")))
	}
	if err != nil {
		return err
	}
	return v.Done(page.CustomerPath(charge.CustomerID), v.Lang.Say("correction.done", "Sum", v.Lang.Amount(amount.String(), charge.Currency)))
}
