package inbox

import (
	"errors"
	"strings"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const onCredit = `{"id":1,"customer":7,"unpaid":true}` // 5.00

// newAccountShop has an account of 8.00 that onCredit has drawn down.
func newAccountShop(t *testing.T) *rig {
	r := newRig(t, shopSource(t, func(c *source.Config) { c.Map = strings.Replace(c.Map, "given_back,", "given_back, unpaid,", 1) }))
	r.update(func(tx *outbox.Tx) error {
		return errors.Join(shop.In(tx).SetCredit(shop.Credit{CustomerID: "shop/7", Currency: "USD", Limit: "8.00"}, "ana"), shop.In(tx).SetBookMode(shop.ModeAccount, "ana"))
	})
	r.deliver(onCredit)
	return r
}

func (r *rig) history(want string) {
	r.t.Helper()
	if got := r.value(`SELECT string_agg(kind || ' ' || balance, ', ') FROM credit_entries`); got != want || r.count(`SELECT count(*) FROM outbox`) > 0 {
		r.t.Errorf("history %v, want %s and no refund: %s", got, want, r.outcome())
	}
}

func TestAccountFollowsTheShop(t *testing.T) {
	const paid, part = `{"id":1,"customer":7,"payment":"p"}`, `{"id":1,"customer":7,"unpaid":true,"given_back":"2.00"}`
	const news = `{"news":{"order_id":1,"refund":"r","state":"refunded","amount":"2.00","currency":"USD"}}`
	for want, later := range map[string][]string{
		"payment 0.00":              {paid, onCredit + " ", paid + " ", `{"id":1,"gone":"refunded"}`},
		"return 3.00, return 0.00":  {news, `{"id":1,"gone":"cancelled"}`, `{"id":1,"gone":"deleted"}`},
		"return 3.00, payment 0.00": {part, news, paid},
	} {
		r := newAccountShop(t)
		for _, body := range later {
			r.deliver(body)
		}
		r.history("order 5.00, " + want)
	}
}

func TestAccountAboveItsLimitWaitsForAPerson(t *testing.T) {
	r := newAccountShop(t)
	r.deliver(`{"id":2,"customer":7,"unpaid":true}`, `{"id":3,"customer":7,"unpaid":true}`, `{"id":4,"unpaid":true}`)
	r.wants("decided shop/1; held shop/2 over limit; held shop/3 over limit; held shop/4 unknown customer | ")
	for id, do := range map[string]string{"shop/2": triage.ChooseAccept, "shop/3": triage.ChooseRefund} {
		if _, err := (triage.Choice{Orders: []string{id}, Do: do, Who: "ana"}).Carry(t.Context(), r.db); err != nil {
			t.Fatal(err)
		}
	}
	r.deliver(`{"id":3,"customer":7}`)
	r.history("order 5.00, order 10.00")
	if r.count(`SELECT count(*) FROM sales_v WHERE notice LIKE 'it was paid%'`) != 1 {
		t.Error("a declined order was paid, and no person is told")
	}
}

func TestAnotherSpellingIsNoDifference(t *testing.T) {
	r := newAccountShop(t)
	r.update(func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer("shop/7", "shop/Lupe", "ana") })
	for i, rest := range []string{`"lupe"`, `"other"`, `"LUPE"`, `"Lupe"`} {
		r.deliver(`{"id":2,"unpaid":true,"customer":` + rest + `}`)
		if i == 0 {
			if _, err := (triage.Choice{Orders: []string{"shop/2"}, Do: triage.ChooseAccept, Who: "ana"}).Carry(t.Context(), r.db); err != nil {
				t.Fatal(err)
			}
		}
		if n := r.count(`SELECT count(*) FROM events WHERE differs <> '[]' AND settled_seq IS NULL`); (n > 0) != (i == 1) {
			t.Errorf("%s: %d open differences", rest, n)
		}
	}
}

func TestShopsRecordOfOurReturnLowersTheDebtOnce(t *testing.T) {
	r := newAccountShop(t)
	r.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/1", ID: "R-1", Amount: "2.00", Who: "ana"})
		return err
	})
	r.deliver(`{"id":1,"customer":7,"unpaid":true,"given_back":"2.00"}`)
	r.history("order 5.00, return 3.00")

	r.update(func(tx *outbox.Tx) error {
		s, err := shop.In(tx).Statement("shop/1")
		if err != nil || len(s.Copies()) != 1 {
			t.Fatalf("the copies are %v, %v", s.Copies(), err)
		}
		_, err = shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "shop/1", ID: "A-1", Do: book.ActPart, Refund: s.Copies()[0].Refund, Who: "ana"})
		return err
	})
	r.history("order 5.00, return 3.00, return 1.00")
}
