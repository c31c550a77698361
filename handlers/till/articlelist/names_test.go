package articlelist

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

const (
	wooHeader     = "ID,Type,SKU,Name,Stock,Regular price\n"
	shopifyHeader = "Handle,Title,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n"
)

// newWebShop has a source named after each vendor, and the second WooCommerce "other".
func newWebShop(t testing.TB) *articleShop {
	s := newArticleShop(t)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetShopStocks([]shop.ShopStock{{Source: "woo", Vendor: till.WooCommerce}, {Source: "other", Vendor: till.WooCommerce},
			{Source: "square", Vendor: till.Square}, {Source: "shopify", Vendor: "shopify"}, {Source: "own"}})
	})
	return s
}

// sold is a line of an order.
type sold struct {
	sku, id, name string
	quantity      int
}

func (l sold) payload(order string) string {
	ref := "variant"
	if strings.HasPrefix(order, "woo/") || strings.HasPrefix(order, "other/") {
		ref = "product"
	}
	return fmt.Sprintf(`{"sku":%q,"quantity":%d,"name":%q,"refs":{%q:%q}}`, l.sku, l.quantity, l.name, ref, l.id)
}

// order leaves the tickets of a source's order waiting.
func (s *articleShop) order(id string, lines ...sold) {
	s.Helper()
	var payloads []string
	var tickets []outbox.NewTicket
	for _, l := range lines {
		payloads = append(payloads, l.payload(id))
		tickets = append(tickets, outbox.NewTicket{AggregateID: id, EffectType: outbox.TicketInventorySync, Payload: l.payload(id), Key: outbox.Key(outbox.LedgerInventory, id, l.sku)})
	}
	s.update(func(tx *outbox.Tx) error {
		source, _, _ := strings.Cut(id, "/")
		sale := shop.Sale{OrderID: id, Source: source, CameBy: shop.ByWebhook, State: "held", Cause: "trial", Sale: shop.JSON(`{"line_items":[` + strings.Join(payloads, ",") + `]}`)}
		if err := shop.In(tx).PutSale(sale); err != nil {
			return err
		}
		_, err := tx.InsertTickets(tickets...)
		return err
	})
}

// carryOut settles the waiting tickets, which are of one type, as the relay does. It returns how long that took.
func (s *articleShop) carryOut() time.Duration {
	s.Helper()
	var claim outbox.Claim
	s.update(func(tx *outbox.Tx) (err error) {
		claim, err = tx.Claim(outbox.ClaimRequest{Holder: "test", Lease: time.Minute, Limit: 100})
		return err
	})
	ledgerType := outbox.LedgerInventory
	if claim.Tickets[0].EffectType == outbox.TicketInventoryRelease {
		ledgerType = outbox.LedgerRelease
	}
	began := time.Now()
	err := s.db.UpdateOptimistic(s.Context(), nil, func(tx *outbox.Tx) error {
		_, err := tx.SettleLocal(claim.Token, claim.Tickets, ledgerType)
		return err
	})
	if err != nil {
		s.Fatal(err)
	}
	return time.Since(began)
}

func (s *articleShop) sell(order string, lines ...sold) {
	s.Helper()
	s.order(order, lines...)
	s.carryOut()
}

func (s *articleShop) takeBack(order string, l sold) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: outbox.TicketInventoryRelease, Payload: l.payload(order), Key: outbox.Key(outbox.LedgerRelease, order, l.sku)})
		return err
	})
	s.carryOut()
}

// stocks compares the articles, each as "CODE NAME STOCK". A code that the import made is written as *.
func (s *articleShop) stocks(want string) {
	s.Helper()
	var got []string
	err := each(s.Context(), s.db, func(a till.Article) {
		if strings.HasPrefix(a.SKU, "A-") {
			a.SKU = "*"
		}
		got = append(got, fmt.Sprint(a.SKU, " ", a.Name, " ", a.Stock))
	})
	if err != nil || strings.Join(got, "; ") != want {
		s.Fatalf("the articles are %q (%v), want %q", strings.Join(got, "; "), err, want)
	}
}

// unmatched compares the open lines, each as "NAME SOLD RETURNED PROPOSAL", and returns them.
func (s *articleShop) unmatched(want string) (open []stock.UnmatchedLine) {
	s.Helper()
	s.update(func(tx *outbox.Tx) (err error) {
		open, err = stock.In(tx).UnmatchedLines(stock.LineOpen, 0, 99)
		return err
	})
	var got []string
	for _, u := range open {
		got = append(got, fmt.Sprint(cmp.Or(u.Name, u.SKU), " ", u.Sold, " ", u.Returned, " ", cmp.Or(u.Proposed, &till.Article{Name: "?"}).Name))
	}
	if strings.Join(got, "; ") != want {
		s.Fatalf("the open lines are %q, want %q", strings.Join(got, "; "), want)
	}
	return open
}

