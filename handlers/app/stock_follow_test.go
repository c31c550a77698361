package app_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/handlers/settings/target"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const (
	refundOfAmount = "[refund]\npreset = 'woocommerce'\namend = ''\nrestocks = ''\nrecord = ''\n" + atShop
	refundAndCash  = "[refund]\npreset = 'woocommerce'\nwith = { record = 'woocommerce_payments' }\n" + atShop
)

// releaseBeside puts every article straight back to its product, as the preset does for some card plug-ins.
var releaseBeside = func() string {
	preset, _ := target.Merged("release", map[string]any{"preset": "woocommerce"})
	refs := strings.Replace(fmt.Sprint(preset["refs"]), "if $goods.restock and", "if false and", 1)
	return "[release]\npreset = 'woocommerce'\nrefs = '''" + refs + "'''\n"
}()

// keeping is one answer to who keeps the stock.
type keeping struct {
	name, tables string
	keeper       string // "comanda", "shop" or "other"
}

var keepings = []keeping{
	{"comanda, refunds by line", refundByLine, "comanda"},
	{"comanda, refunds by amount", refundOfAmount, "comanda"},
	{"the shop, all through the order", refundByLine + stockAt + atShop + releaseAt + atShop, "shop"},
	{"the shop, releases beside the order", refundByLine + stockAt + atShop + releaseBeside + atShop, "shop"},
	{"the shop, all beside the order", refundOfAmount + stockAt + atShop + releaseBeside + atShop, "shop"},
	{"another warehouse", refundByLine + stockAt + atOther + releaseAt + atOther, "other"},
	{"comanda, cash recorded", refundAndCash, "comanda"},
	{"the shop, cash recorded", refundAndCash + stockAt + atShop + releaseAt + atShop, "shop"},
}

// inKeptShop runs a test on a shop whose keeper has 100 mugs.
func inKeptShop(t *testing.T, k keeping, test func(*stockShop)) {
	t.Helper()
	inStockShop(t, k.tables, func(s *stockShop) {
		s.stockUp(k)
		test(s)
	})
}

// inKeptShopOfEitherEngine is inKeptShop for a test that never lets time pass. On PostgreSQL it runs by the real clock, since
// a connection that listens would stop that of a bubble.
func inKeptShopOfEitherEngine(t *testing.T, k keeping, test func(*stockShop)) {
	t.Helper()
	if !pgtest.On() {
		inKeptShop(t, k, test)
		return
	}
	s := &stockShop{rig: newRigOfEitherEngine(t)}
	s.db = storetest.Path(t)
	s.server = storetest.Client(t, s.db)
	s.open(k.tables)
	testrun.Await(t, "the start", func() bool {
		conn, err := s.dial(t.Context(), "tcp", strings.TrimPrefix(here, "http://"))
		return err == nil && conn.Close() == nil
	})
	time.Sleep(time.Second) // an order of the start's own second would be from before the go-live
	s.stockUp(k)
	test(s)
}

func (s *stockShop) stockUp(k keeping) {
	s.ask("PUT", here+"/api/articles/MUG", `{"name":"Taza","price":"116.00","cost":"1","currency":"MXN"}`)
	if k.keeper == "comanda" {
		s.ask("POST", here+"/api/articles/MUG/stock", `{"id":"first","kind":"received","quantity":"100"}`)
	}
}

// number is the result of a query.
func (s *stockShop) number(query string) (n int) {
	db := s.server
	if db == nil {
		db = storetest.Client(s, s.db)
		defer db.Close()
	}
	if err := db.QueryRow(query).Scan(&n); err != nil {
		s.Fatal(err)
	}
	return n
}

// level is the keeper's figure of mugs.
func (s *stockShop) level(k keeping) (mugs int) {
	switch k.keeper {
	case "shop":
		_, mugs = s.shop.mug()
	case "other":
		_, mugs = s.other.mug()
	default:
		mugs = s.number(`SELECT stock FROM articles`)
	}
	return mugs
}

// hasMugs checks the keeper's figure, and that no ticket waits for a person.
func (s *stockShop) hasMugs(k keeping, want int) {
	s.Helper()
	got, chores := s.level(k), s.number(`SELECT count(*) FROM outbox WHERE status IN ('review', 'dead')`)
	if got != want || chores != 0 {
		s.Fatalf("%s has %d mugs, want %d\n%s%s", k.keeper, got, want, s.command("sql", "SELECT idempotency_key, status, detail, payload FROM outbox"),
			s.command("sql", "SELECT order_id, says, word, names FROM remarks"))
	}
}

