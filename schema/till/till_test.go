package till

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"comanda/schema/money"
)

func amount(text string) money.Amount {
	a, err := money.Parse(text)
	if err != nil {
		panic(err)
	}
	return a
}

var shelf = map[string]Article{
	"P": {SKU: "P", Name: "Pan", Unit: Piece, Price: new(amount("19.99")), Currency: "MXN", TaxRate: amount("16")},
	"K": {SKU: "K", Name: "Queso", Unit: Kilo, Price: new(amount("133.00")), Currency: "MXN"},
	"V": {SKU: "V", Name: "Varios", Unit: Piece, Currency: "MXN"},
	"Y": {SKU: "Y", Name: "Cha", Unit: Kilo, Price: new(amount("333")), Currency: "JPY"},
}

// said is a result, or the code of its refusal.
func said(err error, result ...any) string {
	var r *Refusal
	if errors.As(err, &r) {
		return strings.TrimSpace(string(r.Code) + " " + r.Amount)
	}
	return strings.TrimSpace(fmt.Sprintln(result...))
}

func TestPrice(t *testing.T) {
	for lines, want := range map[string]string{ // quantity, total and tax
		`{"sku":"P","quantity":3}`:                        "3 59.97 8.27",
		`{"sku":"K","quantity":"0.125"}`:                  "0.125 16.63 0.00", // 16.625: a half goes up
		`{"sku":"K","quantity":"0.125","discount":"50%"}`: "0.125 8.31 0.00",  // rounded twice it would be 8.32
		`{"sku":"K","quantity":"1,250"}`:                  "1.25 166.25 0.00",
		`{"sku":"K","amount":"20"}`:                       "0.15 20.00 0.00",
		`{"sku":"P","price":"1,234.50","discount":"4,5"}`: "1 1230.00 169.66",
		`{"sku":"P","discount":"100 %"}`:                  "1 0.00 0.00",
		`{"sku":"Y","quantity":"0.5"}`:                    "0.5 167 0",
		`{"name":"Flete","price":"116","tax_rate":"16"}`:  "1 116.00 16.00",

		`{"sku":"P","quantity":"0.5"}`:           "whole_pieces",
		`{"sku":"P","amount":"20"}`:              "whole_pieces",
		`{"sku":"K","quantity":"0.0005"}`:        "bad_quantity 99999",
		`{"sku":"K","quantity":"0"}`:             "bad_quantity 99999",
		`{"sku":"K","quantity":-1}`:              "bad_quantity 99999",
		`{"sku":"K","quantity":"7501234567893"}`: "scanned",
		`{"sku":"K","amount":"0.01"}`:            "bad_quantity 99999",
		`{"sku":"P","price":"1,000"}`:            "bad_amount",
		`{"sku":"P","price":"1.005"}`:            "bad_amount",
		`{"sku":"P","discount":"20"}`:            "bad_discount 19.99",
		`{"sku":"P","discount":"101%"}`:          "bad_discount 19.99",
		`{"sku":"V"}`:                            "no_price",
		`{"sku":"P"},{"sku":"Y"}`:                "two_currencies",
		`{"price":"1"}`:                          "bad_request",
		``:                                       "bad_lines 500",

		`{"sku":"K","price":"9999999999","quantity":"99999"}`: "bad_amount",
		`{"sku":"K","price":"0.01","amount":"9999999999"}`:    "bad_quantity 99999",
	} {
		var c Cart
		if err := json.Unmarshal([]byte(`{"id":"1","line_items":[`+lines+`]}`), &c); err != nil {
			t.Fatal(err)
		}
		e, err := c.Price(shelf, Shop{Currency: "MXN"})
		l := append(e.Lines, Line{})[0]
		if got := said(err, l.Quantity, e.Total, l.Tax); got != want {
			t.Errorf("%s: %s, want %s", lines, got, want)
		}
	}
}

