package app_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

const (
	refundByLine = "[refund]\npreset = 'woocommerce'\nrecord = ''\n" + atShop
	stockAt      = "[inventory]\npreset = 'woocommerce'\n"
	releaseAt    = "[release]\npreset = 'woocommerce'\n"
	twoMugs      = `{"event_id":"E","order_id":"OWN","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"MUG","quantity":2}]}`
)

func TestOnlyTheOrdersOfOthersMoveAShopsStock(t *testing.T) {
	testrun.Slow(t, "two shops")
	second := "[[source]]\nname = 'second'\npreset = 'woocommerce'\nsignature = 'none'\ncredit = false\nown-sales = true\n" + atOther
	inStockShop(t, second+stockAt+atShop+releaseAt+atShop, func(s *stockShop) {
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		s.says("inventory taken for 1 line by the shop itself", "receipt", "shop/7")
		s.says("left to the shop, which has moved this stock itself", "order", "show", "shop/7")
		s.command("targets", "resume", "inventory")
		s.sell(s.other, "second", 7)
		s.hasStock(s.shop, 90)
		s.command("credit", "set", "C", "100", "MXN")
		s.ask("POST", here+"/webhooks/orders", twoMugs)
		s.ask("PUT", here+"/api/articles/MUG", `{"name":"Taza","price":"20.00","currency":"MXN"}`)
		s.ask("POST", here+"/api/till/sales", `{"id":"s1","line_items":[{"sku":"MUG"}],"payments":[{"way":"cash"}]}`)
		s.settle()
		s.hasStock(s.shop, 87)
		s.do("order", "refund", "second/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--yes")
		s.hasStock(s.shop, 88)
	})
}

func TestAShopThatTakesNoStockHasItMovedAndReleased(t *testing.T) {
	testrun.Slow(t, "two shops")
	inStockShop(t, refundByLine+stockAt+atShop+"takes-stock = false\n"+releaseAt+atShop, func(s *stockShop) {
		s.sell(s.shop, "shop", 7)
		s.hasStock(s.shop, 90) // the stand-in's checkout has taken 5 too
		s.do("order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--yes")
		s.hasStock(s.shop, 91)
	})
}

func TestALineThatWaitsFollowsTheNewSettings(t *testing.T) {
	testrun.Slow(t, "two starts")
	inStockShop(t, stockAt+atOther, func(s *stockShop) {
		s.command("targets", "pause", "inventory")
		s.sell(s.shop, "shop", 7)
		s.stop()
		s.serve(stockAt + atShop)
		s.do("targets", "resume", "inventory")
		s.says("by the shop itself", "receipt", "shop/7")
		s.stop()
		s.serve(stockAt + atOther)
		s.sell(s.shop, "shop", 8)
		s.hasStock(s.shop, 90)
		s.hasStock(s.other, 95)
	})
}

func TestOwnLevelsFollowARefundThatRestocks(t *testing.T) {
	testrun.Slow(t, "two shops")
	inStockShop(t, refundByLine, func(s *stockShop) {
		s.ask("PUT", here+"/api/articles/MUG", `{"name":"Taza","price":"20.00","currency":"MXN"}`)
		s.sell(s.shop, "shop", 7)
		s.do("order", "refund", "shop/7", "232.00", "--id", "R", "--article", "MUG=2", "--restock", "--yes")
		s.hasStock(s.shop, 97)
		s.says("-3", "sql", "SELECT stock FROM articles")
	})
}