// change is an act of the shop's staff. It returns the message that tells of it.
func (s *stockShop) change(number int, fields string) (message string) {
	s.shopsLead += 2 * time.Second // the shop's times are whole seconds
	now := s.env.Now().Add(s.shopsLead).UTC().Format("2006-01-02T15:04:05")
	return s.shop.call("PUT", fmt.Sprint("orders/", number), fmt.Sprintf(`{%s"date_modified_gmt":%q}`, fields, now))
}

func (s *stockShop) edit(number, mugs int) (message string) {
	mug, _ := s.shop.mug()
	return s.change(number, fmt.Sprintf(`"line_items":[{"id":1,"sku":"MUG","product_id":%d,"variation_id":0,"quantity":%d,"total":"%[2]d00.00"}],`, mug, mugs))
}

func (s *stockShop) setStatus(number int, status string) (message string) {
	return s.change(number, fmt.Sprintf(`"status":%q,`, status))
}

// button gives one mug back with the shop's own button.
func (s *stockShop) button(number, amount int, restock bool) (message string) {
	s.shop.call("POST", fmt.Sprint("orders/", number, "/refunds"),
		fmt.Sprintf(`{"amount":"%d.00","api_restock":%t,"line_items":[{"id":1,"quantity":1,"refund_total":"%[1]d.00"}]}`, amount, restock))
	return s.change(number, "")
}

func (s *stockShop) hear(message string) {
	s.Helper()
	s.ask("POST", here+"/webhooks/shop/orders", message)
	s.settle()
}

// shelfOrder is one order of five mugs, as a person who watches the shelf would count it.
type shelfOrder struct {
	*stockShop
	keeping
	dice   *rand.Rand
	id     int
	untold []string // messages that are still on their way

	listed     int // on the shop's order
	returned   int // in any way
	restocked  int // of returned: they stand on the shelf
	unrecorded int // of returned: the shop has no record of them
	mirrored   int // of unrecorded: staff have taken them off the order
	damaged    int // of returned: comanda took them back without restocking, while it showed the order as going on
	cancelled  bool
	shownEnded bool // comanda has heard of that
	editUntold bool
	amounts    int // each refund has an amount of its own, so that none is taken for another's copy
}

func (o *shelfOrder) out() int {
	if o.cancelled {
		return o.damaged
	}
	return o.listed + o.mirrored - o.restocked
}

// tell delivers the messages in any order, and some of them twice.
func (o *shelfOrder) tell() {
	o.untold = append(o.untold, o.change(o.id, ""))
	o.dice.Shuffle(len(o.untold), func(i, j int) { o.untold[i], o.untold[j] = o.untold[j], o.untold[i] })
	for _, message := range append(o.untold, o.untold[0]) {
		o.hear(message)
	}
	o.untold, o.editUntold, o.shownEnded = nil, false, o.cancelled
}

// act does one thing at either side, and says what. It returns "" if the order does not allow the act that it drew.
func (o *shelfOrder) act() string {
	left := o.listed + o.mirrored - o.returned
	restock := o.dice.IntN(4) > 0
	switch act := o.dice.IntN(10); {
	case act < 2 && left > 1:
		return o.returnHere("cash", restock)
	case act == 2 && left > 1 && !o.cancelled:
		return o.returnHere("gateway", restock)
	case act == 3 && left > 1 && !o.cancelled:
		o.amounts++
		o.untold = append(o.untold, o.button(o.id, o.amounts, restock))
		o.noteReturn(restock)
		return fmt.Sprint("the shop's button, restock ", restock)
	case act == 4 && left > 1 && !o.cancelled:
		o.mirrored = min(o.mirrored+1, o.unrecorded)
		return o.editTo(o.listed - 1)
	case act == 5 && !o.cancelled:
		o.mirrored = max(o.mirrored-1, 0)
		return o.editTo(o.listed + 1)
	case act == 6 && !o.cancelled:
		o.untold = append(o.untold, o.setStatus(o.id, "cancelled"))
		o.cancelled = true
		return "cancel"
	case act > 6 && o.cancelled:
		o.untold = append(o.untold, o.setStatus(o.id, "processing"))
		o.cancelled = false
		return "reopen"
	case act == 9 && !o.cancelled:
		o.untold = append(o.untold, o.setStatus(o.id, "trash"))
		if o.dice.IntN(2) == 0 {
			o.tell()
		}
		o.untold = append(o.untold, o.setStatus(o.id, "processing"))
		return "trash, and back"
	}
	return ""
}

