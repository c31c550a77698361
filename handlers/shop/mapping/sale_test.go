package mapping

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
)

// drawSale draws a sale as Map makes them.
func drawSale(t *rapid.T) *Sale {
	id := rapid.StringMatching(`[ -~é€😀]{0,6}[!-~]`)
	refs := rapid.Custom(func(t *rapid.T) map[string]string {
		return rapid.MapOfN(rapid.StringMatching(`[a-z0-9_]{1,8}`), id, 1, 3).Draw(t, "refs")
	})
	moment := rapid.Custom(func(t *rapid.T) time.Time {
		return time.UnixMilli(rapid.Int64Range(7e11, 7e12).Draw(t, "ms")).UTC()
	})
	s := &Sale{Order: &order.Order{OrderID: id.Draw(t, "order"), CustomerID: id.Draw(t, "customer")}, Guest: rapid.Bool().Draw(t, "guest")}
	s.Order.EventID = rapid.OneOf(rapid.Just(""), id).Draw(t, "event")
	s.Order.Currency = rapid.SampledFrom([]string{"JPY", "MXN", "KWD"}).Draw(t, "currency")
	digits := map[string]int{"MXN": 2, "KWD": 3}[s.Order.Currency]
	amount := func(name string) money.Amount {
		a, err := order.AmountOfMinor(fmt.Sprint(rapid.Uint32().Draw(t, name)), digits, s.Order.Currency)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	s.Order.Amount = amount("amount")
	if back := amount("given back"); !back.IsZero() {
		s.GivenBack = back
	}
	s.PaidAt = rapid.OneOf(rapid.Just(time.Time{}), moment).Draw(t, "paid")
	s.CreatedAt = rapid.OneOf(rapid.Just(time.Time{}), moment).Draw(t, "created")
	s.Refs = rapid.OneOf(rapid.Just(map[string]string(nil)), refs).Draw(t, "order refs")
	for _, sku := range rapid.SliceOfNDistinct(id, 0, 4, rapid.ID).Draw(t, "skus") {
		line := order.Line{SKU: sku, Quantity: rapid.Int64Range(1, 1e9-1).Draw(t, "quantity"), Part: rapid.StringMatching(`|[0-9]{0,4}[1-9]`).Draw(t, "part")}
		s.Order.Lines = append(s.Order.Lines, line)
		s.LineRefs = append(s.LineRefs, rapid.OneOf(rapid.Just(map[string]string(nil)), refs).Draw(t, "line refs"))
	}
	s.Order.RawLines = len(s.Order.Lines)
	return s
}

func TestReadIsTheWayBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSale(t)
		text := s.JSON()
		back, err := Read(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if diff := cmp.Diff(s, back, cmp.AllowUnexported(money.Amount{}), cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("%s (-want +got):\n%s", text, diff)
		}
		if again := back.JSON(); string(again) != string(text) {
			t.Fatalf("%s became %s", text, again)
		}
		if s.Order.Digest() != back.Order.Digest() {
			t.Fatal("another digest")
		}
	})
}

// A mapped order with whole quantities is comanda's own format: Decode reads the same order from it.
func TestSaleIsAnOrder(t *testing.T) {
	text := mapped(t, with(`event_id: "e", line_items: [{ sku: "A", quantity: "2", refs: { variant: "5" } }], refs: { payment: "p" }`), `{}`)
	direct, err := order.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	s, err := Read([]byte(text))
	if err != nil || s.Order.Digest() != direct.Digest() || s.Order.EventID != direct.EventID {
		t.Errorf("%+v is not %+v, %v", s, direct, err)
	}
}

func TestReadRefuses(t *testing.T) {
	for text, want := range map[string]string{
		``: "unexpected end", `{}`: "amount", `{"amount":"1","currency":"MXN","line_items":[{"sku":"A","quantity":0}]}`: "quantity of A must be above 0",
		`{"amount":"1","currency":"MXN","given_back":"x"}`: "given_back",
	} {
		if _, err := Read([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
