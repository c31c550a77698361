package console

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// sold is an accepted order of 1,000 with five mugs that have not left.
func sold(id string) shop.Decision {
	return shop.Decision{Event: shop.Event{EventID: id, OrderID: id, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
		Order: &shop.Order{OrderID: id, EventID: id, CustomerID: "Lupe " + id, Amount: "1000.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
			LineItems: shop.JSON(`[{"sku":"MUG","quantity":5}]`)},
		Tickets: []outbox.NewTicket{{AggregateID: id, EffectType: outbox.TicketInventorySync, Payload: `{"sku":"MUG","quantity":5}`, Key: outbox.Key(outbox.LedgerInventory, id, "MUG")}}}
}

func (s *testShop) sell(id string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(sold(id)); return err })
}

func (s *testShop) connect(targets ...string) {
	s.Helper()
	var all []outbox.TargetAddress
	for _, name := range targets {
		all = append(all, outbox.TargetAddress{Name: name, URL: "https://pay.example/" + name})
	}
	s.update(func(tx *outbox.Tx) error { _, err := tx.MakeReal(all, "test"); return err })
}

func (s *testShop) promise(order, id, amount string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: order, ID: id, Amount: amount, Who: "test"})
		return err
	})
}

func atGateway(id, amount string) book.Movement {
	return book.Movement{Kind: book.Refunded, Teller: book.Gateway, Way: book.ByGateway, State: book.Done, Amount: amount, GatewayID: id}
}

func atShop(id, amount string) book.Movement {
	return book.Movement{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, Amount: amount, OwnID: id}
}

func (s *testShop) told(order string, all ...book.Movement) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).Book(order, "vendor", book.Report{Movements: all}) })
}

func (s *testShop) statement(order string) (m book.Statement) {
	s.Helper()
	s.update(func(tx *outbox.Tx) (err error) { m, err = shop.In(tx).Statement(order); return err })
	return m
}

// happen carries out all tickets that are due, as a relay does: how is "local" or "remote".
func (s *testShop) happen(how string) {
	s.Helper()
	h, err := s.db.NewHolder(s.Context(), 1)
	if err != nil {
		s.Fatal(err)
	}
	defer h.Close()
	c, err := s.db.Claim(s.Context(), outbox.ClaimRequest{Holder: h.ID, Limit: 100, Lease: time.Minute, Token: outbox.NewToken()})
	if err != nil {
		s.Fatal(err)
	}
	ledger := map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund, outbox.TicketPartRefund: outbox.LedgerPartRefund,
		outbox.TicketInventorySync: outbox.LedgerInventory, outbox.TicketInventoryRelease: outbox.LedgerRelease}
	for _, t := range c.Tickets {
		s.update(func(tx *outbox.Tx) (err error) {
			if how == "local" {
				_, err = tx.SettleLocal(c.Token, []outbox.Ticket{t}, ledger[t.EffectType])
			} else {
				_, err = tx.Remember(t.ID, ledger[t.EffectType], how)
			}
			return err
		})
	}
}

func (p response) lacks(texts ...string) response {
	p.Helper()
	plain := strings.ReplaceAll(html.UnescapeString(p.body), "\u00a0", " ")
	for _, text := range texts {
		if strings.Contains(plain, text) {
			p.Errorf("the page says %q:\n%s", text, plain)
		}
	}
	return p
}

// open follows the button with a label to the page behind it.
func (p response) open(label string) response {
	p.Helper()
	link := regexp.MustCompile(`href="([^"]*)">` + regexp.QuoteMeta(label) + `</a>`).FindStringSubmatch(p.body)
	if link == nil {
		p.Fatalf("no button %q:\n%s", label, p.body)
	}
	next := p.get(html.UnescapeString(link[1]))
	if next.status == http.StatusSeeOther {
		return p.get(next.header.Get("Location"))
	}
	return next
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)">`)

// fields are those that a page's form sends, with pairs of names and values that were typed.
func (p response) fields(typed ...string) url.Values {
	form := url.Values{}
	for _, m := range hiddenField.FindAllStringSubmatch(p.body, -1) {
		form.Set(m[1], html.UnescapeString(m[2]))
	}
	for i := 0; i < len(typed); i += 2 {
		form.Set(typed[i], typed[i+1])
	}
	return form
}

func (p response) fill(typed ...string) response {
	p.Helper()
	return p.get("/money?step=check&" + p.fields(typed...).Encode())
}