func (o *shelfOrder) noteReturn(restock bool) {
	o.returned++
	if restock {
		o.restocked++
	}
}

func (o *shelfOrder) editTo(mugs int) string {
	if o.unrecorded > 0 { // whether an edit mirrors a return goes by the versions that comanda sees
		defer o.tell()
	}
	o.listed, o.editUntold = mugs, true
	o.untold = append(o.untold, o.edit(o.id, mugs))
	return fmt.Sprint("edit to ", mugs)
}

var asksBeforeSend = regexp.MustCompile(`(instead|doubt):\d+:\d+`)

// returnHere gives one mug back in comanda, which may not have heard of a cancellation yet.
func (o *shelfOrder) returnHere(way string, restock bool) string {
	if o.editUntold || !o.cancelled {
		o.tell()
	}
	o.amounts++
	order, id := fmt.Sprint("shop/", o.id), fmt.Sprint("R", o.amounts)
	args := []string{"order", "refund", order, fmt.Sprint(o.amounts, ".00"), "--id", id, "--article", "MUG=1", "--yes", fmt.Sprint("--restock=", restock)}
	if way == "cash" {
		args = append(args, "--way", "cash")
	}
	o.do(args...)
	if question := asksBeforeSend.FindString(o.command("order", "money", order)); question != "" {
		o.do("order", "answer", order, question, "no", "--id", "no"+id, "--yes")
	}
	o.noteReturn(restock)
	cashUnrecorded := way == "cash" && !strings.HasPrefix(o.tables, refundAndCash)
	if cashUnrecorded || strings.HasPrefix(o.tables, refundOfAmount) {
		o.unrecorded++
	}
	if !restock && !o.shownEnded {
		o.damaged++
	}
	o.untold = append(o.untold, o.change(o.id, ""))
	return fmt.Sprint("return by ", way, ", restock ", restock)
}

// Whatever is done to an order at either side, and however its messages arrive, the keeper's figure is the shelf's once they
// are in, the reports have the cost of the mugs that are out, and no ticket waits for a person.
func TestStockFollowsAnyOrderOfActs(t *testing.T) {
	testrun.Slow(t, "seeded acts")
	orders, acts := testrun.Size(3, testrun.FullSize(6, 12)), 8
	for seed, k := range keepings {
		t.Run(k.name, func(t *testing.T) {
			inKeptShopOfEitherEngine(t, k, func(s *stockShop) {
				dice, shelf := rand.New(rand.NewPCG(uint64(seed), 2)), 100
				for number := 1; number <= orders; number++ {
					o := &shelfOrder{stockShop: s, keeping: k, dice: dice, id: number, listed: 5, amounts: 10}
					s.sell(s.shop, "shop", number)
					for done := 0; done < acts; done++ {
						did := o.act()
						if did == "" {
							continue
						}
						s.Log("order ", number, ": ", did)
						if dice.IntN(2) == 0 {
							o.tell()
							s.hasMugs(k, shelf-o.out())
							s.costsMugs(100 - shelf + o.out())
						}
					}
					o.tell()
					shelf -= o.out()
					s.hasMugs(k, shelf)
					s.costsMugs(100 - shelf)
					if receipt := s.command("receipt", fmt.Sprint("shop/", number)); strings.Contains(receipt, "contradiction") {
						s.Fatal(receipt)
					}
				}
			})
		})
	}
}

// Staff enter a cash return at the shop too, and leave its box for restocking ticked.
func TestAReturnThatStaffRecordAtTheShopRestocksOnce(t *testing.T) {
	testrun.Slow(t, "several shops")
	for _, k := range keepings[:6] { // in the others comanda makes that record itself
		t.Run(k.name, func(t *testing.T) {
			inKeptShop(t, k, func(s *stockShop) {
				s.sell(s.shop, "shop", 7)
				s.do("order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--way", "cash", "--yes")
				s.shop.call("POST", "orders/7/refunds", `{"amount":"116.00","api_refund":false,"line_items":[{"id":1,"quantity":1,"refund_total":"116.00"}]}`)
				s.hear(s.change(7, ""))
				s.hasMugs(k, 96)
			})
		})
	}
}

