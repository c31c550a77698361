package console

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/triage"
	"comanda/schema/translate"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// deliver keeps a delivery of the source "shop", settled as it says, and returns its number.
func (s *testShop) deliver(body, state, reason, order string) (id int64) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		if _, known, err := shop.In(tx).Source("shop"); err != nil || !known {
			live := tx.Now()
			if err := shop.In(tx).PutSource(shop.Source{Name: "shop", LiveAt: &live, SeenAt: live}); err != nil {
				return err
			}
		}
		digest := sha256.Sum256([]byte(body + order))
		by := shop.ByWebhook
		if state == shop.DeliveryHeld {
			by = shop.ByPull
		}
		if _, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: by, Headers: shop.JSON(`{"x-topic":"orders/paid"}`), Body: shop.Text(body), Digest: digest[:]}); err != nil {
			return err
		}
		newest, err := shop.In(tx).Deliveries("shop", "", 0, 1)
		if err != nil {
			return err
		}
		id = newest[0].ID
		if state == shop.DeliveryWaiting {
			return nil
		}
		_, err = shop.In(tx).SettleDelivery(shop.Delivery{ID: id, State: state, Reason: reason, OrderID: order})
		return err
	})
	return id
}

// hold has an order of 5.00 USD wait for a person.
func (s *testShop) hold(order, cause, payment string) {
	s.Helper()
	id := s.deliver(`{"id":"`+order+`"}`, shop.DeliveryHeld, cause, order)
	row := shop.Sale{OrderID: order, Source: "shop", DeliveryID: id, CameBy: shop.ByPull, State: shop.SaleHeld, Cause: cause,
		Sale: shop.JSON(fmt.Sprintf(`{"order_id":%q,"customer_id":"shop/7","amount":"5.00","currency":"USD","line_items":[{"sku":"DEMO-1","quantity":1.250}]}`, order))}
	if payment != "" {
		row.PaymentID = &payment
	}
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).PutSale(row) })
}

func TestSources(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	if p := s.get("/").wants(200); strings.Contains(p.body, `"/sources"`) {
		t.Error("a file without a source has a page for them in its navigation")
	}
	s.get("/sources").wants(200, "No web shop is connected")
	aside := s.deliver(`{"a":1.10}`, shop.DeliveryAside, "amount was reckoned with", "")
	s.deliver(`x=1`, shop.DeliveryAside, "no JSON", "")
	s.hold("shop/1", "trial", "")
	s.get("/").wants(200, `href="/sources"`, "2 messages from")
	s.get("/sources").wants(200, "Decides orders paid since", "amount was reckoned with", "Retry these 2", "set aside: 2", "Orders found only in that list1")
	s.get("/attention").wants(200, "2 messages from", "no JSON")
	s.get("/deliveries?source=shop&state=aside").wants(200, "no JSON")
	s.get(fmt.Sprintf("/deliveries/%d", aside)).wants(200, `"a": 1.10`, "x-topic: orders/paid", "It has brought no order", "Read it again")
	s.get("/deliveries/3").wants(200, "1.250 × DEMO-1", "USD 5.00", `href="/orders/shop%2F1"`)
	s.get("/deliveries/99").wants(404)
	s.get("/deliveries?state=nonsense").wants(400, "There is no such filter")

	one := url.Values{"id": {fmt.Sprint(aside)}, "back": {"/deliveries/1"}}
	s.do("POST", "/deliveries/retry", url.Values{"id": one["id"], "close": {"1"}})
	s.get("/relay").wants(200, "message closed <bdi>message ")
	if p := s.do("POST", "/deliveries/retry", one); p.status != 303 || p.header.Get("Location") != "/deliveries/1" {
		t.Errorf("retry: %d to %s", p.status, p.header.Get("Location"))
	}
	s.get("/attention").wants(200, "1 message from")
	s.do("POST", "/deliveries/retry", url.Values{"source": {"shop"}})
	s.get("/attention").wants(200, "Nothing needs attention.")
	s.get("/relay").wants(200, "message retried")
	s.do("POST", "/deliveries/retry", url.Values{}).wants(400)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).PutSource(shop.Source{Name: "tienda", SeenAt: tx.Now(), PullError: "401 of the shop"})
	})
	s.lang = "es"
	s.get("/sources").wants(200, "A prueba: sus pedidos", "401 of the shop")
}

