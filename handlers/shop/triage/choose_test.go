package triage

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// held is a file in which orders wait for a person: each `id payment amount given_back`, in USD.
func held(t *testing.T, orders ...[4]string) *store.DB {
	t.Helper()
	db, err := store.Open(t.Context(), storetest.Path(t), db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	m, err := mapping.Compile(mapping.Rules{Map: `. + { customer_id: 7, currency: "USD", line_items: [ { sku: "A", quantity: "1", refs: { variant: "v" } } ] }`})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(t.Context(), func(tx *outbox.Tx) error {
		for i, o := range orders {
			body := fmt.Sprintf(`{"order_id":%q,"refs":{"payment":%q},"amount":%q,"given_back":%q}`, o[0], o[1], o[2], o[3])
			read, err := m.Map(t.Context(), mapping.Delivery{Body: []byte(body)}, order.Sender{Prefix: "shop/"})
			if err != nil {
				return err
			}
			digest := read.Sale.Order.Digest()
			if _, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: []byte("{}"), Body: []byte(body), Digest: digest[:]}); err != nil {
				return err
			}
			row := shop.Sale{OrderID: read.Sale.Order.OrderID, Source: "shop", DeliveryID: int64(i) + 1, CameBy: shop.ByWebhook, Sale: read.Sale.JSON(), State: shop.SaleHeld, Cause: "trial"}
			if o[1] != "" {
				row.PaymentID = &o[1]
			}
			if err := errors.Join(shop.In(tx).PutSale(row), shop.In(tx).Book(row.OrderID, "shop", *read.Report)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return db
}

func TestChoose(t *testing.T) {
	db := held(t, [4]string{"1", "p", "5.00", "2.00"}, [4]string{"2", "p", "5.00", "0"}, [4]string{"3", "", "7.50", "0"}, [4]string{"4", "", "1.00", "0"})
	choose := func(do, want, refused string, ids ...string) {
		t.Helper()
		c := Choice{Orders: ids, Do: do, Who: "ana"}
		shown, err := c.Preview(t.Context(), db)
		if err != nil {
			t.Fatal(err)
		}
		done, err := c.Carry(t.Context(), db)
		if err != nil {
			t.Fatal(err)
		}
		why := ""
		for _, one := range done.Refused {
			why += one.Why
		}
		if shown.Text != want || done.Text != want || why != refused {
			t.Errorf("%s %v: shown %q, done %q, refused %q", do, ids, shown.Text, done.Text, why)
		}
	}
	choose("refund", "this gives back the money of 2 orders: 10.50 USD; 1 left alone", "its payment is given back with the order shop/1: choose nothing", "shop/1", "shop/3", "shop/1", "shop/2")
	choose("refund", "this gives back the money of 0 orders; 1 left alone", "its payment is given back with the order shop/1: choose nothing", "shop/2")
	choose("nothing", "this closes 1 order, and nothing is sent for them: 3.00 USD", "", "shop/2")
	choose("accept", "this accepts 1 order: 1.00 USD; 2 left alone", "is not held: a person closed it, and it stays sono shop's system told of such an order: look at the list of those that wait", "shop/4", "shop/2", "shop/9")

	answer, err := db.Query(context.Background(), `SELECT string_agg(idempotency_key || ' ' || payload, '; ' ORDER BY id) FROM outbox`)
	want := `refund:shop/1 {"amount":3.00,"currency":"USD","refs":{"payment":"p"}}; refund:shop/3 {"amount":7.50,"currency":"USD"}; inventory:shop/4:A {"sku":"A","quantity":1,"refs":{"variant":"v"}}`
	if err != nil || fmt.Sprint(answer.Rows[0][0]) != want {
		t.Errorf("got  %v\nwant %s, %v", answer.Rows, want, err)
	}
}

// A refund that the shop has made itself is not made again, whole or in part.
func TestChooseRefundBesideTheShops(t *testing.T) {
	db := held(t, [4]string{"1", "", "5.00", "0"})
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		return shop.In(tx).Book("shop/1", "shop", book.Report{Movements: []book.Movement{{GatewayID: "without an amount", State: book.Done}}})
	})
	if err != nil {
		t.Fatal(err)
	}
	for do, objection := range map[string]string{ChooseRefund: ObjectGiven, ChooseAccept: "", ChooseNothing: ""} {
		r, err := Choice{Orders: []string{"shop/1"}, Do: do, Who: "ana"}.Preview(t.Context(), db)
		if err != nil || len(r.Refused) != 0 != (objection != "") || (objection != "" && r.Refused[0].Objection != objection) {
			t.Errorf("%s: %+v, %v", do, r, err)
		}
	}
}

func TestLowerTotalLeavesTheDepositToRefund(t *testing.T) {
	db := held(t, [4]string{"1", "", "5.00", "0"})
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		row, _, err := shop.In(tx).Sale("shop/1")
		if err != nil {
			return err
		}
		sale, err := mapping.Read(row.Sale)
		if err != nil {
			return err
		}
		total, _ := order.ParseAmount("3.00", "USD")
		sale.Order.Unpaid = true
		sale.Order.Deposit, _ = order.ParseAmount("1.00", "USD")
		row.Sale = sale.JSON()
		return errors.Join(shop.In(tx).PutSale(row), shop.In(tx).Book("shop/1", "shop", book.Report{Total: &total}))
	})
	if err != nil {
		t.Fatal(err)
	}
	r, err := Choice{Orders: []string{"shop/1"}, Do: ChooseRefund, Who: "ana"}.Carry(t.Context(), db)
	if want := "this gives back the money of 1 order: 1.00 USD"; err != nil || r.Text != want {
		t.Errorf("got %q, want %q: %v", r.Text, want, err)
	}
}

// A choice holds for the order as the person saw it, not for a later version.
func TestChooseWhatWasSeen(t *testing.T) {
	db := held(t, [4]string{"1", "", "5.00", "0"})
	c := Choice{Orders: []string{"shop/1"}, Do: ChooseRefund, Who: "ana"}
	shown, err := c.Preview(t.Context(), db)
	if err != nil {
		t.Fatal(err)
	}
	for _, seen := range []map[string]int64{{}, {"shop/1": shown.Orders[0].Seq - 1}, {"shop/1": shown.Orders[0].Seq}} {
		c.Seen = seen
		done, err := c.Carry(t.Context(), db)
		if right := seen["shop/1"] == shown.Orders[0].Seq; err != nil || len(done.Orders) == 1 != right || (!right && done.Refused[0].Objection != ObjectChanged) {
			t.Errorf("seen %v: %+v, %v", seen, done, err)
		}
	}
}

func TestChoicesThatMakeNoSense(t *testing.T) {
	db := held(t)
	for _, c := range []Choice{{Do: "accept"}, {Do: "", Orders: []string{"1"}}, {Do: "refund", Orders: make([]string, 1001)}} {
		if _, err := c.Carry(t.Context(), db); err == nil {
			t.Errorf("%+v was taken", c)
		}
	}
}

// Package order imports nothing of ours, so it has the word too.
func TestForgottenCustomerDiffersFromNone(t *testing.T) {
	if differs := order.Differs(Standing(shop.Order{CustomerID: shop.Forgotten}), &order.Order{CustomerID: "7"}); differs != nil {
		t.Error(differs)
	}
}