func TestAnArticleWithoutSKUThatIsAddedAndRemovedComesBack(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inKeptShop(t, keepings[0], func(s *stockShop) {
		s.command("articles", "import", s.write("export.csv", "ID,Type,SKU,Name,Stock,Regular price\n12,simple,,Plato,10,90\n"), "--currency", "MXN", "--yes")
		s.sell(s.shop, "shop", 7)
		s.hear(s.change(7, `"line_items":[{"id":2,"sku":"","product_id":12,"variation_id":0,"quantity":1,"total":"90.00"}],`))
		s.says("plates=9", "sql", "SELECT 'plates=' || stock FROM articles WHERE name = 'Plato'")
		s.hear(s.edit(7, 5))
		s.says("plates=10", "sql", "SELECT 'plates=' || stock FROM articles WHERE name = 'Plato'")
	})
}

func TestALineThatIsSentAfterAllLeavesItsRestockedPart(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	other := keepings[5]
	inKeptShop(t, other, func(s *stockShop) {
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		s.button(7, 100, true)
		s.hear(s.button(7, 116, false))
		s.says("line=dead", "sql", "SELECT 'line=' || status FROM outbox WHERE id = 1")
		s.ask("POST", here+"/api/tickets/1/retry", `{"confirm":"send again","reason":"the rest is packed"}`)
		s.do("targets", "resume", "inventory")
		s.hasMugs(other, 96)
	})
}

func TestOnlyACancellationPutsAnOrderBack(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		for number, status := range []string{"trash", "on-hold", "failed", "refunded"} {
			s.sell(s.shop, "shop", 1+number)
			s.hear(s.setStatus(1+number, status))
		}
		s.hasMugs(own, 80)
		s.hear(s.setStatus(1, "cancelled"))
		s.hasMugs(own, 85)
		s.says("1 released", "receipt", "shop/1")
		s.shop.keepsNoStock = true // so its lines show no count, as after any cancellation
		s.shop.call("POST", "orders/1/refunds", `{"amount":"638.00"}`)
		s.hear(s.setStatus(1, "refunded"))
		s.hasMugs(own, 85)
	})
}

func TestAChangeWaitsForItsLine(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	other := keepings[5]
	inKeptShop(t, other, func(s *stockShop) {
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		s.hear(s.edit(7, 3))
		s.hasMugs(other, 100)

		// An order that is cancelled before its payment loses its line, and takes its pieces when it is reopened.
		s.change(8, `"payment_method":"cod",`)
		s.shop.call("PUT", "orders/8", `{"total":"638.00","customer_id":0,"date_paid_gmt":null,"date_created_gmt":"`+s.env.Now().UTC().Format("2006-01-02T15:04:05")+`"}`)
		s.hear(s.edit(8, 2))
		s.hear(s.setStatus(8, "cancelled"))
		s.do("targets", "resume", "inventory")
		s.hasMugs(other, 97)
		s.hear(s.setStatus(8, "processing"))
		s.hasMugs(other, 95)
		s.do("order", "refund", "shop/8", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--way", "cash", "--yes")
		s.hasMugs(other, 96)

		// The shop restocks a mug before the line has gone out.
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 9)
		s.hear(s.button(9, 116, true))
		s.do("targets", "resume", "inventory")
		s.hasMugs(other, 92)
		s.says("waits=0", "sql", "SELECT 'waits=' || count(*) FROM stock_waits")
	})
}

// People have corrected the stock for what a shop did before the upgrade, and its list may tell of that again.
func TestChangesFromBeforeTheUpgradeMoveNothing(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		old := s.button(7, 116, true)
		storetest.Exec(s, s.db, fmt.Sprint("UPDATE shop_stocks SET followed_since = ", s.env.Now().Add(s.shopsLead).UnixMilli()))
		s.hear(old)
		s.hasMugs(own, 95)
		s.hear(s.setStatus(7, "cancelled"))
		s.hasMugs(own, 99)
	})
}

