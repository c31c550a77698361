package till

import (
	"fmt"
	"testing"

	"comanda/schema/money"
)

var beer = Article{SKU: "C", Name: "Cerveza", Unit: Piece, Price: new(amount("146.74")), Currency: "MXN", FirstTaxRate: amount("26.5"), TaxRate: amount("16")}

func TestTypedCosts(t *testing.T) {
	for typed, want := range map[Typed]string{
		"12,5": "12.50", "0.833333": "0.833333", "8.1250": "8.1250", "1,234.50": "1234.50", "0": "0.00",
		"1,250": "bad_amount", "1.250": "bad_amount", "-1": "bad_amount", "0.1234567": "bad_amount", "7501000111206": "scanned",
	} {
		cost, err := typed.Cost("MXN")
		if got := said(err, cost); got != want {
			t.Errorf("%q is %s, want %s", typed, got, want)
		}
	}
}

// A cost that is typed with tax reads as it was typed, and every stored cost can be read back from its form.
func TestCostReadsAsItWasTyped(t *testing.T) {
	shop, a := Shop{CostsWithTax: true}, beer
	if net := shop.NetCost(amount("146.74"), a); net.String() != "100.00" {
		t.Errorf("146.74 is %s without tax", net)
	}
	for cents := range int64(5000) {
		typed := money.Whole(cents).Of(one, hundred, 2)
		a.Cost = new(shop.NetCost(typed, a))
		if got := shop.TypedCost(a); got != Typed(typed.String()) {
			t.Fatalf("%s reads as %s", typed, got)
		}
		again, err := patchOf(false, FieldCost, a.Cost.String()).Apply(beer)
		if err != nil {
			t.Fatal(err)
		}
		if !again.Cost.Equal(*a.Cost) {
			t.Fatalf("%s comes back as %s", a.Cost, again.Cost)
		}
	}
}

func TestTwoTaxes(t *testing.T) {
	soap := Article{SKU: "J", Name: "Jabón", Unit: Piece, Price: new(amount("116.00")), Currency: "MXN", TaxRate: amount("16")}
	cart := Cart{Request: Request{ID: "1"}, Lines: []CartLine{{SKU: "C"}, {SKU: "J"}}}
	sale, err := cart.Price(map[string]Article{"C": beer, "J": soap}, Shop{})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(sale.Lines[0].Tax, sale.Lines[0].FirstTax, sale.Levies())
	if want := "46.74 26.50 [{26.5 100.00 26.50} {16 226.50 36.24}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Returned piece by piece, a line gives back each of its taxes exactly, and no part of one is below 0.
func TestTwoTaxesComeBackInParts(t *testing.T) {
	for cents := int64(1); cents < 400; cents++ {
		l := Line{Quantity: money.Whole(7), Total: money.Whole(cents).Of(one, hundred, 2), TaxRate: beer.TaxRate, FirstTaxRate: beer.FirstTaxRate}
		l.takeTaxes("MXN")
		var tax, first money.Amount
		for left := int64(7); left > 0; left-- {
			part := l.part(money.Whole(left), one)
			if part.FirstTax.Above(part.Tax) {
				t.Fatalf("a part of %s has the tax %s, of which %s is the first", l.Total, part.Tax, part.FirstTax)
			}
			tax, first = tax.Add(part.Tax), first.Add(part.FirstTax)
		}
		if !tax.Equal(l.Tax) || !first.Equal(l.FirstTax) {
			t.Fatalf("of %s and %s, %s and %s have come back", l.Tax, l.FirstTax, tax, first)
		}
	}
}