func TestRemovedSourceShowsOnlyWhatItHasLeft(t *testing.T) {
	t.Parallel()
	s := newShop(t, func(o *Options) { o.ShopSources = []string{"kept"} })
	s.update(func(tx *outbox.Tx) error {
		for _, name := range []string{"kept", "shop"} {
			beforeTheStart := tx.Now() - time.Hour.Milliseconds()
			failing := shop.Source{Name: name, SeenAt: beforeTheStart, ByList: true, PullFailures: 3, PullError: "401 of " + name}
			if err := shop.In(tx).PutSource(failing); err != nil {
				return err
			}
		}
		return nil
	})
	s.get("/").wants(200, "Orders from kept are not arriving").never("Orders from shop")
	s.get("/sources").wants(200, "401 of kept").lacks(`id="s-shop"`)
	s.deliver(`{}`, shop.DeliveryWaiting, "", "")
	s.get("/sources").wants(200, `id="s-shop"`, "was removed from the settings", "1 message waits").never("401 of shop")
}

// Orders from before comanda decided anything are listed, and are no alarm.
func TestCalmCauses(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.hold("shop/1", inbox.CauseTrial, "")
	s.hold("shop/2", inbox.CauseBeforeLive, "")
	s.get("/attention").wants(200, "Nothing needs attention.")
	s.get("/").wants(200, "<title>Home", "All is well", "An order has come today, and waits.", `href="/waiting"`).lacks("No order has come")
	s.hold("shop/3", inbox.CauseUnknownCustomer, "")
	s.get("/attention").wants(200, "Customer without a credit limit · 1 order · USD 5.00")
	s.get("/").wants(200, "1 order waits for your decision")
	s.get("/waiting").wants(200, "Customer without a credit limit", "Came during the trial", "Paid before comanda began")
}

// Every cause is explained in both languages, and so is every refusal of a choice.
func TestCausesSpeak(t *testing.T) {
	t.Parallel()
	causes := []string{inbox.CauseTrial, inbox.CauseBeforeLive, inbox.CauseAfterStop, inbox.CauseNoTime, inbox.CauseUnknownCustomer,
		inbox.CauseSamePayment, inbox.CauseOtherPayment, inbox.CauseGivenBack, inbox.CauseCameBack, inbox.CauseOverLimit, inbox.CauseNameInDoubt,
		"clock in doubt"}
	for _, code := range translate.Languages {
		words := readWords(t, code)
		for _, cause := range causes {
			if words["cause."+cause] == "" || words["cause.why."+cause] == "" || words["cause.do."+cause] == "" {
				t.Errorf("%s does not explain the cause %q", code, cause)
			}
		}
		for _, o := range []string{triage.ObjectUnknown, triage.ObjectSettled, triage.ObjectSamePaid, triage.ObjectGiven, triage.ObjectChanged} {
			if words["objection."+o] == "" {
				t.Errorf("%s does not say the objection %q", code, o)
			}
		}
	}
}

var shownOrders = regexp.MustCompile(`name="order" value="([^"]*)"`)

// A choice is confirmed with its sum, needs a reason, and is carried out over exactly the orders that were shown.
func TestChoose(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, id := range []string{"shop/1", "shop/2", "shop/3"} {
		s.hold(id, inbox.CauseSamePayment, "pay_"+id[:5])
	}
	s.get("/waiting?cause=same+payment").wants(200, "3 orders · USD 15.00", "compare the two", "shop/2 USD 5.00, Needs attention")
	s.get("/orders/shop%2F1").wants(200, "Needs attention", `id="statement"`, "Payment of another order too", "These orders name the same payment", "This order", "What the web shop sent about it", "Give back")
	ask := func(do string) response {
		return s.submit("/waiting/confirm", url.Values{"all": {inbox.CauseSamePayment}, "do": {do}})
	}
	form := func(p response, reason string) url.Values {
		f := url.Values{"do": {"refund"}, "reason": {reason}}
		for _, m := range shownOrders.FindAllStringSubmatch(p.body, -1) {
			f.Add("order", m[1])
		}
		return f
	}
	ask("accept").wants(200, "This accepts 3 orders: USD 15.00. What was ordered is taken from the stock: SIMULATED")
	shown := ask("refund").wants(200, "This gives back the money of 1 order: USD 5.00. NOT CONNECTED", "Give back the money of 1 order", "Its payment is given back with another order")
	s.submit("/waiting/act", form(shown, "")).wants(422, "Give a reason.")
	s.submit("/waiting/act", url.Values{"all": {inbox.CauseSamePayment}, "do": {"refund"}, "reason": {"r"}}).wants(422, "Choose at least one order.")
	s.hold("shop/3", inbox.CauseSamePayment, "pay_3") // the shop said something since
	s.submit("/waiting/act", form(shown, "one sale")).wants(200, "Nothing was changed.", "It is not as it was when you looked")
	shown = ask("refund").wants(200, "USD 10.00")
	s.submit("/waiting/act", form(shown, "one sale")).wants(200, "The money of 2 orders goes back: USD 10.00")
	s.submit("/waiting/act", form(shown, "again")).wants(200, "Nothing was changed.")
	s.get("/orders/shop%2F3").wants(200, "order given back by the console", "one sale", "A person decided to give the money back.")
	s.submit("/waiting/confirm", url.Values{"do": {"explode"}, "order": {"1 shop/1"}}).wants(400)
	s.submit("/waiting/confirm", url.Values{"do": {"refund"}, "order": {"shop/1"}}).wants(400)
	s.submit("/waiting/confirm", url.Values{"do": {"refund"}}).wants(422, "Choose at least one order.")
	s.get("/search?q=shop%2F1").wants(303)
}

