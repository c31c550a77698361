package report

import (
	"fmt"
	"testing"

	"comanda/schema/money"
	"comanda/store/shop"
	"comanda/store/views"
)

// The till has only paid out returns of web orders, so it has no totals of its own.
func TestRoundingWithoutSalesAtTheTill(t *testing.T) {
	totals := views.TotalsOf(shop.TotalRows{{Source: "web", Currency: "MXN", Kind: views.MoneyReturned}: {N: 1, Sum: shop.ExactSumOf("10.00")}})
	for _, currency := range []string{"MXN", "CLP"} {
		if err := addToTakings(&totals, currency, money.Whole(1)); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for _, total := range totals.ByCurrency {
		got = append(got, total.Currency, total.Takings)
	}
	for _, total := range totals.BySource {
		got = append(got, total.Source, total.Takings)
	}
	if want := "[CLP 1 MXN -9.00 (till) 1 (till) 1.00 web -10.00]"; fmt.Sprint(got) != want {
		t.Errorf("the takings are %s, want %s", got, want)
	}
}