func TestPay(t *testing.T) {
	for asked, want := range map[string]string{ // the total and the offers; the payments, rounding and change
		"22.90 cash=":               "[{cash 23.00}] 0.10 0.00",
		"22.70 cash=50":             "[{cash 22.50}] -0.20 27.50",
		"22.75 cash=23":             "[{cash 23.00}] 0.25 0.00",
		"22.90 cash=22.90":          "[{cash 22.90}] 0.00 0.00",
		"22.90 cash=22.50":          "short 0.50",
		"22.90 card=10 cash=20":     "[{cash 13.00} {card 10.00}] 0.10 7.00",
		"22.90 cash=10.20 account=": "[{cash 10.20} {account 12.70}] 0.00 0.00",
		"22.90 card=22.80":          "short 0.10",
		"22.90 card=10 transfer=13": "overpaid 22.90",
		"22.90 cash=30 card=":       "overpaid 22.90",
		"22.90 cash= card=":         "bad_request",
		"22.90 cheque=":             "bad_way",
		"22.90":                     "short 23.00",
		"0.00":                      "[] 0.00 0.00",
		"900.00 cash=100000":        "[{cash 900.00}] 0.00 99100.00",
		"9000000.00 cash=10000000":  "[{cash 9000000.00}] 0.00 1000000.00",
		"22.90 cash=75010000":       "scanned",
	} {
		words := strings.Fields(asked)
		e, _ := Request{ID: "1"}.Entry(Sale, "MXN")
		e.Total = amount(words[0])
		var offers []Offer
		for _, word := range words[1:] {
			way, typed, _ := strings.Cut(word, "=")
			offers = append(offers, Offer{Way(way), Typed(typed)})
		}
		err := e.Pay(offers, Shop{CashStep: amount("0.50")})
		if got := said(err, e.Payments, e.Rounding, e.Change); got != want {
			t.Errorf("%s: %s, want %s", asked, got, want)
		}
	}
}

// A sale that comes back in any pieces leaves nothing: no money in any way, no tax, and no rounding.
func TestReturnsAddUp(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	grams := func(n int) Typed { return Typed(fmt.Sprintf("%d.%03d", n/1000, n%1000)) }
	for range 200 {
		shop, left := Shop{Currency: "MXN", CashStep: amount([]string{"0", "0.50", "1"}[random.IntN(3)])}, 300+random.IntN(3000)
		cart := Cart{Request: Request{ID: "1"}, Lines: []CartLine{{Name: "Queso", Price: "133.37", Quantity: grams(left), TaxRate: "16", Discount: Typed(fmt.Sprint(random.IntN(50), "%"))}}}
		sale, err := cart.Price(nil, shop)
		if err == nil {
			card := money.Whole(random.Int64N(20))
			exactCoins := Typed(sale.Total.Sub(card).String())
			err = sale.Pay([]Offer{{Card, Typed(card.String())}, {Cash, []Typed{"", exactCoins}[random.IntN(2)]}}, shop)
		}
		sums, tax := Sums{}.Plus(sale), sale.Lines[0].Tax
		var returns []Entry
		for sale.Lines[0].Unit = Kilo; left > 0 && err == nil; {
			part := min(left, 1+random.IntN(900))
			var back Entry
			if back, err = (Back{Request: cart.Request, Lines: []BackLine{{Line: 1, Quantity: grams(part)}}}).Reckon(sale, returns, Debt{}, shop); err == nil {
				left, returns, sums, tax = left-part, append(returns, back), sums.Plus(back), tax.Sub(back.Lines[0].Tax)
			}
		}
		if err != nil || !tax.IsZero() || !sums.Net("").IsZero() || !sums.Net(Card).IsZero() || !sums.Net(Cash).IsZero() {
			t.Fatalf("%v: %v, with %s of tax left: %v", cart.Lines, err, tax, sums)
		}
	}
}

func TestInvisibleCharactersAreNotKept(t *testing.T) {
	for form, want := range map[[2]string]string{{"A", "a\u202ecba"}: "acba", {"A", "\u200b"}: "A", {"A", "می\u200cخواهم"}: "می\u200cخواهم", {"A\u200b", "a"}: "bad_id"} {
		a, err := ArticleForm{Name: form[1]}.Patch().New(form[0], "MXN")
		if got := said(err, a.Name); got != want {
			t.Errorf("%+q: %+q, want %+q", form, got, want)
		}
	}
	_, err := CashAction{Request: Request{ID: "1"}, Kind: CashOut, Amount: "1", Note: "\u200b"}.Reckon(Drawer{Currency: "MXN"})
	if got := said(err); got != string(NoReason) {
		t.Errorf("an invisible reason: %s", got)
	}
}

func TestNumbers(t *testing.T) {
	for typed, want := range map[string]string{
		"KDRTV-12": "KDRTV-12", " kdrtv12 ": "KDRTV-12", "KDRTV'012": "KDRTV-12", "KDRTVR3": "KDRTV-R3", "KDRTV-Z1": "KDRTV-Z1",
		"KDRTV-0": "", "KDRTV-Q1": "", "ORDER-12": "", "7501234567893": "",
	} {
		if n, _ := ParseNumber(typed); n.String() != want {
			t.Errorf("%q is %q, want %q", typed, n, want)
		}
	}
	for id, want := range map[string]bool{"sale-KDRTV-12": true, "sale-KDRTV-012": false, "sale-KDRTV-R1": false, "KDRTV-12": false} {
		if _, is := NumberOf(id); is != want {
			t.Errorf("%q is a sale's: %v", id, is)
		}
	}
}
