package inbox

import (
	"testing"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func chequesOnCredit(c *source.Config) {
	c.With, c.Unknown = map[string]string{"unpaid": "cheque"}, UnknownAccept
}

const byCheque = `"payment_method": "cheque", "status": "on-hold", "customer_id": 7, "transaction_id": "", "date_paid_gmt": null`

// packed is what WooCommerce writes when staff set an unpaid order to Processing.
func (w *wooShop) packed() string {
	return `"status": "processing", "date_paid_gmt": "` + w.now() + `"`
}

func (r *rig) owes(want string) {
	r.t.Helper()
	if got := r.value(`SELECT coalesce((SELECT balance FROM credit_entries ORDER BY seq DESC LIMIT 1), 'nothing')`); got != want {
		r.t.Errorf("the customer owes %v, want %s: %s", got, want, r.outcome())
	}
}

func TestPackingAnOrderDoesNotPayIt(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque)
	w.change(w.packed())
	w.change(`"status": "completed"`)
	w.owes("100.00")
	w.stands("paid 0.00, left 100.00")

	w.change(`"transaction_id": "cheque 4471"`)
	w.owes("0.00")
	w.stands("paid 100.00, left 100.00")
}

func TestAChequeThatBouncesIsStillOwed(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque)
	w.change(w.packed())
	w.change(`"status": "failed"`)
	w.owes("100.00")
	w.reads("A 2; on hold")
}

func TestAnOrderThatIsFirstSeenPackedIsADebt(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque + ", " + w.packed())
	w.owes("100.00")
}

func TestADebtOutlastsItsWayOfPaying(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque)
	w.change(w.packed() + `, "payment_method": "other"`)
	w.owes("100.00")

	w.restart(w.source(t, "woocommerce")) // cheques no longer mean credit
	w.change(`"status": "completed", "payment_method": "cheque"`)
	w.owes("100.00")
}

func TestAWaitingOrderIsNotPaidByPacking(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit, func(c *source.Config) { c.Unknown = "" })
	w.change(byCheque)
	w.change(w.packed() + `, "payment_method": "other"`)
	if _, err := (triage.Choice{Orders: []string{"shop/1"}, Do: triage.ChooseAccept, Who: "ana"}).Carry(t.Context(), w.db); err != nil {
		t.Fatal(err)
	}
	w.owes("100.00")
}

// The date of payment is that of the packing, and so older than the mapping.
func TestATransactionEndsADebtAfterTheMappingHasChanged(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque)
	w.change(w.packed())
	w.exec(`UPDATE sources SET mapped_at = mapped_at + 86400000`)
	w.change(`"transaction_id": "cheque 4471"`)
	w.owes("0.00")
}

// Today's mapping reads both messages as paid. Only the second has a payment.
func TestATransactionEndsADebtWhoseWayOfPayingNoLongerMeansCredit(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque + ", " + w.packed())
	w.restart(w.source(t, "woocommerce"))
	w.change(`"transaction_id": "cheque 4471"`)
	w.owes("0.00")
}

func TestAPersonsWordEndsADebt(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque)
	w.change(w.packed())
	w.update(func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("R-1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "shop/7", OrderID: "shop/1", Currency: "MXN", Amount: "100.00", Who: "ana"})
		return err
	})
	w.change(`"status": "completed"`)
	w.owes("0.00")
	w.change(`"transaction_id": "cheque 4471"`) // the same money
	w.owes("0.00")
}

// An order that was decided as paid does not become a debt when its way of paying comes to mean credit.
func TestAPaidOrderStaysPaid(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(byCheque + ", " + w.packed())
	w.restart(w.source(t, "woocommerce", chequesOnCredit))
	w.change(`"number": "W-1"`)
	w.owes("nothing")
	if w.count(`SELECT count(*) FROM sales WHERE instr(sale, '"unpaid":true') > 0`) > 0 {
		t.Error("the sale is told as unpaid")
	}
}

func deliveriesOnCredit(c *source.Config) {
	c.With = map[string]string{"unpaid": "cod, cheque"}
	c.Unknown = UnknownAccept
}

const byCashOnDelivery = `"payment_method": "cod", "customer_id": 7, "transaction_id": "", "date_paid_gmt": null`

func TestCashOnDeliveryOnCreditIsHeld(t *testing.T) {
	reads := map[string]string{"processing": "A 2", "on-hold": "A 2; on hold"}
	for _, statuses := range [][]string{{"processing", "on-hold", "processing"}, {"on-hold", "processing"}} {
		w := newWooShop(t, "woocommerce", deliveriesOnCredit)
		for _, status := range statuses {
			w.change(byCashOnDelivery + `, "status": "` + status + `"`)
			w.reads(reads[status])
			w.owes("100.00")
		}
	}
	w := newWooShop(t, "woocommerce", deliveriesOnCredit)
	w.change(byCheque) // it begins on hold
	w.reads("A 2")
}