func (s *articleShop) match(u stock.UnmatchedLine, m stock.LineMatch) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error { _, err := stock.In(tx).MatchLine(u.ID, m, "test"); return err })
}

func (s *articleShop) count(sku string, quantity till.Typed) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).MoveStock(sku, till.StockAction{ID: string(quantity), Kind: till.Counted, Quantity: quantity}, "test")
		return err
	})
}

func TestOrdersFindImportedArticles(t *testing.T) {
	s := newWebShop(t)
	if p := s.apply(wooHeader + "5,simple,,Tea,10,50"); p.Notes.Has(needMatch) {
		t.Error("an article with an id is said to need a match")
	}
	s.apply("Token,Item Name,SKU,GTIN,Price,Current Quantity Main\nT1,Mug,MUG,96385074,5,10")
	s.apply(shopifyHeader+"cap,Cap,Default Title,,10,9\nhat,Hat,Default Title,HAT,10,9", "neither a SKU nor a shop's id: 1. If your web shop")
	s.sell("woo/1", sold{"product-5", "5", "Tea", 2})
	s.sell("square/1", sold{"T1", "T1", "A name of Square's own", 3})
	s.sell("own/1", sold{"96385074", "", "", 1}, sold{"hat", "", "", 1})
	s.sell("shopify/1", sold{"HAT", "77", "Hat", 1})
	s.sell("shopify/2", sold{"variant-77", "77", "Hat", 1}) // the shop has lost the SKU
	s.takeBack("woo/1", sold{"product-5", "", "", 1})
	s.stocks("* Cap 10; HAT Hat 7; MUG Mug 6; * Tea 9")
	s.unmatched("")
}

func TestArticleOfAnEarlierReleaseHasItsIDInItsCode(t *testing.T) {
	s := newWebShop(t)
	s.put(till.ArticleForm{SKU: till.MadeCode("5"), Name: "Tea", Currency: "MXN"})
	s.put(till.ArticleForm{SKU: till.MadeCode("6"), Name: "Rice", Currency: "MXN"})
	s.sell("woo/1", sold{"product-5", "5", "Tea", 2})
	s.apply(wooHeader+"6,simple,RICE,Rice,10,50", `"new":0,"changed":1`)
	s.stocks("RICE Rice 10; * Tea -2")
}

func TestNewSKURenames(t *testing.T) {
	for _, c := range []struct{ name, first, second string }{
		{"WooCommerce gives a SKU", wooHeader + "5,variation,,Tea,10,5", wooHeader + "5,variation,NEW,Tea,99,5"},
		{"WooCommerce changes it", wooHeader + "5,simple,OLD,Green tea,10,5", wooHeader + "5,simple,NEW,Tea,99,5"},
		{"Square", "Token,Item Name,SKU,Price,Stock\nT,Infusion,OLD,5,10", "Token,Item Name,SKU,Price,Stock\nT,Tea,NEW,5,99"},
		{"Shopify gives a SKU", shopifyHeader + "tea,Tea,Default Title,,10,5", shopifyHeader + "tea,Tea,Default Title,NEW,99,5"},
		{"Shopify changes it", shopifyHeader + "tea,Tea,Default Title,OLD,10,5", shopifyHeader + "tea,Tea,Default Title,NEW,99,5"},
		{"an own sheet, by name", "sku,name,price,stock\n,Tea,5,10", "sku,name,price\nNEW,Tea,5"},
		{"an own sheet, by barcode", "name,price,stock,barcode\nTea,5,10,96385074", "sku,name,price,barcode\nNEW,Tea,5,96385074"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newWebShop(t)
			old := slices.Collect(s.apply(c.first).Changes.All())[0].SKU
			s.order("own/1", sold{old, "", "", 2}) // it waits while the code changes
			s.apply(c.second, `"new":0,"changed":1`, "get a new code: 1", `"applied":true`)
			s.carryOut()
			s.apply(c.second, `"new":0,"changed":0`)
			s.apply("sku,price\n"+old+",6", `"new":0,"changed":1`, `"changed":["price"]`)
			s.put(till.ArticleForm{SKU: old, Name: "Tea"})
			s.stocks("NEW Tea 8")
			s.update(func(tx *outbox.Tx) error {
				scanned, _ := stock.In(tx).ArticlesCoded(old)
				inCart, _ := stock.In(tx).ArticlesWith([]string{old})
				moves, err := stock.In(tx).StockMoves("NEW", 0, 9)
				if len(scanned) != 1 || inCart[old].SKU != "NEW" || len(moves) != 2 || moves[1].SKU != "NEW" {
					t.Errorf("the old code scans as %+v, sells as %+v, and the movements are %+v", scanned, inCart, moves)
				}
				return err
			})
		})
	}
}