func TestAnArticleWithoutStockAtTheShopIsNoChore(t *testing.T) {
	testrun.Slow(t, "two shops")
	for _, k := range keepings[2:4] {
		inKeptShop(t, k, func(s *stockShop) {
			s.shop.keepsNoStock = true
			var sale struct {
				Number  string
				OrderID string `json:"order_id"`
			}
			answer := s.ask("POST", here+"/api/till/sales", `{"id":"s1","line_items":[{"sku":"MUG"}],"payments":[{"way":"cash"}]}`)
			if err := json.Unmarshal([]byte(answer), &sale); err != nil {
				s.Fatal(err)
			}
			s.settle()
			s.ask("POST", here+"/api/till/returns", `{"id":"r1","sale":"`+sale.Number+`","all":true,"restock":true}`)
			s.sell(s.shop, "shop", 7)
			s.do("order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--way", "cash", "--yes")
			s.hasMugs(k, 95) // the stand-in's checkout counts all the same
			s.says("unkept=3", "sql", "SELECT 'unkept=' || count(*) FROM ledger WHERE how = 'unkept'")
			s.says("stock not moved", "receipt", sale.OrderID)
		})
	}
}

// A shop that keeps no stock can't say whether a refund has restocked, so the pieces that it names are back.
func TestRefundsOfAShopWithoutStockPutTheirPiecesBack(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.shop.keepsNoStock = true
		s.sell(s.shop, "shop", 7)
		s.do("order", "refund", "shop/7", "100.00", "--id", "damaged", "--article", "MUG=1", "--yes")
		s.hear(s.button(7, 116, false))
		s.hasMugs(own, 96)
	})
}

func TestARefundOfAnUncountedArticleLetsItsLineGo(t *testing.T) {
	testrun.Slow(t, "two shops")
	for _, k := range []keeping{keepings[0], keepings[5]} {
		inKeptShop(t, k, func(s *stockShop) {
			s.shop.keepsNoStock = true
			s.command("targets", "pause", "inventory")
			s.sell(s.shop, "shop", 7)
			s.hear(s.button(7, 116, true))
			s.hasMugs(k, 100)
			s.do("targets", "resume", "inventory")
			s.hasMugs(k, 96)
		})
	}
}

func TestACancelledAndRefundedOrderLosesItsWaitingLine(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		refund := func(number int, amount string) {
			s.shop.call("POST", fmt.Sprint("orders/", number, "/refunds"), `{"amount":"`+amount+`"}`)
		}
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		refund(7, "638.00")
		s.hear(s.setStatus(7, "cancelled"))
		s.hasMugs(own, 100)

		// The line stays with a person while some money is left.
		s.sell(s.shop, "shop", 8)
		s.hear(s.setStatus(8, "cancelled"))
		refund(8, "600.00")
		s.hear(s.change(8, ""))
		s.says("dead=1", "sql", "SELECT 'dead=' || count(*) FROM outbox WHERE status = 'dead'")
		refund(8, "38.00")
		s.hear(s.setStatus(8, "refunded"))
		s.do("targets", "resume", "inventory")
		s.hasMugs(own, 100)
		s.says("waits=0", "sql", "SELECT 'waits=' || count(*) FROM stock_waits")
		s.says("questions=0", "sql", "SELECT 'questions=' || count(*) FROM questions")
	})
}

// WooCommerce takes all pieces of a reopened order, also those that a refund has restocked. An edit undoes that.
func TestAReopenedOrderLeavesItsRestockedPieces(t *testing.T) {
	testrun.Slow(t, "several shops")
	for _, k := range keepings[1:4] {
		t.Run(k.name, func(t *testing.T) {
			inKeptShopOfEitherEngine(t, k, func(s *stockShop) {
				s.sell(s.shop, "shop", 7)
				s.hear(s.button(7, 116, true))
				for range 2 {
					s.hear(s.setStatus(7, "cancelled"))
					s.hasMugs(k, 100)
					s.hear(s.setStatus(7, "processing"))
					s.hear(s.change(7, ""))
					s.hasMugs(k, 96)
				}
				s.hear(s.button(7, 100, true))
				s.hasMugs(k, 97)
				s.hear(s.edit(7, 6))
				s.hasMugs(k, 96)
			})
		})
	}
}