// The shop tells of our release as a refund of 0, and its gateway of our refund without our key.
func TestTheEchoesOfAReturnCountOnce(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	const gateway = "[[source]]\nname = 'gateway'\nsignature = 'none'\ncredit = false\nown-sales = true\nmap = 'news(.)'\n"
	inStockShop(t, gateway+refundByLine+releaseAt+atShop, func(s *stockShop) {
		s.shop.call("PUT", "orders/7", `{"transaction_id":"ch_7"}`)
		s.sell(s.shop, "shop", 7)
		s.giveBack(7, "R1", "cash", true)
		s.tell(s.shop, "shop", 7)
		s.do("order", "refund", "shop/7", "232.00", "--id", "R2", "--article", "MUG=2", "--restock", "--yes")
		s.ask("POST", here+"/webhooks/gateway/orders", `{"payment":"ch_7","refund":"re_1","state":"succeeded","is":"done","amount":"232.00","currency":"MXN"}`)
		s.settle()
		s.says("gateway gateway", "sql", "SELECT teller || ' ' || source FROM movements WHERE order_id = 'shop/7' AND gateway_id = 're_1'")
		s.do("order", "refund", "shop/7", "290.00", "--id", "R3", "--article", "MUG=2", "--restock", "--yes")
		s.hasStock(s.shop, 100)
	})
}

func TestAfterARestoreAPersonIsAskedAboutReturnedStock(t *testing.T) {
	testrun.Slow(t, "a restore")
	settings := refundByLine + stockAt + atShop + releaseAt + atShop
	inStockShop(t, settings, func(s *stockShop) {
		if strings.HasPrefix(s.db, "postgres") {
			s.Skip("a backup is a file")
		}
		s.sell(s.shop, "shop", 7)
		s.command("targets", "pause", "refund")
		s.do("order", "refund", "shop/7", "116.00", "--id", "R", "--article", "MUG=1", "--restock", "--yes")
		s.command("backup", s.dir+"/backup.db")
		s.do("targets", "resume", "refund")
		s.stop()
		s.command("restore", s.dir+"/backup.db")
		s.serve(settings)
		s.command("targets", "resume", "refund")
		time.Sleep(3 * time.Minute)
		s.says("may have put these articles back", "sql", "SELECT idempotency_key, status, detail FROM outbox")
		s.hasStock(s.shop, 96)
	})
}

// stockSetting says where a setting has goods taken and put back, beside the shop's own checkout.
type stockSetting struct {
	tables                          string
	otherTakes, otherGets, shopGets bool
	byHand                          bool // goods that no refund puts back are left to a person
}

var stockSettings = []stockSetting{
	{tables: stockAt + atShop + releaseAt + atShop, shopGets: true},
	{tables: stockAt + atShop, shopGets: true, byHand: true},
	{tables: stockAt + atOther + releaseAt + atOther, otherTakes: true, otherGets: true},
	{tables: stockAt + atShop + releaseAt + atOther, otherGets: true},
}

var refundFates = []string{"paid", "lose", "cash", "button", "reject retry", "reject discard", "reject settle", "decline retry", "decline discard",
	"slow", "slow restart", "frozen"}

// Whatever becomes of their refunds, returned goods go back into each stock once, and are said to be back only then.
func TestStockGoesBackOnce(t *testing.T) {
	testrun.Long(t, "seeded returns")
	for seed, setting := range stockSettings {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inStockShop(t, refundByLine+setting.tables, func(s *stockShop) {
				dice, fates := rand.New(rand.NewPCG(uint64(seed), 1)), slices.Clone(refundFates)
				dice.Shuffle(len(fates), func(i, j int) { fates[i], fates[j] = fates[j], fates[i] })
				for n := range len(fates) / 3 {
					s.returnThrice(setting, 7+n, fates[3*n:][:3], dice)
				}
			})
		})
	}
}

