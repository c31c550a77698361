package vendors

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

type object = map[string]any

// wooLine is a line of an order in cents. Its sums are by the id of their tax, and 0 is the net amount.
type wooLine struct {
	kind     string
	quantity int
	sums     [3]int
}

var percentOfTax = [3]int{0, 16, 8}

func (l wooLine) tax() int   { return l.sums[1] + l.sums[2] }
func (l wooLine) gross() int { return l.sums[0] + l.tax() }

func decimal(cents int) string { return fmt.Sprintf("%.2f", float64(cents)/100) }
func cents(amount float64) int { return int(math.Round(amount * 100)) }

func (l wooLine) shown(id int) object {
	return object{"id": id, "sku": fmt.Sprint("S", id), "quantity": l.quantity, "total": decimal(l.sums[0]),
		"subtotal":  decimal(l.sums[0] + 500), // before a coupon
		"taxes":     []object{{"id": 1, "total": decimal(l.sums[1])}, {"id": 2, "total": decimal(l.sums[2])}},
		"meta_data": []object{{"key": "_refunded_item_id", "value": fmt.Sprint(id)}}}
}

// wooBooks is an order with the refunds that a preset has sent for it.
type wooBooks struct {
	*rig
	left      []wooLine // by id
	moneyLeft int
	refunds   []object
}

func newWooBooks(t *testing.T, r *rig, lines []wooLine) *wooBooks {
	b := &wooBooks{rig: r, refunds: []object{}}
	order := object{"currency": "USD"}
	for id, l := range lines {
		others, _ := order[l.kind].([]object)
		order[l.kind] = append(others, l.shown(id))
		b.left = append(b.left, l)
		b.moneyLeft += l.gross()
	}
	order["total"] = decimal(b.moneyLeft)
	text, err := json.Marshal(order)
	check(t, err)
	r.asked = string(text)
	return b
}

// refund books the preset's request, checks that its lines add up and overdraw nothing, and returns their tax.
func (b *wooBooks) refund(t *testing.T, amount int, articles ...string) (tax int) {
	t.Helper()
	earlier, err := json.Marshal(b.refunds)
	check(t, err)
	b.also = string(earlier)
	b.giveBack(decimal(amount), "", articles...)
	letter, err := b.letter(t)
	check(t, err)
	var sent struct {
		Lines []struct {
			ID, Quantity int
			Net          float64 `json:"refund_total,string"`
			Taxes        []struct {
				ID  int
				Sum float64 `json:"refund_total,string"`
			} `json:"refund_tax"`
		} `json:"line_items"`
	}
	check(t, json.Unmarshal(letter.Body, &sent))

	var shown []object
	var gross, pieces int
	for _, l := range sent.Lines {
		back := wooLine{quantity: -l.Quantity, sums: [3]int{-cents(l.Net)}}
		for _, one := range l.Taxes {
			back.sums[one.ID] = -cents(one.Sum)
		}
		for i, before := range b.left[l.ID].sums {
			after := before + back.sums[i]
			if after < min(before, 0) || after > max(before, 0) {
				t.Fatalf("line %d had %d left, and now has %d: %s", l.ID, before, after, letter.Body)
			}
			b.left[l.ID].sums[i] = after
		}
		shown = append(shown, back.shown(l.ID))
		gross -= back.gross()
		tax -= back.tax()
		pieces += l.Quantity
	}
	isBarePart := len(articles) == 0 && amount < b.moneyLeft
	if (isBarePart && len(shown) > 0) || (!isBarePart && gross != amount) || pieces != len(articles) {
		t.Fatalf("the lines have %d pieces for %d: %s\norder: %s", pieces, gross, letter.Body, b.asked)
	}
	b.moneyLeft -= amount
	b.refunds = append(b.refunds, object{"amount": decimal(amount), "line_items": shown})
	return tax
}

func randomLine(random *rand.Rand, kind string, quantity int) wooLine {
	l := wooLine{kind: kind, quantity: quantity, sums: [3]int{1000 + random.IntN(30000)}}
	tax := random.IntN(3)
	l.sums[tax] += l.sums[0] * percentOfTax[tax] / 100
	return l
}

