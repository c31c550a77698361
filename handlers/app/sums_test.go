package app_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

// reportedSums are the figures of Day and Reports.
type reportedSums struct{ day, sales, cost string }

func (s *stockShop) sums(period ...string) reportedSums {
	s.Helper()
	var report struct {
		Days  []struct{ Net string } `json:"by_currency"`
		Sales []struct{ Total, Cost string }
	}
	text := s.command(slices.Concat([]string{"report"}, period, []string{"--json"})...)
	if err := json.Unmarshal([]byte(text), &report); err != nil {
		s.Fatal(err, text)
	}
	if len(report.Days) != 1 || len(report.Sales) != 1 {
		s.Fatal(text)
	}
	return reportedSums{report.Days[0].Net, report.Sales[0].Total, report.Sales[0].Cost}
}

var shirtPrices = map[string]int{"LONG": 116, "SAME": 116, "SHORT": 87, "SILK": 145}

// exchangeShop has one order at Shopify, with one piece in each line. Every shirt costs the shop 10.
type exchangeShop struct {
	*stockShop
	paidAt   string
	skus     []string
	returned map[string]bool
	refunds  []string
}

func moneySet(amount int) string {
	side := fmt.Sprintf(`{"amount":"%d.00","currency_code":"MXN"}`, amount)
	return fmt.Sprintf(`{"shop_money":%[1]s,"presentment_money":%[1]s}`, side)
}

func (s *exchangeShop) add(sku string) { s.skus = append(s.skus, sku) }

// refund records a shirt that came back, money that went back, or both.
func (s *exchangeShop) refund(sku, restock string, amount int) {
	var line, transaction string
	if sku != "" {
		s.returned[sku] = true
		line = fmt.Sprintf(`{"line_item_id":%d,"quantity":1,"restock_type":%q,"line_item":{"sku":%q},"subtotal_set":%s}`,
			1+slices.Index(s.skus, sku), restock, sku, moneySet(shirtPrices[sku]))
	}
	if amount != 0 {
		transaction = fmt.Sprintf(`{"kind":"refund","status":"success","amount":"%d.00","currency":"MXN"}`, amount)
	}
	s.refunds = append(s.refunds, fmt.Sprintf(`{"id":%d,"refund_line_items":[%s],"transactions":[%s]}`, 1+len(s.refunds), line, transaction))
}

// send delivers the order as it stands, and then once more as a newer version.
func (s *exchangeShop) send(status string, outstanding int) {
	var total, current int
	var lines []string
	for i, sku := range s.skus {
		kept := 1
		if s.returned[sku] {
			kept = 0
		}
		total += shirtPrices[sku]
		current += kept * shirtPrices[sku]
		lines = append(lines, fmt.Sprintf(`{"id":%d,"variant_id":%[1]d,"sku":%q,"quantity":1,"current_quantity":%d,"price_set":%s}`,
			1+i, sku, kept, moneySet(shirtPrices[sku])))
	}
	var remarks [2]int
	for i := range remarks {
		s.ask("POST", here+"/webhooks/fy/orders", fmt.Sprintf(`{"id":7,"processed_at":%q,"created_at":%[1]q,"updated_at":%q,"financial_status":%q,
			"taxes_included":true,"total_price_set":%s,"current_total_price_set":%s,"total_outstanding":"%d.00","line_items":[%s],"refunds":[%s]}`,
			s.paidAt, s.env.Now().UTC().Format(time.RFC3339), status, moneySet(total), moneySet(current), outstanding,
			strings.Join(lines, ","), strings.Join(s.refunds, ",")))
		s.settle()
		remarks[i] = s.number(`SELECT count(*) FROM remarks`)
	}
	if remarks[0] != remarks[1] {
		s.Errorf("a repeated version was booked: %v remarks", remarks)
	}
}

func (s *exchangeShop) asks(want string) {
	s.Helper()
	var statement struct {
		Questions []struct{ Topic, Amount string }
	}
	if err := json.Unmarshal([]byte(s.ask("GET", here+"/api/orders/fy%2F7/statement", "")), &statement); err != nil {
		s.Fatal(err)
	}
	if got := fmt.Sprint(statement.Questions); got != want {
		s.Errorf("the questions are %s, want %s", got, want)
	}
}

// agrees checks that Day and Reports have the same money, and the stock and the cost the same pieces.
func (s *exchangeShop) agrees(kept, piecesOut int) {
	s.Helper()
	want := reportedSums{day: fmt.Sprint(kept, ".00"), sales: fmt.Sprint(kept, ".00"), cost: fmt.Sprint(10*piecesOut, ".00")}
	got := s.sums("year")
	got.cost = cmp.Or(got.cost, "0.00")
	out := s.number(`SELECT sum(100 - stock) FROM articles`)
	if got != want || out != piecesOut {
		s.Errorf("got %+v with %d pieces out, want %+v with %d\n%s", got, out, want, piecesOut, s.command("sql", "SELECT says, word, names, amount FROM remarks"))
	}
	s.asks("[]")
}