// With real refunds and simulated inventory, no page claims that an accepted order moves stock.
func TestStockNotMoved(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://pay.example/x"}}, "test")
		return err
	})
	s.hold("shop/1", inbox.CauseUnknownCustomer, "")
	p := s.submit("/waiting/confirm", url.Values{"all": {inbox.CauseUnknownCustomer}, "do": {"accept"}}).wants(200, "comanda moves no stock")
	s.submit("/waiting/act", url.Values{"do": {"accept"}, "reason": {"r"}, "order": {shownOrders.FindStringSubmatch(p.body)[1]}}).wants(200, "1 order was accepted")
	s.claim(1, func(tx *outbox.Tx, token string) (bool, error) {
		ticket, err := tx.Ticket(1)
		if err != nil {
			return false, err
		}
		did, err := tx.SettleLocal(token, []outbox.Ticket{ticket}, outbox.LedgerInventory)
		return did[1] != outbox.Lost, err
	})
	p = s.get("/orders/shop%2F1").wants(200, "Accepted for 1 article: stock not moved by comanda", "simulated: stock not moved by comanda")
	if strings.Contains(p.body, "went out") || strings.Contains(p.body, "Stock taken") {
		t.Error("it says that goods were moved")
	}
	s.lang = "es"
	s.get("/orders/shop%2F1").wants(200, "Se aceptó 1 artículo, pero comanda no movió existencias")
	s.get("/orders/shop%2F1/receipt").wants(200, "verdict: accepted for 1 line: stock not moved by comanda")
}

// A shop's change to a decided order is shown until a person has seen to it.
func TestNotices(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("shop/1")
	s.hold("shop/1", inbox.CauseUnknownCustomer, "")
	s.update(func(tx *outbox.Tx) error {
		row, _, err := shop.In(tx).Sale("shop/1")
		if err != nil {
			return err
		}
		row.State, row.Notice = shop.SaleDecided, "the shop says: cancelled"
		return shop.In(tx).PutSale(row)
	})
	s.get("/").wants(200, "1 change to an order needs checking")
	s.get("/orders/shop%2F1").wants(200, "the shop says: cancelled")
	p := s.get("/attention").wants(200, "the shop says: cancelled")
	f := url.Values{"do": {"nothing"}, "reason": {"told the courier"}, "order": {shownOrders.FindStringSubmatch(p.body)[1]}}
	s.submit("/waiting/confirm", f).wants(200, "counts as seen to")
	s.submit("/waiting/act", f).wants(200, "1 order was closed")
	if p := s.get("/attention"); strings.Contains(p.body, "the shop says") {
		t.Error("it is shown for ever")
	}
}

func TestListsSpeakOnTheFirstPage(t *testing.T) {
	t.Parallel()
	failing := shop.Source{Name: "web", ByList: true, PullFailures: 3, PullError: "401 of the shop"}
	s := newShop(t, func(o *Options) { o.Troubles = failing.Problems })
	s.update(func(tx *outbox.Tx) error {
		failing.SeenAt = tx.Now()
		gone := shop.Source{Name: "gone", ByList: true, PullFailures: 3}
		return errors.Join(shop.In(tx).PutSource(failing), shop.In(tx).PutSource(gone), shop.In(tx).PutSource(shop.Source{Name: "till", SeenAt: tx.Now(), MissedWebhooks: 2}))
	})
	s.get("/").wants(200, "Orders from web are not arriving", "The webhook of till is silent").never("Orders from gone")
	s.get("/sources").wants(200, "without a webhook", "401 of the shop", "that your tunnel runs")
	s.lang = "es"
	s.get("/").wants(200, "No están llegando los pedidos de web", "El webhook de till").never("do not arrive")
}

