package console

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// waitingBesideASentOne is the order A, of which comanda has sent 300, while another refund of 300 waits.
func waitingBesideASentOne(t *testing.T, change ...func(*Options)) *testShop {
	s := newShop(t, change...)
	s.connect("refund")
	s.sell("A")
	s.promise("A", "R-1", "300")
	s.happen("remote")
	s.promise("A", "R-2", "300")
	return s
}

func TestARecordIsAskedAboutWithItsLikelyReading(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	zone := time.FixedZone("shop", -(5*60+45)*60)
	s := waitingBesideASentOne(t, func(o *Options) { o.Zone = zone })
	s.told("A", atShop("<b>7", "300.00"))
	report := s.statement("A").Questions[0].News[0]
	at := time.UnixMilli(report.At).In(zone).Format("15:04")
	for _, path := range []string{"/attention", "/orders/A"} {
		p := s.get(path).wants(200, "The web shop recorded MXN 300.00 on", at, "That may be only a copy of the refund of", "Was it paid in place of ours of MXN 300.00, which still waits?")
		if strings.Contains(p.body, "<b>7") {
			t.Error("a record's id is markup")
		}
	}
	s.lang = "es"
	s.get("/attention").wants(200, "La tienda en línea registró MXN 300.00", "Puede que solo repita el reembolso de")
	s.lang = "en"
	s.get("/attention").open("Yes, in place of ours").confirm()
	s.get("/orders/A").wants(200, "Given backMXN 600.00").lacks("Owed", "Taken for copies")
}

var yesButton = regexp.MustCompile(`href="([^"]*)">Yes, in place of ours</a>`)

func TestEachReportHasItsYesAndAnOldNoIsRefused(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := waitingBesideASentOne(t)
	s.told("A", atGateway("re_9", "50.00"))
	old := s.get("/orders/A").open("No, send ours too")
	s.told("A", atShop("7", "120.00"))
	s.do("POST", "/money", old.fields()).wants(422, "no longer open")
	both := []string{"The gateway refunded MXN 50.00", "The web shop recorded MXN 120.00"}
	s.get("/rail/confirm?do=retry&id="+fmt.Sprint(s.statement("A").Returns[1].TicketID)).wants(200, both...)
	asks := s.get("/attention").wants(200, both...)
	asks.open("None of them: send ours too").wants(200, both...)
	buttons := yesButton.FindAllStringSubmatch(asks.body, -1)
	if len(buttons) != 2 {
		t.Fatalf("%d buttons say yes", len(buttons))
	}
	s.get(html.UnescapeString(buttons[1][1])+"&id=yes").wants(200, both[1], "MXN 120.00 will count as ours").lacks(both[0]).confirm()
	if paid := s.statement("A").Returns[1].Paid; paid.String() != "120.00" {
		t.Errorf("the yes has paid %s", paid)
	}
}

func TestOneNoAnswersAllReports(t *testing.T) {
	t.Parallel()
	s := waitingBesideASentOne(t)
	s.told("A", atShop("6", "50.00"), atShop("7", "300.00"))
	s.get("/orders/A").open("None of them: send ours too").confirm()
	if m := s.statement("A"); m.Gate(m.Returns[1].Key) != nil || m.Returns[1].Status != "pending" {
		t.Errorf("the refund is %s, with the questions %v", m.Returns[1].Status, m.Questions)
	}
}

func TestADoubtfulDoublePaymentIsNotCalledCertain(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	s.sell("A")
	s.promise("A", "R-1", "300")
	s.happen("remote")
	s.told("A", atGateway("re_9", "300.00"))
	for _, path := range []string{"/", "/attention", "/orders/A", page.ReceiptPath("A")} {
		s.get(path).wants(200, "may have been paid twice").lacks("was paid twice")
	}
	s.get("/attention").wants(200, "The gateway refunded MXN 300.00", "re_9")
	var alerts []views.Condition
	s.update(func(tx *outbox.Tx) (err error) { alerts, err = views.In(tx).Conditions(); return err })
	for _, said := range []string{fmt.Sprint(alerts), fmt.Sprint(s.db.Doctor.CheckBook(t.Context()))} {
		if !strings.Contains(said, "may have been paid twice") || strings.Contains(said, "was paid twice") {
			t.Error(said)
		}
	}
	s.lang = "es"
	s.get("/attention").wants(200, "Puede que al cliente se le haya pagado dos veces")
	s.lang = "en"
	s.get("/attention").open("I have seen to it").confirm()
	s.get(page.ReceiptPath("A")).wants(200, "may have been paid twice, and a person has seen to it").lacks("more went back than was owed")
}