// confirm taps the confirmation's button twice.
func (p response) confirm() {
	p.Helper()
	for range 2 {
		p.do("POST", "/money", p.fields()).wants(303)
	}
}

func TestAQuestionIsAskedOnce(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	s.sell("A")
	s.promise("A", "R-1", "300")
	s.told("A", atGateway("re_1", "300.00"))
	const asks = "A refund of MXN 300.00 was made outside comanda: was it in place of ours of MXN 300.00?"
	s.get("/").wants(200, "1 order waits for your answer").lacks("All is well", "has not got back", "change to an order")
	ticket := fmt.Sprint(s.statement("A").Returns[0].TicketID)
	for _, path := range []string{"/attention", "/orders/A", "/tickets/" + ticket} {
		p := s.get(path).wants(200, asks, "Yes, in place of ours", "No, send ours too").lacks("Try again", "Retry", "as settled")
		if n, badge := strings.Count(p.body, "was it in place"), p.header.Get("Comanda-Needs"); n != 1 || badge != "1" {
			t.Errorf("%s asks %d times, and its badge is %s", path, n, badge)
		}
	}
	s.get("/orders/A").wants(200, "Owed, unless it was paid elsewhere").lacks("Owed to the customer")
	s.get("/rail/confirm?do=retry&id="+ticket).wants(200, asks)
	s.lang = "es"
	s.get("/attention").wants(200, "¿fue en lugar del nuestro de MXN 300.00?").lacks(`lang="en">a refund`)
	s.lang = "en"
	late := s.get("/orders/A").open("No, send ours too")
	s.get("/attention").open("Yes, in place of ours").wants(200, "will count as ours").confirm()
	s.do("POST", "/money", late.fields()).wants(422, "no longer open")
	s.get("/orders/A").wants(200, "Given backMXN 300.00", "Can still be given backMXN 700.00", "re_1").lacks("Owed to the customer")
	s.get("/").wants(200, "All is well")
	s.get("/orders/A").open("It was not in place of ours").wants(200, "ours is owed again").confirm()
	if m := s.statement("A"); m.Owed.String() != "300.00" || len(m.Questions) != 1 {
		t.Errorf("after the answer was taken back, %s is owed, with the questions %v", m.Owed, m.Questions)
	}
}

func TestNoAboutARestPromisesNoPayment(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	s.sell("A")
	s.promise("A", "R-1", "500")
	s.told("A", atGateway("re_1", "300.00"))
	s.get("/attention").open("Yes, in place of ours").confirm()
	s.told("A", atGateway("re_2", "50.00"))
	asks := s.get("/attention").wants(200, "in place of ours of MXN 200.00?").lacks("send ours too")
	asks.open("No, ours is still owed").wants(200, "still owed MXN 200.00. This answer sends nothing").confirm()
}

func TestAnOverpaidOrderLeadsUntilItIsSeenTo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("B"), "rejected: 422")
	s.sell("A")
	s.happen("local")
	s.told("A", atGateway("re_1", "700.00"), atGateway("re_2", "400.00"))
	s.get("/").wants(200, "Needs your attention: 1 customer got back more than was paid and 1 customer has not got back")
	s.get("/attention").wants(200, "MXN 100.00 more has gone back").open("I have seen to it").confirm()
	s.get("/").lacks("more than was paid")
	s.get("/orders/A").wants(200, "Given back too muchMXN 100.00")
}

func TestAQuestionHidesNoOtherTicketOfItsOrder(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell("A")
	s.promise("A", "R-1", "300")
	s.bury(s.statement("A").Returns[0].TicketID, "rejected: insufficient funds")
	s.told("A", book.Movement{Kind: book.Refunded, Teller: book.Gateway, State: book.Failed, Amount: "20.00", GatewayID: "re_1"})
	p := s.get("/attention").wants(200, "has failed", "Try again")
	if n := strings.Count(p.body, "balance is too low"); n != 1 {
		t.Errorf("the rejected refund is listed %d times", n)
	}
}

func TestARefundInDoubtIsNotCalledUnpaidBesideAnOutsideOne(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	id := s.decide("A")
	s.claim(id, func(tx *outbox.Tx, token string) (bool, error) {
		if _, err := tx.BeginAttempt(outbox.Begin{Ticket: id, Token: token, Request: outbox.Request{Key: "refund:A"}, Kind: "send", Target: "refund", Address: "https://pay.example/refund"}); err != nil {
			return false, err
		}
		return tx.ParkFor(token, id, outbox.Plainly("no answer"))
	})
	s.get("/").wants(200, "has not got back")
	s.told("A", atGateway("re_1", "2154.00"))
	s.get("/").wants(200, "Needs your attention").lacks("has not got back")
	s.get("/attention").lacks("has not got back", "Retry")
}