func TestCodesPassBetweenArticles(t *testing.T) {
	s := newWebShop(t)
	s.apply(wooHeader + "1,simple,A,Apple,10,5\n2,simple,B,Bean,20,5")
	s.sell("woo/1", sold{"A", "1", "Apple", 2})
	s.apply(wooHeader+"1,simple,B,Apple,0,5\n2,simple,A,Bean,0,5", `"new":0,"changed":2`)
	s.takeBack("woo/1", sold{"A", "1", "Apple", 1})
	s.stocks("B Apple 9; A Bean 20")

	s.apply(wooHeader+"1,simple,B,Apple,0,5\n2,simple,OLD,Bean,0,5\n3,simple,A,Corn,30,5", `"new":1,"changed":1`)
	s.sell("woo/2", sold{"A", "3", "Corn", 5})
	s.stocks("B Apple 9; OLD Bean 20; A Corn 25")

	s.put(till.ArticleForm{SKU: "B", NewSKU: "C", Name: "Apple"})
	s.update(func(tx *outbox.Tx) error {
		if _, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "OLD", NewSKU: "b"}, "test"); err == nil {
			t.Error("an article has taken a code that another still answers to")
		}
		return nil
	})
	s.put(till.ArticleForm{SKU: "C", Name: "Apple", ForgetCodes: []string{"B"}})
	s.put(till.ArticleForm{SKU: "B", Name: "Date"})
	s.stocks("C Apple 9; OLD Bean 20; A Corn 25; B Date 0")
}

func TestOneIDOnTwoArticles(t *testing.T) {
	s := newWebShop(t)
	s.apply(wooHeader+"5,simple,A,Tea,10,5\n5,simple,B,Mug,10,5", "line 3: The id 5 is in line 2 too", `"applied":false`)
	s.apply(wooHeader + "5,simple,A,Tea,10,5\n6,simple,B,Mug,10,5")
	s.sell("woo/1", sold{"A", "5", "Tea", 1})
	const crossed = wooHeader + "5,simple,B,Mug,10,5"
	s.apply(crossed, "The id 5 is that of your article “Tea”, but the code “B” is that of “Mug”", `"applied":false`)
	s.opt.IDs = FollowIDs
	s.apply(crossed)
	s.sell("woo/2", sold{"product-5", "5", "Mug", 2})
	s.stocks("B Mug 8; A Tea 9")

	s.sell("woo/3", sold{"A", "5", "Tea", 1}) // an order is followed by its code, and the id goes with it
	s.sell("woo/4", sold{"product-5", "5", "Tea", 1})
	s.stocks("B Mug 8; A Tea 7")
}

func TestAnotherShopsIDs(t *testing.T) {
	s := newWebShop(t)
	s.apply(wooHeader + "5,simple,,Green tea,10,5\n6,simple,MUG,Blue mug,10,5")
	s.sell("woo/1", sold{"product-5", "5", "Green tea", 1})
	s.sell("other/1", sold{"product-5", "5", "Hammer", 2})
	s.unmatched("Hammer 2 0 ?")

	const foreign = wooHeader + "5,simple,,Hammer,7,5\n6,simple,CAP,Blue cap,7,5"
	s.apply(foreign, "line 2: The id 5 is that of your article “Green tea”", "line 3: The id 6", `"applied":false`)
	s.opt.IDs = IgnoreIDs
	s.apply(foreign, `"new":2,"changed":0`)
	hammer := s.unmatched("Hammer 2 0 Hammer")[0]
	s.match(hammer, stock.LineMatch{SKU: hammer.Proposed.SKU})
	s.sell("other/2", sold{"product-5", "5", "Hammer", 1})
	s.sell("woo/2", sold{"product-5", "5", "Té verde", 1})
	s.stocks("CAP Blue cap 7; MUG Blue mug 10; * Green tea 8; * Hammer 6")
}

func TestMatchBooksWhatWasMissed(t *testing.T) {
	s := newWebShop(t)
	small, medium := sold{"variant-1", "1", "Tee - S", 2}, sold{"variant-2", "2", "Tee - M", 3}
	s.sell("shopify/0", small) // a shop without articles records nothing
	s.apply(shopifyHeader + "tee,Tee,S,,10,5\ntee,,M,,10,5")
	s.unmatched("")
	s.sell("shopify/1", small, medium)
	open := s.unmatched("Tee - M 3 0 Tee - M; Tee - S 2 0 Tee - S")
	s.order("shopify/2", medium) // it has left the shelf before the count, and its ticket is done after it
	s.count(open[0].Proposed.SKU, "20")
	s.sell("shopify/3", small, medium)
	s.takeBack("shopify/1", sold{"variant-2", "2", "", 1})
	s.sell("shopify/4", sold{"TEE-S", "1", "Tee - S", 1}, sold{"variant-3", "3", "Tee", 1})
	s.unmatched("Tee 1 0 ?; Tee - S 1 0 Tee - S; Tee - M 9 1 Tee - M; Tee - S 4 0 Tee - S")
	for range 2 {
		for _, u := range open {
			s.match(u, stock.LineMatch{SKU: u.Proposed.SKU})
		}
		s.stocks("* Tee - M 18; * Tee - S 5")
	}
	s.unmatched("Tee 1 0 ?")
	s.sell("shopify/5", small)
	s.stocks("* Tee - M 18; * Tee - S 3")
}

