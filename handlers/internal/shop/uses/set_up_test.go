package uses_test

import (
	"strings"
	"testing"

	"comanda/handlers/internal/shop/uses"
	"comanda/handlers/triage"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/storetest"
)

const trialOrder = `{"event_id":"E","order_id":"O","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`

func TestWhatEndsTheOfferOfASetUp(t *testing.T) {
	ctx := t.Context()
	update := func(change func(*store.Tx) error) func(*store.DB) error {
		return func(db *store.DB) error { return db.Update(ctx, change) }
	}
	for name, add := range map[string]func(*store.DB) error{
		"an account": update(func(tx *store.Tx) error { return tx.SetAccount("ana", store.RoleView, "$argon2id$hash", "test") }),
		"an article": update(func(tx *store.Tx) error {
			_, _, err := tx.PutArticle(till.ArticleForm{SKU: "A", Name: "Coffee", Currency: "MXN"}, "test")
			return err
		}),
		"credit": update(func(tx *store.Tx) error {
			return tx.SetCredit(store.Credit{CustomerID: "C", Currency: "MXN", Limit: "5.00"}, "test")
		}),
		"a customer without a limit": update(func(tx *store.Tx) error { return tx.SetCustomerMode("C", store.ModeAccount, "test") }),
		"a source":                   update(func(tx *store.Tx) error { return tx.PutSource(store.Source{Name: "shop"}) }),
		"a named sender": func(db *store.DB) error {
			body := strings.NewReplacer(`"E"`, `"shop/E"`, `"O"`, `"shop/O"`).Replace(trialOrder)
			_, err := (&triage.Director{DB: db}).Triage(ctx, triage.Arrival{Source: "shop"}, []byte(body))
			return err
		},
		"a credit service": update(func(tx *store.Tx) error {
			_, err := tx.Record(store.Decision{
				Event: store.Event{EventID: "R", OrderID: "R", Body: store.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"},
				Order: &store.Order{OrderID: "R", EventID: "R", CustomerID: "C", Amount: "5.00", Currency: "MXN", CreditOK: true,
					Decision: store.LedgerInventory, LineItems: store.JSON(`[]`), CreditSource: triage.SourceRemote},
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
		"an own ticket": update(func(tx *store.Tx) error {
			_, err := tx.InsertTickets(store.NewTicket{OrderID: "O", EffectType: "mail", Payload: "{}", Key: "mail:O"})
			return err
		}),
		"a real target": update(func(tx *store.Tx) error {
			_, err := tx.MakeReal([]store.TargetAddress{{Name: store.LedgerRefund, URL: "https://pay.example"}}, "test")
			return err
		}),
		"a box": update(func(tx *store.Tx) error {
			_, err := tx.AddBox("norte", [32]byte{1}, "test")
			return err
		}),
	} {
		t.Run(name, func(t *testing.T) {
			db := storetest.New(t, store.Options{Synchronous: "OFF", Readers: 1})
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
	err := db.View(t.Context(), func(tx *store.Tx) (err error) {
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
