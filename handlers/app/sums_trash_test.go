package app_test

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

// trashShop has one order at WooCommerce, of mugs at 100 that are paid on delivery.
type trashShop struct {
	*stockShop
	createdAt string
}

func (s *trashShop) now() string { return s.env.Now().UTC().Format("2006-01-02T15:04:05") }

// version is the order's next message. reduced is the JSON of how many mugs the shop counts as out.
func (s *trashShop) version(status string, mugs int, reduced, fields string) string {
	time.Sleep(2 * time.Second) // the shop's times are whole seconds
	return fmt.Sprintf(`{%s"id":7,"status":%q,"customer_id":0,"payment_method":"cod","currency":"MXN","date_created_gmt":%q,
		"date_modified_gmt":%q,"total":"%d00.00","refunds":[],"line_items":[{"id":1,"product_id":5,"sku":"MUG","quantity":%[5]d,
		"total":"%[5]d00.00","total_tax":"0","meta_data":[{"key":"_reduced_stock","value":%s}]}]}`,
		fields, status, s.createdAt, s.now(), mugs, reduced)
}

func (s *trashShop) deliver(message string) {
	s.ask("POST", here+"/webhooks/wc/orders", message)
	s.settle()
}

func TestSumsOfAnOrderInTheTrash(t *testing.T) {
	testrun.Slow(t, "several shops")
	const source = "[[source]]\nname = 'wc'\npreset = 'woocommerce'\nsignature = 'none'\ncredit = false\nown-sales = true\n"
	for name, c := range map[string]struct {
		script func(*trashShop)
		sales  string
		out    int
	}{
		"it is the first news of a raise": {func(s *trashShop) {
			s.deliver(s.version("trash", 4, `"4"`, ""))
		}, "400.00", 4},
		"it is the first news of a reopening": {func(s *trashShop) {
			s.deliver(s.version("cancelled", 2, "null", ""))
			reopened := s.version("processing", 2, `"2"`, "")
			s.deliver(s.version("trash", 2, `"2"`, ""))
			s.deliver(reopened)
		}, "200.00", 2},
		"it was cancelled in comanda": {func(s *trashShop) {
			s.ask("POST", here+"/api/orders/wc%2F7/acts", `{"id":"A1","do":"cancel","reason":"asked"}`)
			s.settle()
			s.deliver(s.version("trash", 2, `"2"`, ""))
		}, "0.00", 0},
		"it was cancelled at the shop": {func(s *trashShop) {
			s.deliver(s.version("cancelled", 2, "null", ""))
			s.deliver(s.version("trash", 2, "null", ""))
		}, "0.00", 0},
		"it was cancelled, and a restocked line keeps its count of 0": {func(s *trashShop) {
			const restocked = `"0"},{"key":"_restock_refunded_items","value":"2"`
			s.deliver(s.version("cancelled", 2, restocked, ""))
			s.deliver(s.version("trash", 2, restocked, ""))
		}, "0.00", 0},
		"its payment had failed, which restocks nothing": {func(s *trashShop) {
			paid := fmt.Sprintf(`"date_paid_gmt":%q,`, s.createdAt)
			s.deliver(s.version("failed", 2, `"2"`, paid))
			s.deliver(s.version("trash", 2, `"2"`, paid))
		}, "0.00", 2},
	} {
		t.Run(name, func(t *testing.T) {
			inStockShop(t, source, func(shop *stockShop) {
				own := keepings[0]
				s := &trashShop{stockShop: shop}
				s.stockUp(own)
				s.createdAt = s.now()
				s.deliver(s.version("processing", 2, `"2"`, ""))
				c.script(s)
				got := s.sums("year")
				got.cost = cmp.Or(got.cost, "0.00")
				want := reportedSums{day: "0.00", sales: c.sales, cost: fmt.Sprint(c.out, ".00")}
				if got != want {
					s.Errorf("got %+v, want %+v", got, want)
				}
				s.hasMugs(own, 100-c.out)
			})
		})
	}
}
