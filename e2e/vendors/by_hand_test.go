package vendors

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/effects"
	"comanda/relay"
	"comanda/relay/config"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// presetShop is a file with one order of 1,000, and a relay that sends its refunds by a preset.
type presetShop struct {
	*testing.T
	db     *store.DB
	runner *relay.Runner
}

func newPresetShop(t *testing.T, name, payment string, client config.Client) *presetShop {
	boot := func() (string, int64) { return "this boot", time.Now().UnixMilli() } // or simulated time would be a clock that was set
	db := storetest.New(t, db.Options{Synchronous: "OFF", Boot: boot})
	holder, err := db.NewHolder(t.Context(), 1)
	check(t, err)
	t.Cleanup(func() { _ = holder.Close() })
	c := readPreset(t, "refund", name)
	check(t, db.Update(t.Context(), func(tx *outbox.Tx) error {
		body := shop.Text(`{"refs":{"order":"812","payment":"` + payment + `"}}`)
		_, err := shop.In(tx).Record(shop.Decision{Payment: payment, Event: shop.Event{EventID: "E", OrderID: "P", Body: body, Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "P", EventID: "E", Amount: "1000.00", Currency: "USD", CreditOK: true, Decision: "inventory"}})
		if err == nil {
			_, err = tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: c.URL}}, "test")
		}
		return err
	}))
	failsWithin, err := c.Dialect.Config.CanFailFor()
	check(t, err)
	return &presetShop{t, db, relay.NewRunner(relay.Options{Settings: config.Settings{DB: db, Holder: holder, Effects: config.Effects{outbox.TicketPartRefund: effects.PartRefund{}},
		SeededJitter: true, RetryBase: time.Millisecond, RetryMax: time.Millisecond},
		Remotes: []config.Remote{{Name: outbox.LedgerRefund, Address: c.URL, Client: client,
			Timeout: c.Timeout, KeyTTL: c.KeyTTL, CanLookup: c.LookupURL != "", CanFollow: c.Dialect.At.Follow != "", Concurrency: 1,
			FailsWithin: failsWithin, Knows: c.Dialect.Knows}}})}
}

func (s *presetShop) part(id string) {
	check(s.T, s.db.Update(s.Context(), func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "P", ID: id, Amount: "300"})
		return err
	}))
}

func (s *presetShop) pass() {
	_, err := s.runner.RunOnce(s.Context())
	check(s.T, err)
}

// ends makes passes until no ticket is pending, and checks the tickets, the money that has gone back and the questions.
func (s *presetShop) ends(want string) {
	s.Helper()
	var got string
	for deadline := time.Now().Add(20 * time.Second); got == "" || (strings.Contains(got, "pending") && time.Now().Before(deadline)); {
		s.pass()
		check(s.T, s.db.View(s.Context(), func(tx *outbox.Tx) error {
			statement, err := shop.In(tx).Statement("P")
			got = statement.GivenBack.Add(statement.UnderWay).String()
			for _, r := range statement.Returns {
				got += " " + r.Status
			}
			for _, q := range statement.Questions {
				// A refund by hand comes here within a second of our earlier ones. Whether it may have doubled one of those
				// depends on that second, and on this machine's clock.
				if q.Topic != book.AskTwice || !q.Maybe {
					got += fmt.Sprintf(" %s?", q.Topic)
				}
			}
			return err
		}))
	}
	if got != want {
		s.Fatalf("got %s, want %s", got, want)
	}
}

// With every preset that has a list, two equal parts go out without a question, and a third that was made by hand during
// an outage does not. No webhook tells of it.
func TestRefundByHandInAnOutage(t *testing.T) {
	testrun.Slow(t, "a stand-in for each vendor")
	for name, payment := range map[string]string{"stripe": "pi_7", "square": "7", "mercadopago": "7", "paypal": "7", "shopify": "812", "woocommerce": "812"} {
		t.Run(name, func(t *testing.T) {
			gateway := newStandIn(t, name, payment)
			s := newPresetShop(t, name, payment, gateway)
			s.part("a")
			s.part("b")
			s.ends("600.00 done done")
			gateway.ask("PUT", "/faults", `{"faults":["all:408:*"]}`)
			s.part("c")
			s.pass()
			gateway.ask("POST", "/by-hand", `{"payment":"`+payment+`","amount":"300.00"}`)
			gateway.ask("DELETE", "/faults", "")
			s.ends("900.00 done done review instead?")
			gateway.ask("POST", "/settle", "")
			if made := strings.Count(gateway.ask("GET", "/effects", ""), "effect_key"); made != 3 {
				t.Errorf("the gateway has made %d refunds", made)
			}
		})
	}
}

// After a lost answer the gateway's list shows whether the refund is ours, or at Mercado Pago and PayPal has a person say so.
func TestLostAnswerIsInTheList(t *testing.T) {
	testrun.Slow(t, "a stand-in for each vendor")
	for name, payment := range map[string]string{"stripe": "ch_7", "square": "7", "mercadopago": "7", "paypal": "7", "shopify": "812", "woocommerce": "812"} {
		t.Run(name, func(t *testing.T) {
			gateway := newStandIn(t, name, payment)
			s := newPresetShop(t, name, payment, gateway)
			gateway.ask("PUT", "/faults", `{"faults":["refund:perform-then-500"]}`)
			s.part("a")
			isKeyless := name == "mercadopago" || name == "paypal"
			s.ends(map[bool]string{false: "300.00 done", true: "300.00 review ours?"}[isKeyless])
		})
	}
}

// stripe-mock lists a refund of another payment, and answers every send alike. Neither holds up a refund.
func TestPartsAtStripeMock(t *testing.T) {
	base, c := startStripeMock(t), readPreset(t, "refund", "stripe")
	s := newPresetShop(t, "stripe", "pi_1", effects.NewTarget(effects.TargetConfig{URL: c.URL, Timeout: c.Timeout, Token: c.Token, UUIDKey: true, Dialect: c.Dialect}, movedTo(base)))
	s.part("a")
	s.part("b")
	s.ends("600.00 done done")
}

// movedTo is a transport to a server of the test, whatever address a request has.
type movedTo string

func (base movedTo) RoundTrip(r *http.Request) (*http.Response, error) {
	r.URL.Host = strings.TrimPrefix(string(base), "http://")
	return http.DefaultTransport.RoundTrip(r)
}