func TestACopyIsShownAndCanBeParted(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	sum := book.Movement{Kind: book.Sum, Teller: book.Shop, State: book.Reported, Amount: "250.00"}
	for back, report := range map[string]book.Movement{"400.00": atShop("7", "200.00"), "450.00": sum} {
		s := newShop(t)
		s.sell("A")
		s.told("A", atGateway("re_1", "200.00"))
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).Book("A", "shop", book.Report{Movements: []book.Movement{report}})
		})
		says := []string{"Taken for copies", "The web shop recorded MXN 200.00", "comanda takes that for the refund of"}
		if n := strings.Count(s.get("/orders/A").wants(200, says...).body, "These are two refunds"); n != 1 {
			t.Errorf("%d buttons part one copy", n)
		}
		s.get("/refund?order=A&step=check&amount=5").wants(200, says...).open("These are two refunds").wants(200, says[1:]...).
			wants(200, "The record of MXN 200.00 will count").confirm()
		s.get("/orders/A").wants(200, "Given backMXN "+back).lacks(says[0])
	}
}

func TestPartingOffersToCopyNothing(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	const source = "[[source]]\nname = \"shop\"\npreset = \"woocommerce\"\nsignature = \"none\"\ncredit = false\n"
	parting := func(file string) (*configured, response) {
		s := newConfigured(t, file, "")
		s.sell("A")
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).PutSale(shop.Sale{OrderID: "A", Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleDecided})
		})
		s.told("A", atGateway("re_1", "200.00"), atShop("7", "200.00"))
		return s, s.get("/orders/A").open("These are two refunds")
	}
	s, p := parting(source)
	p.wants(200, "copies-nothing = true", s.path).lacks("Open that setting")

	s, p = parting(managedLine + source)
	p.wants(200, "Open that setting", `show=copies-nothing`)
	const form = "/settings/edit?kind=source&name=shop&show=copies-nothing"
	_, fields, _ := strings.Cut(s.get(form).body, `name="version"`)
	above, _, _ := strings.Cut(fields, `name="copies-nothing"`)
	if strings.Count(above, "<details") > strings.Count(above, "</details>") {
		t.Error("the setting is folded away")
	}
	s.save(form, "copies-nothing=true").wants(303)
	s.holds(managedLine + source + "copies-nothing = true\n")
	s.get("/orders/A").open("These are two refunds").wants(200).lacks("never copy a refund")
}

func TestALineThatIsStoppedOnADoubtSaysSo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell("A")
	s.told("A", atGateway("re_1", "500.00"), atShop("7", "500.00"))
	line := s.statement("A").StopOfGoods(book.LineOut, "", "MUG", 1)
	if line.Ground != book.ForPerhapsAllBack {
		t.Fatalf("the gate says %+v", line)
	}
	s.get("/orders/A").wants(200, "Stopped, because all the money of this order may have gone back")
}

func TestFirstPageSaysThatRefundsGoUnread(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := waitingBesideASentOne(t)
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).SetListTrouble("refund", shop.ReadDenied, "403") })
	s.get("/").wants(200, "refunds are held", "may not read refunds", "This warning ends with the next refund")
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).SetListTrouble("refund", "", "") })
	s.get("/").lacks("without looking")
}

func TestADoubtNamesItsCause(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := waitingBesideASentOne(t)
	s.told("A", atGateway("re_9", ""))
	s.get("/orders/A").wants(200, "A refund was reported that can").lacks("The web shop has cancelled")
}