var exchanges = map[string]func(*exchangeShop){
	"cheaper, and then goodwill": func(s *exchangeShop) {
		s.add("SHORT")
		s.refund("LONG", "return", 29)
		s.send("partially_refunded", 0)
		s.agrees(87, 1)
		s.refund("", "", 10)
		s.send("partially_refunded", 0)
		s.agrees(77, 1)
	},
	"cheaper, with the money last": func(s *exchangeShop) {
		s.add("SHORT")
		s.send("partially_paid", 87)
		s.refund("LONG", "return", 0)
		s.send("paid", -29)
		s.asks("[{cheaper 29.00}]")
		s.refund("", "", 29)
		s.send("partially_refunded", 0)
		s.agrees(87, 1)
		s.refund("", "", 10)
		s.send("partially_refunded", 0)
		s.agrees(77, 1)
	},
	"cheaper, with the new shirt last": func(s *exchangeShop) {
		s.refund("LONG", "no_restock", 29)
		s.send("partially_refunded", -87)
		s.add("SHORT")
		s.send("partially_refunded", 0)
		s.agrees(87, 2)
	},
	"even": func(s *exchangeShop) {
		s.add("SAME")
		s.refund("LONG", "return", 0)
		s.send("paid", 0)
		s.agrees(116, 1)
	},
	"even, of a damaged shirt": func(s *exchangeShop) {
		s.add("SAME")
		s.refund("LONG", "no_restock", 0)
		s.send("paid", 0)
		s.agrees(116, 2)
	},
	"dearer, and then all back": func(s *exchangeShop) {
		s.add("SILK")
		s.refund("LONG", "return", 0)
		s.send("partially_paid", 29)
		s.agrees(116, 1)
		s.send("paid", 0)
		s.agrees(145, 1)
		if statement := s.ask("GET", here+"/api/orders/fy%2F7/statement", ""); !strings.Contains(statement, `"left":"116.00"`) {
			s.Errorf("more than the first payment can be refunded: %s", statement)
		}
		s.refund("SILK", "return", 145)
		s.send("refunded", 0)
		s.agrees(0, 0)
	},
	"cheaper, and then dearer": func(s *exchangeShop) {
		s.add("SHORT")
		s.refund("LONG", "return", 29)
		s.send("partially_refunded", 0)
		s.add("SILK")
		s.refund("SHORT", "return", 0)
		s.send("partially_refunded", 58)
		s.asks("[{dearer 58.00}]")
		s.send("partially_refunded", 0)
		s.agrees(145, 1)
	},
	"a further shirt is paid, and the first comes back": func(s *exchangeShop) {
		s.add("SHORT")
		s.send("paid", 0)
		s.agrees(203, 2)
		s.refund("LONG", "return", 116)
		s.send("partially_refunded", 0)
		s.agrees(87, 1)
	},
	"no exchange: the shop keeps a fee": func(s *exchangeShop) {
		s.refund("LONG", "return", 100)
		s.send("partially_refunded", 0)
		s.agrees(16, 0)
	},
}

func TestSumsAgreeAfterAnExchangeAtShopify(t *testing.T) {
	testrun.Slow(t, "several shops")
	const source = "[[source]]\nname = 'fy'\npreset = 'shopify'\nsignature = 'none'\ncredit = false\nown-sales = true\n"
	for name, exchange := range exchanges {
		t.Run(name, func(t *testing.T) {
			inStockShop(t, source, func(shop *stockShop) {
				for sku, price := range shirtPrices {
					shop.ask("PUT", here+"/api/articles/"+sku, fmt.Sprintf(`{"name":%q,"price":"%d","cost":"10","currency":"MXN"}`, sku, price))
					shop.ask("POST", here+"/api/articles/"+sku+"/stock", fmt.Sprintf(`{"id":%q,"kind":"received","quantity":"100"}`, sku))
				}
				s := &exchangeShop{stockShop: shop, paidAt: shop.env.Now().UTC().Format(time.RFC3339), skus: []string{"LONG"}, returned: map[string]bool{}}
				s.send("paid", 0)
				exchange(s)
			})
		})
	}
}

// costsMugs checks that the reports have the cost of so many mugs, at 1 each.
func (s *stockShop) costsMugs(want int) {
	s.Helper()
	today := s.env.Now().UTC()
	around := s.sums("day", today.AddDate(0, 0, -2).Format(time.DateOnly), "--through", today.AddDate(0, 0, 2).Format(time.DateOnly))
	if cmp.Or(around.cost, "0.00") != fmt.Sprint(want, ".00") {
		s.Fatalf("the reports have %+v, and %d mugs are out\n%s", around, want, s.command("sql", "SELECT order_id, says, word, names FROM remarks"))
	}
}