func TestLinesCloseWhenTheirNamesBecomeKnown(t *testing.T) {
	s := newWebShop(t)
	s.apply("sku,name,price,stock\nTEA,Tea,5,10\nMUG,Mug,5,10\nCAP,Cap,5,10")
	s.sell("woo/1", sold{"product-5", "5", "Tea", 1}, sold{"product-6", "6", "Mug", 2}, sold{"HAT", "7", "Hat", 3}, sold{"NEW", "8", "New", 4})
	s.sell("woo/2", sold{"TEA", "5", "Tea", 1})
	s.apply(wooHeader + "6,simple,MUG,Mug,99,5")
	s.put(till.ArticleForm{SKU: "CAP", NewSKU: "HAT", Name: "Cap"})
	s.put(till.ArticleForm{SKU: "NEW", Name: "New"}) // it was sold before it had any stock here
	s.unmatched("")
	s.stocks("HAT Cap 7; MUG Mug 8; NEW New 0; TEA Tea 8")
}

func TestLineThatIsNoArticle(t *testing.T) {
	s := newWebShop(t)
	s.apply("sku,name,price,stock\nBOX,Box,5,10")
	s.sell("own/1", sold{"WRAP", "", "", 1})
	wrap := s.unmatched("WRAP 1 0 ?")[0]
	s.match(wrap, stock.LineMatch{NoStock: true})
	s.sell("own/2", sold{"WRAP", "", "", 2})
	s.unmatched("")
	s.match(wrap, stock.LineMatch{SKU: "box"})
	s.sell("own/3", sold{"WRAP", "", "", 3})
	s.stocks("BOX Box 4")
}

// WooCommerce gives every deleted product the id 0.
func TestLinesWithoutIDOrName(t *testing.T) {
	s := newWebShop(t)
	s.apply("sku,name,price,stock\nTEA,Tea,5,10")
	for i, name := range []string{"Tea", "Mug", "", ""} {
		s.sell(fmt.Sprint("woo/", i), sold{"product-0", "0", name, 1})
	}
	open := s.unmatched("product-0 1 0 ?; product-0 1 0 ?; Mug 1 0 ?; Tea 1 0 Tea")
	s.match(open[0], stock.LineMatch{SKU: "TEA"})
	s.sell("woo/9", sold{"product-0", "0", "", 1})
	s.stocks("TEA Tea 9")
}

func TestProposalAmongManyArticles(t *testing.T) {
	s := newWebShop(t)
	file := "sku,name,price\nZ,Zinc bucket large,5\n"
	for i := range 2100 {
		file += fmt.Sprintf("S%d,Salsa %[1]d,5\n", i)
	}
	s.apply(file)
	s.sell("own/1", sold{"X", "", "Large bucket, zinc", 1})
	s.unmatched("Large bucket, zinc 1 0 Zinc bucket large")
}

// BenchmarkMatchLines prints how long the transaction takes that settles an order of five lines among 100,000 articles:
// one by its code, two by imported ids, one by a barcode, and one that names no article.
func BenchmarkMatchLines(b *testing.B) {
	s := newWebShop(b)
	file := []byte("ID,Type,SKU,Name,Stock,Regular price,GTIN\n")
	for i := range MostArticles {
		file = fmt.Appendf(file, "%d,simple,S%[1]d,Article %[1]d,50,5,75%011[1]d\n", i+1)
	}
	s.apply(string(file))
	var spent time.Duration
	orders := 0
	for b.Loop() {
		orders++
		var lines []sold
		for i, sku := range []string{"S%d", "product-%d", "product-%d", "75%011d", "unknown-%d"} {
			n := (orders*5+i)*7919%MostArticles + 1
			lines = append(lines, sold{fmt.Sprintf(sku, n), fmt.Sprint(n + i/3*MostArticles), fmt.Sprint("Article ", n), 1})
		}
		s.order(fmt.Sprint("woo/", orders), lines...)
		spent += s.carryOut()
	}
	b.ReportMetric(spent.Seconds()*1000/float64(orders), "ms/order")
}