func (s *stockShop) returnThrice(setting stockSetting, number int, fates []string, dice *rand.Rand) {
	order, back, paid := fmt.Sprint("shop/", number), 0, 0
	_, shop := s.shop.mug()
	_, other := s.other.mug()
	afterCancelling := shop
	s.sell(s.shop, "shop", number)
	count := func(when bool, n int) int { return map[bool]int{true: n}[when] }
	for i, fate := range fates {
		id, restock := fmt.Sprint("R", i), dice.IntN(5) > 0
		s.Log(order, id, fate, restock)
		s.giveBack(number, id, fate, restock)
		release, status := s.ticket("release:" + order + ":MUG:" + id)
		atOnce := slices.Contains([]string{"paid", "lose", "slow", "slow restart", "frozen"}, fate)
		sent := atOnce || strings.HasSuffix(fate, "retry")
		if paid += count(sent || fate == "button", 1); s.shop.paidOut(number) != paid {
			s.Fatalf("%d refunds are paid out, want %d", s.shop.paidOut(number), paid)
		}
		asked := restock && setting.byHand && !atOnce && fate != "button" // the shop tells that its button has restocked
		if asked != (status == "review") {
			s.Fatalf("the release is %q", status)
		}
		if asked {
			s.says("not in stock again yet", "order", "money", order)
			s.shop.call("POST", fmt.Sprint("orders/", number, "/refunds"), `{"amount":"0","api_refund":false,"line_items":[{"id":1,"quantity":1,"refund_total":"0"}]}`)
			s.do("tickets", "settle", release, "--reason", "it is on the shelf")
		}
		back += count(restock, 1)
		shopIsKeeper := setting.shopGets && !setting.otherTakes
		afterCancelling -= count(shopIsKeeper && !restock, 1) // a damaged mug stays out
		if dice.IntN(2) == 0 {
			s.tell(s.shop, "shop", number)
		}
		byShop := fate == "button" || (setting.otherTakes && sent)
		shop += count(restock && (setting.shopGets || byShop), 1)
		s.hasStock(s.shop, shop-5)
		s.hasStock(s.other, other-count(setting.otherTakes, 5)+count(setting.otherGets, back))
		if money := s.command("order", "money", order); strings.Count(money, "; back into stock") != back {
			s.Fatalf("%d returns are back:\n%s", back, money)
		}
	}
	s.shop.call("PUT", fmt.Sprint("orders/", number), `{"status":"cancelled"}`)
	s.tell(s.shop, "shop", number)
	s.hasStock(s.shop, afterCancelling)
	if receipt := s.command("receipt", order); strings.Contains(receipt, "contradiction") {
		s.Error(receipt)
	}
}

// giveBack returns one mug, and has its refund meet a fate.
func (s *stockShop) giveBack(number int, id, fate string, restock bool) {
	order := fmt.Sprint("shop/", number)
	args := []string{"order", "refund", order, "116.00", "--id", id, "--article", "MUG=1", "--yes", fmt.Sprint("--restock=", restock)}
	fault, then, _ := strings.Cut(fate, " ")
	switch fault {
	case "cash":
		s.do(append(args, "--way", "cash")...)
		return
	case "button":
		s.command("targets", "pause", "refund")
		s.do(args...)
		s.shop.call("POST", fmt.Sprint("orders/", number, "/refunds"), fmt.Sprintf(`{"amount":"116.00","api_restock":%t,"line_items":[{"id":1,"quantity":1,"refund_total":"100.00"}]}`, restock))
		s.do("targets", "resume", "refund")
		question := instead.FindString(s.command("order", "money", order))
		s.do("order", "answer", order, question, "yes", "--id", "yes"+id, "--yes")
		s.tell(s.shop, "shop", number) // only the order says whether the button has restocked
		return
	}
	s.shop.failNext(fault)
	s.do(args...)
	ticket, _ := s.ticket("part_refund:" + order + ":" + id)
	if then == "restart" {
		s.stop()
		s.serve(s.settings)
	}
	if fault != "paid" && fault != "reject" {
		time.Sleep(3 * time.Minute)
	}
	if fault == "decline" {
		s.do("tickets", "resolve", ticket, "--not-happened", "--reason", "the gateway has none")
	}
	switch then {
	case "retry":
		s.do("tickets", "retry", ticket)
	case "discard":
		s.do("tickets", "discard", ticket, "--reason", "given up")
	case "settle":
		s.do("tickets", "settle", ticket, "--way", "cash", "--reason", "at the counter")
	}
}

var instead = regexp.MustCompile(`instead:\d+:\d+`)