func TestWhatAListLeavesOutIsShown(t *testing.T) {
	t.Parallel()
	from := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	web := shop.Source{Name: "web", ByList: true, PaceMS: 300_000, GapFrom: from.UnixMilli(), GapTo: from.AddDate(0, 0, 10).UnixMilli(), ListDenied: "403 of the shop"}
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		web.SeenAt = tx.Now()
		return errors.Join(shop.In(tx).PutSource(web), shop.In(tx).PutSource(shop.Source{Name: "hooked", SeenAt: tx.Now(), PaceMS: 900_000}))
	})
	s.get("/").wants(200, "Orders and refunds of web from", "may be missing")
	s.get("/sources").wants(200, "within 5 minutes", "within 15 minutes if its webhook is lost", "403 of the shop", "I have seen to those days")
	s.lang = "es"
	s.get("/sources").wants(200, "en 5 minutos", "Pueden faltar pedidos")
	s.lang = "en"
	s.do("POST", "/sources/gap", url.Values{"source": {"web"}}).wants(400)
	s.do("POST", "/sources/gap", url.Values{"source": {"web"}, "to": {strconv.FormatInt(web.GapTo, 10)}})
	s.get("/sources").wants(200).never("may be missing")
}

var foldedRecord = regexp.MustCompile(`<details><summary>El registro, en inglés</summary>.*?</details>`)

// What the file keeps in English alone stands folded on a Spanish page, under a sentence that says what to do.
func TestStoredEnglishOfASourceIsFolded(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	const stored = "a stored sentence"
	s := newShop(t)
	s.deliver(`x=1`, shop.DeliveryAside, stored, "")
	s.deliver(`x=2`, shop.DeliverySkipped, stored, "")
	s.update(func(tx *outbox.Tx) error {
		return errors.Join(shop.In(tx).PutSource(shop.Source{Name: "web", SeenAt: tx.Now(), PullError: stored, ListDenied: stored}),
			shop.In(tx).PutSale(shop.Sale{OrderID: "old", Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleClosed, Notice: stored}))
	})
	s.lang = "es"
	for path, says := range map[string][]string{
		"/sources":      {"revise en Ajustes la dirección", "Si necesita esa lista", "pida que corrijan la causa"},
		"/attention":    {"No se pudo leer un mensaje de shop", "Cambió en la tienda en línea"},
		"/deliveries":   {"apartado", "sin pedido pagado"},
		"/deliveries/1": {"No se pudo leer un mensaje de shop", "pida que corrijan la causa"},
		"/deliveries/2": {"sin pedido pagado"},
		"/orders/old":   {"Cambió en la tienda en línea", "atienda lo que ya había salido"},
	} {
		p := s.get(path).wants(200, says...).wants(200, stored)
		if strings.Contains(foldedRecord.ReplaceAllString(p.body, ""), stored) {
			t.Errorf("%s shows the stored English unfolded", path)
		}
	}
}

func TestSourceThatHasRefusedItsLatestWebhookIsNotGreen(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	refuse := func(body string) {
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).KeepRefused(shop.Refused{Problem: "unsigned", Source: "shop", Digest: []byte(body), Body: []byte(body)})
		})
	}
	s.deliver(`{"n":1}`, shop.DeliveryDecided, "", "")
	refuse(`{"n":2}`)
	s.get("/sources").wants(200, "Its latest webhook was refused", "delivery-refused").lacks("delivery-decided")
	s.get("/").wants(200, "needs a look")

	s.deliver(`{"n":3}`, shop.DeliveryDecided, "", "")
	s.get("/sources").wants(200, "delivery-decided").lacks("was refused")
	s.get("/").wants(200).lacks("needs a look")
}

// The order may come in another message than the refused one, as from the shop's list.
func TestRefusedWebhookLeavesAttentionWithItsOrder(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	nextMillisecond := func() { time.Sleep(2 * time.Millisecond) }
	refuse := func(message string) {
		nextMillisecond()
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).KeepRefused(shop.Refused{Problem: "unsigned", Source: "shop", OrderID: "shop/7", Digest: []byte(message)})
		})
		nextMillisecond()
	}
	const heading = "1 order was refused"
	refuse("order")
	s.deliver("another order", shop.DeliveryDecided, "", "shop/8")
	s.deliver("its refund", shop.DeliveryNews, "", "shop/7")
	s.get("/attention").wants(200, heading).never("has not arrived")
	s.deliver("later", shop.DeliveryDecided, "", "shop/7")
	s.get("/attention").wants(200).never(heading)
	refuse("order") // the vendor tries again
	s.get("/attention").wants(200).never(heading)

	refuse("cancellation")
	s.deliver("late copy", shop.DeliveryKnown, "", "shop/7")
	s.get("/attention").wants(200, heading)
}
