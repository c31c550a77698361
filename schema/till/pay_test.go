package till

import "testing"

// In Chile a final 5 goes down in a sale, a return and a payment of debt. Elsewhere it goes up.
func TestAHalfGoesDownInChileAlone(t *testing.T) {
	shop := Shop{CashStep: amount("10")}
	for _, c := range []struct {
		in          Currency
		exact, paid string
	}{{"CLP", "1994", "1990"}, {"CLP", "1995", "1990"}, {"CLP", "1996", "2000"}, {"CLP", "2000", "2000"}, {"JPY", "1995", "2000"}} {
		request := Request{ID: "1", Currency: c.in}
		sell := func(quantity Typed) Entry {
			sale, err := Cart{Request: request, Lines: []CartLine{{Name: "Pan", Price: Typed(c.exact), Quantity: quantity}}}.Price(nil, shop)
			if err != nil {
				t.Fatal(err)
			}
			if err := sale.Pay([]Offer{{Way: Cash}}, shop); err != nil {
				t.Fatal(err)
			}
			return sale
		}
		if paid := sell("1").By(Cash).String(); paid != c.paid {
			t.Errorf("a sale of %s %s costs %s, want %s", c.exact, c.in, paid, c.paid)
		}

		sale, half := sell("2"), Back{Request: request, Lines: []BackLine{{Line: 1, Quantity: "1"}}}
		first, err := half.Reckon(sale, nil, Debt{}, shop)
		if got := said(err, first.By(Cash)); got != c.paid {
			t.Errorf("a return of %s %s pays %s, want %s", c.exact, c.in, got, c.paid)
		}
		second, err := half.Reckon(sale, []Entry{first}, Debt{}, shop)
		if got := said(err, first.By(Cash).Add(second.By(Cash))); got != sale.By(Cash).String() {
			t.Errorf("two returns of %s %s pay %s, and their sale took %s", c.exact, c.in, got, sale.By(Cash))
		}

		payment, err := DebtPayment{Request: request, Amount: Typed(c.paid)}.Reckon(c.in, "Lupe", amount(c.exact), shop)
		if got := said(err, payment.Total); got != c.exact {
			t.Errorf("%s %s in cash pay %s of a debt of %s", c.paid, c.in, got, c.exact)
		}
	}
}
