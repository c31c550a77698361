package store

import (
	"errors"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// shopSays books a report of the order's shop.
func (c *counter) shopSays(r book.Report) {
	c.Helper()
	c.do(func(tx *outbox.Tx) error { return shop.In(tx).Book("O", "shop", r) })
}

func shopsRecord(id, amount string) book.Report {
	return book.Report{Movements: []book.Movement{{Teller: book.Shop, OwnID: id, Amount: amount, Currency: "MXN"}}}
}

func shopsSum(amount string) book.Report {
	return book.Report{Movements: []book.Movement{{Kind: book.Sum, Teller: book.Shop, Amount: amount, Currency: "MXN"}}}
}

// The sums take the shop's 300 for a copy of the first refund, but they were cash for the second.
func TestYesOverrulesACopy(t *testing.T) {
	for name, report := range map[string]book.Report{"a record": shopsRecord("51", "300"), "a sum": shopsSum("300")} {
		t.Run(name, func(t *testing.T) {
			c := newCounter(t, "A")
			c.part("a", "300")
			c.settle("part_refund:O:a", "remote")
			c.part("b", "300")
			c.shopSays(report)
			c.wants("back 300, owed 300, left 400 | inventory:A pending; part_refund:a done 300; part_refund:b review 300; instead?")
			c.act(shop.MoneyAction{Do: book.ActYes})
			c.wants("back 600, owed 0, left 400 | inventory:A pending; part_refund:a done 300; part_refund:b done 300;")
		})
	}
}

// The shop's 300 are a copy of the gateway's, or they were cash for the rest.
func TestTillPaysNoRestThatAReportMayHavePaid(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "600")
	c.gateway("re_1", "300", book.Done)
	c.act(shop.MoneyAction{Do: book.ActYes})
	previewCash := func(keyOrID string) error {
		back := till.Back{Request: till.Request{ID: "cash"}, Sale: "O", Pays: keyOrID}
		return c.db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, err := journal.In(tx).BookReturn(back, true)
			return err
		})
	}
	c.check(previewCash("a"))

	c.shopSays(shopsRecord("51", "300"))
	c.wants("back 300, owed 300, left 400 | inventory:A pending; part_refund:a discarded 600; rest?")
	wantsRefusal := func() {
		t.Helper()
		for _, name := range []string{"part_refund:O:a", "a"} {
			err := previewCash(name)
			refusal, isRefused := errors.AsType[*till.Refusal](err)
			if !isRefused || refusal.Code != till.NotAtTill {
				t.Errorf("cash for the rest of %s: %v", name, err)
			}
		}
	}
	wantsRefusal()

	// A dispute that the owner has seen is no open question, and the gate names it ahead of the report.
	dispute := book.Movement{Kind: book.Chargeback, GatewayID: "dp_1", Amount: "50", Currency: "MXN", State: book.Pending}
	c.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("", "stripe", book.Report{Payments: []string{"pi_1"}, Movements: []book.Movement{dispute}})
	})
	c.act(shop.MoneyAction{Do: book.ActSeen})
	wantsRefusal()
}

// The shop's refund of 300 is deleted, and a waiting refund of 300 is then paid in cash.
func TestSumThatFallsAndRisesIsNews(t *testing.T) {
	c := newCounter(t, "A")
	c.shopSays(shopsSum("300"))
	c.part("a", "300")
	c.shopSays(shopsSum("300"))
	c.shopSays(book.Report{NamedSum: new(money.Amount)})
	c.wants("back 300, owed 300, left 400 | inventory:A pending; part_refund:a pending 300;")
	c.shopSays(shopsSum("300"))
	c.wants("back 300, owed 300, left 400 | inventory:A pending; part_refund:a review 300; instead?")
}

// The sums 200, 0 and 300 are 100 in cash if the 0 is a late webhook, and 300 if the shop has deleted its record of the 200.
func TestYesAfterAFallPaysOnlyTheCertainShare(t *testing.T) {
	const tickets = " | inventory:A pending; part_refund:a discarded 200;"
	endings := map[book.Action]string{
		book.ActNo:  "back 300, owed 100, left 600" + tickets + " part_refund:rest pending 100;",
		book.ActYes: "back 400, owed 0, left 600" + tickets + " part_refund:rest done 100;",
	}
	for answer, ending := range endings {
		t.Run(string(answer), func(t *testing.T) {
			c := newCounter(t, "A")
			asksAbout := func(want string) {
				t.Helper()
				q := c.statement().Questions[0]
				hasAmounts := q.Amount.Short().String() == want && q.News[0].Amount.Equal(q.Amount)
				if !hasAmounts || !strings.HasPrefix(q.Text, "a refund of "+want) {
					t.Errorf("want a question about %s, got %+v", want, q)
				}
			}
			c.gateway("re_1", "200", book.Done)
			c.shopSays(shopsSum("200"))
			c.part("a", "200")
			c.shopSays(shopsSum("0"))
			c.shopSays(shopsSum("300"))
			asksAbout("300") // a No would be about all of the rise
			c.act(shop.MoneyAction{Do: book.ActYes})
			c.wants("back 300, owed 100, left 600" + tickets + " rest?")

			c.act(shop.MoneyAction{Do: book.ActRest, ID: "rest", Return: "a"})
			c.wants("back 300, owed 100, left 600" + tickets + " part_refund:rest review 100; instead?")
			asksAbout("200")
			c.act(shop.MoneyAction{Do: answer})
			c.wants(ending)
		})
	}
}

// Of the shop's sum of 500, 300 are taken for the copy of our refund. A person knows that all 500 were cash.
func TestShareOfASumCanBeParted(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	c.settle("part_refund:O:a", "remote")
	c.shopSays(shopsSum("500"))
	copies := c.statement().Copies()
	if len(copies) != 1 || copies[0].Amount.Short().String() != "300" {
		t.Fatalf("the copies are %+v", copies)
	}
	c.act(shop.MoneyAction{Do: book.ActPart, Refund: copies[0].Refund})
	if back := c.statement().GivenBack; back.Short().String() != "800" {
		t.Errorf("%s have gone back, want 800", back)
	}
}
