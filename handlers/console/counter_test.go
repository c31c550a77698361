package console

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/home"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/whole"
	"comanda/handlers/shop/uses"
	"comanda/schema/till"
	"comanda/store/centre"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

// addOwn puts an application's ticket in, and returns its number.
func (s *testShop) addOwn(aggregate string) (id int64) {
	s.Helper()
	key := "user.created:" + aggregate
	s.update(func(tx *outbox.Tx) error {
		if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: aggregate, EffectType: "user.created", Payload: "{}", Key: key}); err != nil {
			return err
		}
		tickets, err := tx.Tickets(outbox.TicketFilter{Key: key, Limit: 1})
		if err != nil {
			return err
		}
		id = tickets[0].ID
		return nil
	})
	return id
}

var menuHref = regexp.MustCompile(`<li><a href="([^"]*)"`)

// hasMenu compares the links of the header that stand before More.
func (p response) hasMenu(want string) response {
	p.Helper()
	header, _, _ := strings.Cut(p.body, `id="more"`)
	var links []string
	for _, m := range menuHref.FindAllStringSubmatch(header, -1) {
		links = append(links, m[1])
	}
	if strings.Join(links, " ") != want {
		p.Errorf("the menu is %q, want %q", links, want)
	}
	return p
}

func TestMenuFollowsTheUses(t *testing.T) {
	t.Parallel()
	const rest = "settings backups manual technical"
	for _, c := range []struct {
		uses       uses.Set
		main, more string
	}{
		{uses.Set{}, "counter orders attention day", "till articles customers reports reconcile " + rest},
		{uses.Set{Counter: true}, "counter till articles customers attention reports", rest},
		{uses.Set{WebShop: true, HasSources: true}, "counter orders attention reports", "till articles customers reconcile sources " + rest},
		{uses.Set{Outbox: true, HasSources: true, Sells: true}, "counter rail trends attention", rest},
	} {
		main, more := page.MenuOf(c.uses)
		if strings.Join(main, " ") != c.main || strings.Join(more, " ") != c.more {
			t.Errorf("%+v has the menu %q, and under More %q", c.uses, main, more)
		}
	}
}

func TestFirstPageOfTheLesson(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.get("/?try").wants(200, "comanda is a workflow engine", "curl -sS", `class="graph"`, `href="/manual/lesson"`).
		hasMenu("/ /orders /attention /day")
	s.get("/technical").wants(200, `href="/rail"`, `href="/relay"`, `href="/graph"`, `href="/truth"`, `href="/sessions"`)
	s.get("/relay").wants(200, `href="/technical" aria-current="page"`)
}

func TestFirstPageOfACounter(t *testing.T) {
	t.Parallel()
	s, _ := newEvening(t)
	s.get("/").hasMenu("/ /till /articles /customers /reports").
		wants(200, "53.20", "15.00", "by this time", "1 customer owes", "Doña Lupe", "3 × Aceite", "eva · Price lowered (1)", "28.00", "Cash that should be in it", "Cash taken out").
		lacks("refunds and deliveries", "NOT CONNECTED", "SIMULATED", "curl ")
	for _, path := range []string{"/orders", "/attention", "/rail", "/day", "/graph"} { // out of the menu
		s.get(path).wants(200)
	}
}

func TestFirstPageOfACounterExplainsItsFigures(t *testing.T) {
	t.Parallel()
	s, _ := newEvening(t)
	const subtracted = "returns of $17.40 are already subtracted"
	s.get("/").wants(200, "Sales less returns", "by this time: $0.00</small>", `href="/manual/reports#sales-and-profit"`).lacks("already subtracted")
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "T", Name: "Jitomate", Unit: till.Kilo, Price: "40", Currency: "MXN"}, "test")
		return err
	})
	sale := s.sell(`{"id":"t","line_items":[{"sku":"A"},{"sku":"T","quantity":"0.75"}],"payments":[{"way":"card"}]}`)
	books(s, `{"id":"r","sale":"`+sale.String()+`","way":"card","line_items":[{"line":1,"quantity":"1"}]}`, (*journal.Tx).BookReturn)
	s.get("/").wants(200, subtracted, "0.75 kg × Jitomate")
	s.get("/reports").wants(200, subtracted, "0.75 kg", "Sales less returns", "The period before, at this point: $0.00</small>")
	s.get("/day").wants(200, "before returns")
}

func TestFirstPageOfAWebShop(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).PutSource(shop.Source{Name: "woo", SeenAt: tx.Now()})
	})
	s.bury(s.decide("ORD-1"), "rejected: 422")
	s.decide("ORD-2")
	s.get("/").hasMenu("/ /orders /attention /day").
		wants(200, ">Reports<", "2 orders", "refunds that are on their way", "Need attention", "refunds of any day", "woo on trial", "SIMULATED").lacks(`id="lesson"`)
}