func TestWooCommerceLinesAddUpToTheRefund(t *testing.T) {
	r := newRig(t, "refund/woocommerce")
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			percentOff := 10 * random.IntN(3)
			discount := wooLine{kind: "fee_lines"}
			var lines []wooLine
			for range 3 {
				l := randomLine(random, "line_items", 1+random.IntN(3))
				for i, sum := range l.sums {
					discount.sums[i] -= sum * percentOff / 100
				}
				lines = append(lines, l)
			}
			for _, kind := range []string{"shipping_lines", "fee_lines"} {
				if random.IntN(2) == 0 {
					lines = append(lines, randomLine(random, kind, 0))
				}
			}
			b := newWooBooks(t, r, append(lines, discount))

			ofOnePiece := func(sum int) int { return sum * (100 - percentOff) / 100 / lines[0].quantity }
			tax := b.refund(t, ofOnePiece(lines[0].gross()), article("S0", 1, ""))
			if want := ofOnePiece(lines[0].tax()); tax < want-2 || tax > want+2 {
				t.Errorf("a piece at its price has a tax of %d, want %d", tax, want)
			}
			b.refund(t, 1+random.IntN(b.moneyLeft-100), article("S1", 1, ""))
			if random.IntN(2) == 0 {
				b.refund(t, b.moneyLeft/3)
			}
			b.refund(t, b.moneyLeft, article("S2", 1, ""))
			for id, l := range b.left {
				if l.tax() != 0 {
					t.Errorf("a tax of %d stays on line %d", l.tax(), id)
				}
			}
		})
	}
}

func TestWooCommerceRefundsTheTaxThatWasPaid(t *testing.T) {
	r := newRig(t, "refund/woocommerce")
	coffees := wooLine{"line_items", 3, [3]int{30000, 4800}}
	for name, c := range map[string]struct {
		other       wooLine
		amount, tax int
	}{
		"a taxed discount":    {wooLine{"fee_lines", 0, [3]int{-3000, -480}}, 10440, 1440},
		"an untaxed discount": {wooLine{"fee_lines", 0, [3]int{-3000}}, 10600, 1600},
		"a part of a fee":     {wooLine{"fee_lines", 0, [3]int{3000}}, 12600, 1600},
		"half the shipping":   {wooLine{"shipping_lines", 0, [3]int{5000, 0, 400}}, 14300, 1800},
	} {
		b := newWooBooks(t, r, []wooLine{coffees, c.other})
		if tax := b.refund(t, c.amount, article("S0", 1, "")); tax != c.tax {
			t.Errorf("%s: the tax is %d, want %d", name, tax, c.tax)
		}
	}

	line := wooLine{"line_items", 1, [3]int{1004, 161}} // 1.6064 before rounding
	b := newWooBooks(t, r, []wooLine{line, line})
	r.asked = strings.Replace(r.asked, `"total":"23.30"`, `"total":"23.29","total_tax":"3.21"`, 1)
	b.moneyLeft = 2329
	if tax := b.refund(t, 2329); tax != 321 {
		t.Errorf("an order that is rounded as a whole gets a tax of %d back, want 321", tax)
	}
}

func TestAnOddLineOfAnEarlierRefundStopsNoRefund(t *testing.T) {
	r := newRig(t, "refund/woocommerce")
	piece := wooLine{"line_items", 1, [3]int{10000, 1600}}
	for _, field := range []string{"quantity", "total", "taxes", "meta_data"} {
		for _, value := range []any{"-1", "abc", "1e999", nil, true, []any{"x", object{"id": 1, "total": "x"}}} {
			t.Run(fmt.Sprint(field, "=", value), func(t *testing.T) {
				odd := wooLine{quantity: -1, sums: [3]int{-5000, -800}}.shown(0)
				odd[field] = value
				b := newWooBooks(t, r, []wooLine{piece, piece})
				b.refunds = []object{{"amount": "58.00", "line_items": []any{odd, "no line"}}}
				if tax := b.refund(t, 11600, article("S1", 1, "")); tax != 1600 {
					t.Errorf("the tax is %d, want 1600", tax)
				}
			})
		}
	}
}
