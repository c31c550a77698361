package console

import (
	"net/url"
	"strconv"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func (s paperShop) atDrawer(who string, act till.CashAction) (n till.Number) {
	s.Helper()
	act.Request = till.Request{ID: who + string(act.Amount), Who: who}
	s.update(func(tx *outbox.Tx) error {
		out, err := journal.In(tx).MoveCash(act, false)
		n = out.Number
		return err
	})
	return n
}

// Ana leaves 862.50, and eva types a float of 700 and sells for 29. The owner counts, and 83.00 are missing.
func TestOwnerFollowsTheCashAndCorrectsIt(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.lang = "en"
	s.atDrawer("ana", till.CashAction{Kind: till.Float, Amount: "1000"})
	left := s.atDrawer("ana", till.CashAction{Kind: till.Closing, Amount: "1000", Stays: "862.50"})
	float := s.atDrawer("eva", till.CashAction{Kind: till.Float, Amount: "700"})
	s.sell(`{"id":"a","line_items":[{"sku":"J"}],"payments":[{"way":"cash"}]}`)
	void := books(s, `{"id":"v","cashier":"eva","cause":"emptied","was_shown":true,"line_items":[{"sku":"Q","quantity":"2"}]}`, (*journal.Tx).BookVoid)
	closing := s.atDrawer("owner", till.CashAction{Kind: till.Closing, Amount: "808.50", Stays: "500"})

	s.get("/").wants(200, "Float short", "Cart emptied")
	s.get("/reports/cashiers?who=:eva").wants(200, "ana left", "862.50", "and eva counted", "Shared in equal parts by ana, eva.", "their share",
		"Counted by owner.", "83.00 short", "Queso <b>Oaxaca</b>", "Its total had been shown").lacks("Taken out at the closing")
	s.get("/reports/cashiers?who=:owner").wants(200, "Taken out at the closing", "308.50").lacks("79.50")
	s.reads(page.PaperPath(left), "Se queda en el cajón", "862.50", "137.50")
	s.reads(page.PaperPath(float), "Dejado por ana", "862.50", "Faltante en el fondo", "162.50")
	s.reads(page.PaperPath(void), "Carrito vaciado", "300.00")
	s.reads(page.PaperPath(closing), "La atendió eva", "Carrito vaciado (1)")
	s.get(page.PaperPath(float)).wants(200, `href="/till/drawer?correct=`+float.String())

	correction := books(s, `{"id":"c","entry":"`+float.String()+`","was":"700","amount":"862.50","note":"<i>typo"}`, (*journal.Tx).CorrectCash)
	s.get("/").wants(200, "83.00 short").lacks("Float short")
	s.get("/reports/cashiers?who=:eva").wants(200, "Cash missing", "83.00", "Typing error corrected", "at first", "700.00", "Reason: <i>typo")
	s.get("/day").wants(200, "83.00 short", "worked by eva", "at first", "729.00")
	s.reads(page.PaperPath(float), "862.50, antes", "700.00", "Motivo: <i>typo")
	s.reads(page.PaperPath(closing), "Faltante", "83.00", "79.50")
	s.reads(page.PaperPath(correction), float.String(), "700.00", "862.50")
}

func TestOwnerCorrectsAnOldDebt(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.lang = "en"
	var charge shop.Entry
	s.update(func(tx *outbox.Tx) (err error) {
		charge, _, err = shop.In(tx).NoteEntry("notebook", shop.Entry{Kind: shop.EntryCharge, CustomerID: "C/1", Amount: "2300.00", Currency: "MXN"})
		return err
	})
	seq := strconv.FormatInt(charge.Seq, 10)
	s.get(page.CustomerPath("C/1")).wants(200, `href="/credit/correct?charge=`+seq)
	s.get("/credit/correct?charge="+seq).wants(200, "Doña Lupe", `name="was" value="2300.00"`)
	s.get("/credit/correct?charge=x").wants(404)
	form := url.Values{"id": {"a"}, "charge": {seq}, "was": {"2300.00"}, "amount": {"2x"}, "note": {"one zero"}}
	s.do("POST", "/credit/correct", form).wants(422, "Type an amount", `value="one zero"`)
	form.Set("amount", "230")
	for range 2 {
		s.do("POST", "/credit/correct", form).wants(303)
	}
	form.Set("id", "b")
	s.do("POST", "/credit/correct", form).wants(422, "corrected meanwhile", `name="was" value="230.00"`)
	s.get(page.CustomerPath("C/1")).wants(200, "2,300.00", "Corrected to", "230.00", "Correction of a charge", "one zero")
	s.reads(page.AccountPath("C/1"), "2,300.00", "Corregido a", "Corrección de un cargo")
	s.get("/reports/debts").wants(200, "230.00", "No payment since then")
}

func TestNewCustomerCanGetAnOldDebt(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "Rosa", Currency: "MXN", Limit: "500.00"}, "test")
	})
	s.get(page.CustomerPath("Rosa")).wants(200, `name="kind" value="charge"`)
}