func TestAllIsWellStandsAlone(t *testing.T) {
	t.Parallel()
	const well = "All is well"
	s := paperShop{newShop(t)}
	put := func(form till.ArticleForm) {
		s.update(func(tx *outbox.Tx) error { _, _, err := stock.In(tx).PutArticle(form, "test"); return err })
	}
	put(till.ArticleForm{SKU: "A", Name: "Coffee", Price: "5", Minimum: "2", Currency: "MXN"})
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).MoveStock("A", till.StockAction{ID: "a", Kind: till.Received, Quantity: "10"}, "test")
		return err
	})
	books(s, `{"id":"a","kind":"float","amount":"30"}`, (*journal.Tx).MoveCash)
	s.get("/").wants(200, well)

	s.update(func(tx *outbox.Tx) error { return tx.HoldTarget(outbox.LedgerRefund, time.Minute.Milliseconds()) })
	s.get("/").wants(200, "asked to wait until").lacks(well)
	s.update(func(tx *outbox.Tx) error { return tx.ResumeTarget(outbox.LedgerRefund, "test") })
	s.get("/").wants(200, well)

	put(till.ArticleForm{SKU: "B", Name: "Tea", Price: "5", Minimum: "2", Currency: "MXN"})
	s.get("/").wants(200, `id="headline">1 article is running low`, "run out").lacks(well)

	books(s, `{"id":"a","kind":"closing","amount":"18"}`, (*journal.Tx).MoveCash)
	s.get("/").wants(200, `id="headline">The drawer of the till`, "12.00 short at the closing").lacks(well)
}

func TestHomeTellsOfCashMissingAtAHandover(t *testing.T) {
	t.Parallel()
	s := paperShop{newShop(t)}
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Name: "Coffee", Price: "5", Currency: "MXN"}, "test")
		return err
	})
	books(s, `{"id":"a","kind":"float","amount":"800","currency":"MXN"}`, (*journal.Tx).MoveCash)
	books(s, `{"id":"a","kind":"closing","amount":"800","stays":"800","currency":"MXN"}`, (*journal.Tx).MoveCash)
	books(s, `{"id":"b","kind":"float","amount":"300","currency":"MXN"}`, (*journal.Tx).MoveCash)
	s.get("/").wants(200, "500.00 short at the handover").lacks("All is well")
}

// Each warning that keeps no customer waiting leads the page when it is the only one.
func TestLaterWarningsLead(t *testing.T) {
	t.Parallel()
	for name, sheet := range map[string]home.CounterSheet{
		"a missing backup": {Backup: new(whole.Newest)},
		"no user":          {ByCode: true},
		"a silent box":     {Boxes: []centre.Box{{Silent: true}}},
	} {
		s := newShop(t)
		v := &page.Visit{Site: s.console.site, Lang: s.console.site.Languages()["en"]}
		says := home.StatusSentences(v, &sheet, nil)
		if len(says) != 1 || says[0].Level != "warn" {
			t.Errorf("with %s the page says %+v", name, says)
		}
	}
}

func TestFirstPageOfAnOutbox(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.addOwn("user-7"), "rejected: 404 Not Found: no such user")
	s.addOwn("user-70")
	s.addOwn("<b>user</b>")
	s.get("/").hasMenu("/ /rail /trends /attention").
		wants(200, "user.created", "Pending2", "Done0", "Dead letter1", `href="/trend?name=user.created"`, `action="/search"`).
		lacks("Send the first order", "refunds and deliveries", "SIMULATED", `class="find"`, `id="hour"`)
	s.get("/attention").wants(200, "does not know what the ticket names", "no such user").lacks("payment or article")

	s.get("/search?q=user.created:user-7").follow().wants(200, "Ticket 1")
	s.get("/search?q=user-7").follow().wants(200, "Aggregate user-7")
	s.get("/search?q=user-").follow().wants(200, "/tickets/1", "/tickets/2").lacks("/tickets/3")
	s.get("/search?q=user.created:%3C").follow().wants(200, "/tickets/3").never("<b>user</b>")
	for _, q := range []string{"nobody", "%00", "%FF", "%25"} {
		s.get("/orders?q="+q).wants(200, "No ticket fits").lacks("No order fits")
	}
}

func TestFirstPageOfAllThreeUses(t *testing.T) {
	t.Parallel()
	s, _ := newEvening(t)
	s.bury(s.addOwn("user-7"), "rejected: 404 Not Found: no such user")
	s.decide("ORD-1")
	s.get("/").hasMenu("/ /till /articles /customers /orders /rail /attention /reports").
		wants(200, `id="at-counter"`, "Today's orders", "1 order", "refunds that are on their way", `id="of-outbox"`).lacks(`id="lesson"`)
	s.get("/attention").lacks("payment or article")
	s.get("/orders?q=user-").wants(200, `id="found-tickets"`, "/tickets/").lacks("No order fits")
}