// The shop's cancellation puts back all five mugs, also the one that came back broken.
func TestACancellationLeavesDamagedPiecesOut(t *testing.T) {
	testrun.Slow(t, "several shops")
	for _, k := range keepings {
		t.Run(k.name, func(t *testing.T) {
			inKeptShopOfEitherEngine(t, k, func(s *stockShop) {
				s.sell(s.shop, "shop", 7)
				s.do("order", "refund", "shop/7", "116.00", "--id", "broken", "--article", "MUG=1", "--way", "cash", "--yes")
				s.hear(s.setStatus(7, "cancelled"))
				s.hasMugs(k, 99)
				s.do("order", "refund", "shop/7", "115.00", "--id", "whole", "--article", "MUG=1", "--restock", "--way", "cash", "--yes")
				s.hasMugs(k, 99)
				s.hear(s.setStatus(7, "processing"))
				s.hasMugs(k, 96)
			})
		})
	}
}

func TestACancellationFromBeforeTheUpgradeTakesNothingOut(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	atShop := keepings[2]
	inKeptShop(t, atShop, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		s.do("order", "refund", "shop/7", "116.00", "--id", "broken", "--article", "MUG=1", "--way", "cash", "--yes")
		storetest.Exec(s, s.db, fmt.Sprint("UPDATE shop_stocks SET followed_since = ", s.env.Now().Add(time.Hour).UnixMilli()))
		s.hear(s.setStatus(7, "cancelled"))
		s.hasMugs(atShop, 100)
	})
}

func TestALineOfOwnStockGoesWhateverCameBack(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		s.button(7, 100, true)
		s.hear(s.button(7, 116, false))
		s.do("order", "refund", "shop/7", "90.00", "--id", "broken", "--article", "MUG=1", "--way", "cash", "--yes")
		s.do("targets", "resume", "inventory")
		s.hasMugs(own, 96)
	})
}

// The order's last message is that of its refund, and only its count shows that it was reopened.
func TestACountTellsOfAReopeningThatWasMissed(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		s.hear(s.setStatus(7, "cancelled"))
		s.setStatus(7, "processing")
		s.button(7, 638, true)
		s.hear(s.setStatus(7, "refunded"))
		s.hasMugs(own, 96)
	})
}

// The goods are on comanda's shelf as soon as the refund has stopped. The shop's own figure gets them with the refund.
func TestARetriedRefundRestocksAShopThatHadNoRelease(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		s.shop.failNext("reject")
		s.do("order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--yes")
		id, _ := s.ticket("part_refund:shop/7:R")
		s.do("tickets", "retry", id)
		s.hear(s.change(7, ""))
		s.hasMugs(own, 96)
		s.hasStock(s.shop, 96)
	})
}

func TestAFullRefundBeforeTheCancellationLeavesNoQuestion(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		s.shop.call("POST", "orders/7/refunds", `{"amount":"638.00"}`)
		s.hear(s.setStatus(7, "refunded"))
		s.says("questions=1", "sql", "SELECT 'questions=' || count(*) FROM questions")
		s.hear(s.setStatus(7, "cancelled"))
		s.hasMugs(own, 100)
		s.says("questions=0", "sql", "SELECT 'questions=' || count(*) FROM questions")
	})
}

func TestTheTillPaysForALoweredOrderWithoutGoods(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[6]
	inKeptShop(t, own, func(s *stockShop) {
		pay := func(id, total string) string {
			_, answer := s.try("POST", here+"/api/till/returns", fmt.Sprintf(`{"id":%q,"sale":"shop/7","total":%q,"restock":true}`, id, total))
			return answer
		}
		has := func(text, want string) {
			s.Helper()
			if !strings.Contains(text, want) {
				s.Fatalf("%s lacks %s", text, want)
			}
		}
		s.sell(s.shop, "shop", 7)
		has(pay("r1", "116.00"), "name the articles")
		s.edit(7, 4)
		s.hear(s.change(7, `"total":"522.00",`))
		has(s.ask("GET", here+"/api/till/sales?q=shop/7", ""), `"beyond":"116.00"`)
		has(s.ask("GET", here+"/attention", ""), `/refund?amount=116.00&amp;order=shop%2F7`)
		has(pay("r2", "116.01"), "only 116.00 MXN")
		has(pay("r3", "116.00"), `"total":"116.00"`)
		s.settle()
		s.hear(s.change(7, ""))
		has(pay("r4", "1.00"), "name the articles")
		s.hasMugs(own, 96)
		s.says("questions=0", "sql", "SELECT 'questions=' || count(*) FROM questions")
		has(s.ask("POST", here+"/api/till/returns", mugAtTill), `"note":"1 × Taza"`)

		s.sell(s.shop, "shop", 8) // its customer has got the difference in another way
		s.edit(8, 4)
		s.hear(s.change(8, `"total":"522.00",`))
		question := regexp.MustCompile(`cheaper:\d+`).FindString(s.command("order", "money", "shop/8"))
		s.do("order", "answer", "shop/8", question, "seen", "--id", "seen", "--yes")
		_, answer := s.try("POST", here+"/api/till/returns", `{"id":"r5","sale":"shop/8","total":"116.00"}`)
		has(answer, "name the articles")
	})
}

