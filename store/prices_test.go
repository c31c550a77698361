package store_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// raises adds articles for 10.00, and returns the changes that make them 11.00.
func raises(t *testing.T, db *store.DB, n int) (changes []till.PriceChange) {
	t.Helper()
	var added []stock.ArticleChange
	for i := range n {
		a, err := till.ArticleForm{Name: fmt.Sprint("Article ", i), Price: "10"}.Patch().New(fmt.Sprintf(`<ñ>"\%05d`, i), "MXN")
		if err != nil {
			t.Fatal(err)
		}
		added = append(added, stock.ArticleChange{Article: a})
		changes = append(changes, a.ChangeOfPrice(new(a.Price.Add(money.Whole(1)))))
	}
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).ImportPiece(stock.ArticlesPiece{Changes: added}, "test")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

func reprice(t *testing.T, db *store.DB, id string, changes []till.PriceChange) (added bool, err error) {
	err = db.AtTill(t.Context(), func(tx *outbox.Tx) (err error) {
		added, err = stock.In(tx).Reprice(id, till.Repricing{Percent: money.Whole(10)}, changes, "test")
		return err
	})
	return added, err
}

func hasPrice(t *testing.T, db *store.DB, sku, want string) {
	t.Helper()
	var a till.Article
	err := db.View(t.Context(), func(tx *outbox.Tx) (err error) {
		a, _, err = stock.In(tx).Article(sku)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if a.Price.String() != want {
		t.Errorf("%s costs %s, want %s", sku, a.Price, want)
	}
}

// The changes are reckoned outside their transaction, so that one must notice what has happened since.
func TestRepriceIsWholeAndOnce(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Parallel()
	db := storetest.New(t, db.Options{Synchronous: "OFF"})
	changes := raises(t, db, 2001) // two statements
	first, last := changes[0], changes[2000]
	var mark int64
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := stock.In(tx).SetPrices([]stock.TypedPrice{{SKU: last.SKU, Shown: "10.00", Price: "12"}}, "test")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.View(t.Context(), func(tx *outbox.Tx) (err error) { mark, err = stock.In(tx).StockMark(); return err }); err != nil {
		t.Fatal(err)
	}

	var refused *till.Refusal
	if _, err := reprice(t, db, "a", changes); !errors.As(err, &refused) || refused.Name != last.Name {
		t.Fatalf("a price that has changed gives %v", err)
	}
	hasPrice(t, db, first.SKU, "10.00")

	for _, want := range []bool{true, false} {
		added, err := reprice(t, db, "a", changes[:2000])
		if err != nil {
			t.Fatal(err)
		}
		if added != want {
			t.Errorf("added is %v, want %v", added, want)
		}
	}
	hasPrice(t, db, first.SKU, "11.00")
	hasPrice(t, db, last.SKU, "12.00")

	err = db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, done, err := stock.In(tx).ImportPiece(stock.ArticlesPiece{Mark: mark}, "test")
		if done {
			t.Error("an import that was planned before the new prices is saved over them")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Sales wait while prices change, and the log says for how long.
func TestRepriceOfTheMost(t *testing.T) {
	testrun.Slow(t, "adds 25,000 articles")
	db := storetest.New(t, db.Options{Synchronous: "OFF"})
	changes := raises(t, db, stock.MostPrices)
	began := time.Now()
	if _, err := reprice(t, db, "a", changes); err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	t.Logf("%d prices took %v", len(changes), took)
	hasPrice(t, db, changes[len(changes)-1].SKU, "11.00")
}