// Each word of an outbox without a shop stands for another message, and has no placeholder that the other lacks.
func TestWordsWithoutAShop(t *testing.T) {
	t.Parallel()
	placeholder := regexp.MustCompile(`{{\.\w+}}`)
	words := readWords(t, "en")
	for _, id := range slices.Sorted(maps.Keys(words)) {
		other, isVariant := strings.CutPrefix(id, page.NoShopPrefix)
		if !isVariant {
			continue
		}
		if words[other] == "" {
			t.Errorf("%s stands for no message", id)
		}
		for _, name := range placeholder.FindAllString(words[id], -1) {
			if !strings.Contains(words[other], name) {
				t.Errorf("%s has %s, which its page does not give", id, name)
			}
		}
	}
}

func TestAllIsWellNeedsItsConnections(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	idle := []acts.Target{{Target: outbox.Target{Name: outbox.LedgerRefund}, State: outbox.TargetUp, Till: true}}
	both := uses.Set{Counter: true, WebShop: true}
	for name, c := range map[string]struct {
		uses  uses.Set
		sheet home.CounterSheet
		level string
		chips int
	}{
		"no gateway yet":         {both, home.CounterSheet{Left: []string{"gateway"}}, "note", 0},
		"no web shop yet":        {both, home.CounterSheet{Left: []string{"shop"}}, "note", 0},
		"a source on trial":      {both, home.CounterSheet{Left: []string{"trial"}}, "note", 0},
		"no alerts yet":          {both, home.CounterSheet{Left: []string{"alerts"}}, "good", 0},
		"a grocer with an order": {both, home.CounterSheet{Targets: idle, Till: new(home.TillPart), Orders: new(home.OrdersPart)}, "good", 0},
		"a simulated refund":     {both, home.CounterSheet{Targets: idle, Till: new(home.TillPart), Orders: &home.OrdersPart{Simulated: map[string]bool{"MXN": true}}}, "note", 1},
		"the lesson":             {uses.Set{}, home.CounterSheet{Targets: idle, Orders: new(home.OrdersPart)}, "good", 1},
	} {
		v := &page.Visit{Site: s.console.site, Lang: s.console.site.Languages()["en"], Uses: c.uses}
		c.sheet.FinishParts(v, s.console.home)
		says := home.CalmSentence(v, &c.sheet, nil)
		if says.Level != c.level || len(c.sheet.Standing) != c.chips {
			t.Errorf("with %s the page says %+v beside %d chips", name, says, len(c.sheet.Standing))
		}
	}
}

// A counter's menu holds Attention hidden, so that an open page can show it.
func TestAttentionWaitsInACountersMenu(t *testing.T) {
	t.Parallel()
	const hidden = `<li hidden><a href="/attention"`
	s, _ := newEvening(t)
	s.get("/").wants(200, hidden, "data-needs")
	s.get("/attention").never(hidden)
	s.update(func(tx *outbox.Tx) error { return tx.Pause(true, "test") })
	s.get("/").hasMenu("/ /till /articles /customers /attention /reports")
}

func TestLastClosingIsToldUntilTheNext(t *testing.T) {
	t.Parallel()
	const now, hour = int64(1e12), int64(3_600_000)
	closed := func(name string, hoursAgo int64) till.Entry {
		return till.Entry{Till: name, Currency: "MXN", At: now - hoursAgo*hour}
	}
	var hoursAgo []int64
	for _, e := range home.ClosingsToTell([]till.Entry{closed("1", 1), closed("1", 12), closed("1", 36), closed("2", 37), closed("2", 60)}, now) {
		hoursAgo = append(hoursAgo, (now-e.At)/hour)
	}
	if !slices.Equal(hoursAgo, []int64{1, 12, 37}) {
		t.Errorf("the closings of %v hours ago are told", hoursAgo)
	}
}

func TestCutListsAreNotRanked(t *testing.T) {
	t.Parallel()
	for beyond, want := range []int{home.CardRows, 0} {
		debts := home.OwingMost(make([]views.Balance, home.MostBalances+beyond))
		if len(debts) != want {
			t.Errorf("%d beyond the cap, %d debts are ranked, want %d", beyond, len(debts), want)
		}
	}
}

// The tickets of orders may fill the search's limit, and are then left out.
func TestCutSearchDoesNotSayThatNothingFits(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.addOwn("user-z")
	s.update(func(tx *outbox.Tx) error {
		var refunds []outbox.NewTicket
		for i := range page.PageRows {
			id := fmt.Sprint("user-", i)
			refunds = append(refunds, outbox.NewTicket{AggregateID: id, EffectType: outbox.TicketIssueRefund, Payload: `{"amount":1,"currency":"MXN"}`, Key: "refund:" + id})
		}
		_, err := tx.InsertTickets(refunds...)
		return err
	})
	s.get("/orders?q=user-").wants(200, "More tickets may fit").lacks("No ticket fits")
	s.get("/orders?q=user-z").wants(200, "/tickets/1").lacks("More tickets may fit")
}