// The cancellation has put all five mugs back, so the warehouse hears nothing of one that is given back afterwards.
func TestAReturnPutsBackNoMoreThanIsOut(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	other := keepings[5]
	inKeptShop(t, other, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		s.hear(s.setStatus(7, "cancelled"))
		s.do("order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--way", "cash", "--yes")
		s.hasMugs(other, 100)
		s.says("releases=1", "sql", "SELECT 'releases=' || count(*) FROM outbox WHERE idempotency_key LIKE 'release:%'")
	})
}

func TestADeletedRefundLeavesNoCountBehind(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keepings[0]
	inKeptShop(t, own, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		s.hear(s.button(7, 116, false))
		s.shop.deleteRefunds()
		s.hear(s.edit(7, 7))
		s.hasMugs(own, 93)
	})
}

// Shopify takes refunded pieces out of its lines, and says in each refund whether it has restocked them.
func TestOwnStockFollowsShopify(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	own := keeping{keeper: "comanda", tables: "[[source]]\nname = 'fy'\npreset = 'shopify'\nsignature = 'none'\ncredit = false\nown-sales = true\n"}
	inKeptShop(t, own, func(s *stockShop) {
		paidAt := s.env.Now().UTC()
		var refunds []string
		tell := func(mugs int, cancelledAt string) {
			s.ask("POST", here+"/webhooks/fy/orders", fmt.Sprintf(`{"id":7,"financial_status":"paid","processed_at":%q,"created_at":%[1]q,"updated_at":%q,
				"cancelled_at":%s,"total_price_set":{"presentment_money":{"amount":"580.00","currency_code":"MXN"}},"refunds":[%s],
				"line_items":[{"id":1,"sku":"MUG","variant_id":3,"quantity":5,"current_quantity":%d}]}`,
				paidAt.Format(time.RFC3339), s.env.Now().UTC().Format(time.RFC3339), cancelledAt, strings.Join(refunds, ","), mugs))
			s.settle()
		}
		refund := func(mugs int, restock, transactions string) {
			refunds = append(refunds, fmt.Sprintf(`{"id":%d,"transactions":[%s],"refund_line_items":[{"line_item_id":1,"quantity":%d,"restock_type":%q,
				"line_item":{"id":1,"sku":"MUG","variant_id":3}}]}`, 1+len(refunds), transactions, mugs, restock))
		}
		const paidBack = `{"kind":"refund","status":"success","amount":"116.00","currency":"MXN"}`
		tell(5, "null")
		refund(1, "return", paidBack)
		tell(4, "null")
		s.hasMugs(own, 96)
		refund(1, "no_restock", paidBack)
		tell(3, "null")
		s.hasMugs(own, 96)
		refund(1, "cancel", "") // an edit
		tell(2, "null")
		s.hasMugs(own, 97)
		refund(2, "cancel", "")
		tell(0, `"2091-03-04T13:00:00Z"`)
		s.hasMugs(own, 99)
	})
}

// Pruning erases the letters that tell how a return has reached the shop.
func TestAPrunedLetterMovesNoStock(t *testing.T) {
	testrun.Slow(t, "several shops")
	for _, k := range []keeping{keepings[2], keepings[3], keepings[5]} {
		t.Run(k.name, func(t *testing.T) {
			inKeptShop(t, k, func(s *stockShop) {
				way := map[string][]string{"shop": {"--way", "cash"}}[k.keeper]
				s.sell(s.shop, "shop", 7)
				s.do(append([]string{"order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--yes"}, way...)...)
				if k.keeper == "shop" {
					s.hear(s.setStatus(7, "cancelled"))
				}
				s.hear(s.change(7, ""))
				before := s.level(k)
				s.exec(`UPDATE outbox SET wire_body = NULL, wire_head = '{"for":""}' WHERE wire_key IS NOT NULL`)
				s.hear(s.button(7, 10, false))
				s.hasMugs(k, before)
			})
		})
	}
}
