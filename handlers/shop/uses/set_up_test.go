package uses_test

import (
	"strings"
	"testing"

	"comanda/handlers/shop/triage"
	"comanda/handlers/shop/uses"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

const trialOrder = `{"event_id":"E","order_id":"O","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`

func TestWhatEndsTheOfferOfASetUp(t *testing.T) {
	ctx := t.Context()
	update := func(change func(*outbox.Tx) error) func(*store.DB) error {
		return func(db *store.DB) error { return db.Update(ctx, change) }
	}
	for name, add := range map[string]func(*store.DB) error{
		"an account": update(func(tx *outbox.Tx) error {
			return login.In(tx).SetAccount("ana", login.RoleView, "$argon2id$hash", "test")
		}),
		"an article": update(func(tx *outbox.Tx) error {
			_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Name: "Coffee", Currency: "MXN"}, "test")
			return err
		}),
		"credit": update(func(tx *outbox.Tx) error {
			return shop.In(tx).SetCredit(shop.Credit{CustomerID: "C", Currency: "MXN", Limit: "5.00"}, "test")
		}),
		"a customer without a limit": update(func(tx *outbox.Tx) error { return shop.In(tx).SetCustomerMode("C", shop.ModeAccount, "test") }),
		"a source":                   update(func(tx *outbox.Tx) error { return shop.In(tx).PutSource(shop.Source{Name: "shop"}) }),
		"a named sender": func(db *store.DB) error {
			body := strings.NewReplacer(`"E"`, `"shop/E"`, `"O"`, `"shop/O"`).Replace(trialOrder)
			_, err := (&triage.Director{DB: db}).Triage(ctx, triage.Arrival{Source: "shop"}, []byte(body))
			return err
		},
		"a credit service": update(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).Record(shop.Decision{
				Event: shop.Event{EventID: "R", OrderID: "R", Body: shop.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"},
				Order: &shop.Order{OrderID: "R", EventID: "R", CustomerID: "C", Amount: "5.00", Currency: "MXN", CreditOK: true,
					Decision: outbox.LedgerInventory, LineItems: shop.JSON(`[]`), CreditSource: triage.SourceRemote},
			})
			return err
		}),
		"a till sale": func(db *store.DB) error {
			cart := till.Cart{Request: till.Request{ID: "1", Who: "test"}, Payments: []till.Offer{{Way: till.Cash}}}
			cart.Currency = "MXN"
			cart.Lines = []till.CartLine{{Name: "Coffee", Price: "5"}}
			_, err := (&triage.Director{DB: db}).Sell(ctx, cart, "")
			return err
		},
		"an own ticket": update(func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: "mail", Payload: "{}", Key: "mail:O"})
			return err
		}),
		"a real target": update(func(tx *outbox.Tx) error {
			_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://pay.example"}}, "test")
			return err
		}),
		"a box": update(func(tx *outbox.Tx) error {
			_, err := centre.In(tx).AddBox("norte", [32]byte{1}, "test")
			return err
		}),
	} {
		t.Run(name, func(t *testing.T) {
			db := storetest.New(t, db.Options{Synchronous: "OFF", Readers: 1})
			wantOffer(t, db, true)
			if _, err := (&triage.Director{DB: db}).Triage(ctx, triage.Arrival{}, []byte(trialOrder)); err != nil {
				t.Fatal(err)
			}
			wantOffer(t, db, true)
			if err := add(db); err != nil {
				t.Fatal(err)
			}
			wantOffer(t, db, false)
		})
	}
}

func wantOffer(t *testing.T, db *store.DB, want bool) {
	t.Helper()
	var offered bool
	err := db.View(t.Context(), func(tx *outbox.Tx) (err error) {
		offered, err = uses.OffersSetUp(tx)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if offered != want {
		t.Fatalf("the set-up is on offer: %t", offered)
	}
}