// The book says that a line is stopped, whatever its ticket's detail does.
func TestAStoppedLineIsToldByTheBook(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell("A")
	s.bury(1, "out of stock; nothing was sent: discard it")
	s.get("/attention").wants(200, "out of stock", "waits for the warehouse").lacks("Stopped")
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("A", "vendor", book.Report{Ends: book.Cancelled})
	})
	s.get("/attention").lacks("Try again", "Retry").open("I have seen to it").confirm()
	s.get("/attention").wants(200, "Stopped, because").lacks("waits for the warehouse")
	s.get("/orders/A").wants(200, "Stopped, because").lacks("Try again")
}

func TestSettlingSaysTheWay(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("A"), "rejected: 422")
	form := s.get("/orders/A").open("Mark as settled").wants(200, "how was it paid")
	s.do("POST", "/rail/act", form.fields("happened", "yes", "way", "cash", "reason", "at the counter")).wants(303)
	s.get("/orders/A").wants(200, "Refunded: MXN 2,154.00", "in cash")
}

func TestEveryQuestionIsOnSomePage(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	for i := range page.ShownItems + 1 {
		id := fmt.Sprint("Q-", i)
		s.sell(id)
		s.promise(id, "R", "5")
		s.told(id, atGateway("re_"+id, "5.00"))
	}
	s.get("/attention").wants(200, "21 orders have a question", "Q-20").lacks("Q-0").open("Older").wants(200, "Q-0").lacks("Q-1")
}

func TestPayingAnotherWayAndNoting(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	s.sell("A")
	s.get("/orders/A").lacks(`id="statement"`)
	s.promise("A", "R-1", "300")
	form := s.get("/orders/A").wants(200, "Owed to the customerMXN 300.00").open("Paid another way")
	form.fill("way", "cash", "amount", "3OO").wants(422, "in digits", `value="3OO"`)
	form.fill("way", "cash", "reference", "<b>81").wants(200, "MXN 300.00 will count as given back", "In cash").confirm()
	s.get("/refund?order=A").open("Note a refund made elsewhere").fill("way", "transfer", "amount", "50", "q0", "1").wants(200, "1 × MUG").confirm()
	check := s.get("/refund?order=A&step=check&amount=25&way=cash").wants(200, "back yourself")
	s.do("POST", "/refund", check.fields()).wants(303)
	p := s.get("/orders/A").wants(200, "Given backMXN 375.00", "in cash", "by transfer", "<b>81", "given back: 1").lacks("Owed to the customer")
	if strings.Contains(p.body, "<b>81") {
		t.Error("a reference is markup")
	}
}

func TestAnActHoldsForTheSumThatWasShown(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell("A")
	check := s.get("/orders/A").open("Cancel the order or an article").fill().wants(200, "MXN 1,000.00 is given back")
	s.told("A", atGateway("re_1", "400.00"))
	s.do("POST", "/money", check.fields()).wants(422, "has changed since you looked")
	if m := s.statement("A"); m.Cancelled || len(m.Returns) > 0 {
		t.Fatalf("the refused act was done: %+v", m)
	}
	check.fill().wants(200, "MXN 600.00 is given back").confirm()
	s.get("/orders/A").wants(200, "Owed to the customerMXN 600.00").lacks("do=cancel")
}

func TestCorrectingRecords(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.sell("A")
	s.told("A", atGateway("re_1", "200.00"), atShop("7", "200.00"))
	s.get("/orders/A").wants(200, "joined by amount", "Given backMXN 200.00").open("These are two refunds").confirm()
	form := s.get("/orders/A").wants(200, "Given backMXN 400.00", "only reported by the web shopMXN 200.00").open("Same as another refund")
	form.wants(200, "re_1").fill("with", fmt.Sprint(s.statement("A").Refunds[0].ID)).confirm()
	s.told("A", atShop("8", "30.00"))
	s.get("/orders/A").wants(200, "Given backMXN 230.00").open("It did not happen").wants(200, "MXN 30.00 will no longer count").confirm()
	s.get("/orders/A").wants(200, "Given backMXN 200.00", "by a person").lacks("joined by amount")
}

func TestASimulatedRefundSaysSo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	ticket := s.decide("A")
	s.happen("local")
	for _, path := range []string{"/orders/A", "/orders", fmt.Sprint("/tickets/", ticket)} {
		s.get(path).wants(200, "no money moved").lacks("Pay it for real", "Refunded: ")
	}
	s.connect("refund")
	s.get("/orders/A").open("Pay it for real").wants(200, "will pay the customer MXN 2,154.00").confirm()
	s.happen("remote")
	s.get("/orders/A").wants(200, "Refunded: MXN 2,154.00", "simulated, and paid since").lacks("do=real")
	s.decide("B")
	s.happen("remote")
	s.get("/orders/B").wants(200, "Refunded: MXN 2,154.00").lacks(`id="statement"`)
}

func TestBackIntoStockOnlyWhenItIs(t *testing.T) {
	t.Parallel()
	for how, says := range map[string][2]string{"local": {"put them back by hand", "put them back by hand"}, "remote": {"not in stock again yet", "back into stock"}} {
		s := newShop(t)
		if how == "remote" {
			s.connect("inventory", "release")
		}
		s.sell("A")
		s.happen(how)
		s.update(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "A", ID: "R", Amount: "5", Lines: []shop.PartLine{{SKU: "MUG", Quantity: "1"}}, Restock: true})
			return err
		})
		s.get("/orders/A").wants(200, says[0]).lacks("back into stock")
		s.happen(how)
		if p := s.get("/orders/A").wants(200, says[1]); how == "local" {
			p.lacks("back into stock")
		}
	}
}

// constantsOf lists the values of package book's constants of one type, so that a new one can't be overlooked.
func constantsOf(t *testing.T, typeName string) (all []string) {
	t.Helper()
	files, _ := filepath.Glob("../../schema/book/*.go")
	for _, file := range files {
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok && fmt.Sprint(spec.Type) == typeName && len(spec.Values) == 1 {
				value, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
				all = append(all, value)
			}
			return true
		})
	}
	if len(all) == 0 {
		t.Fatalf("book has no %s", typeName)
	}
	return all
}

func TestTheBookHasWords(t *testing.T) {
	testrun.Slow(t, "reads the source tree")
	t.Parallel()
	if known, all := fmt.Sprint(acts.MoneyActs()), fmt.Sprint(constantsOf(t, "Action")); known != all {
		t.Errorf("the acts are %s, and the book has %s", known, all)
	}
	for _, code := range translate.Languages {
		words := readWords(t, code)
		for prefix, typeName := range map[string]string{"ask.": "Topic", "hold.": "Hold", "flaw.": "Flaw", "entry.": "Progress",
			"money.offer.": "Action", "money.will.": "Action", "money.done.": "Action"} {
			for _, value := range constantsOf(t, typeName) {
				if id := prefix + value; words[id] == "" && id != "ask.held" { // each hold has its own sentence
					t.Errorf("%s lacks %s", code, id)
				}
			}
		}
	}
}

// An order with 1,000 movements should open in under 200 ms.
func BenchmarkOrderWith1000Movements(b *testing.B) {
	db, err := store.Open(b.Context(), filepath.Join(b.TempDir(), "shop.db"), db.Options{Synchronous: "OFF"})
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	var report book.Report
	for i := range 500 {
		amount := fmt.Sprintf("1.%02d", i%100)
		report.Movements = append(report.Movements, atGateway(fmt.Sprint("re_", i), amount), atShop(fmt.Sprint(i), amount))
	}
	err = db.Update(b.Context(), func(tx *outbox.Tx) error {
		if _, err := shop.In(tx).Record(sold("A")); err != nil {
			return err
		}
		return shop.In(tx).Book("A", "vendor", report)
	})
	if err != nil {
		b.Fatal(err)
	}
	c, e, gate := New(Options{DB: db}), echo.New(), access.New(access.Options{DB: db})
	defer c.Close()
	gate.Mount(e, c.Routes(gate))
	server := httptest.NewServer(e)
	defer server.Close()
	for name, path := range map[string]string{"newest": "/orders/A", "all": "/orders/A?all=1"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				res, err := http.Head(server.URL + path)
				if err != nil || res.StatusCode != http.StatusOK {
					b.Fatal(res, err)
				}
			}
			b.ReportMetric(b.Elapsed().Seconds()*1000/float64(b.N), "ms/page")
		})
	}
}
