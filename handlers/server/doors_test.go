package server

import (
	"context"
	"crypto/sha256"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// orderWith is an order of 1,000 with further members.
func orderWith(id, members string) string {
	return "{" + members + "," + body("E"+id, id, "1000", oneLine)[1:]
}

func refundsBy(name string) func(*Options) {
	return func(o *Options) {
		o.RefundsBy = func(ref, gateway string) bool { return ref == name && gateway != "cash" }
	}
}

func besideShop(t *testing.T) func(*Options) {
	return func(o *Options) { o.Sources = []*inbox.Source{shopSource(t)} }
}

// newDoors is a rig with real refunds, in which CUS-7 has a limit of 0.
func newDoors(t *testing.T, change ...func(*Options)) *rig {
	r := newDoorsWithoutLimits(t, change...)
	r.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "CUS-7", Currency: "MXN", Limit: "0.00"}, "test")
	})
	return r
}

func newDoorsWithoutLimits(t *testing.T, change ...func(*Options)) *rig {
	r := newRig(t, change...)
	r.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://gateway.example/refunds"}}, "test")
		return err
	})
	if err := r.srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return r
}

// holding checks why an order waits for a person, and that none of its tickets is pending then. "" says that all are.
func (r *rig) holding(order, want string) {
	r.t.Helper()
	got := ""
	r.update(func(tx *outbox.Tx) error {
		s, err := shop.In(tx).Statement(order)
		for _, q := range s.Questions {
			got = string(q.Hold)
		}
		return err
	})
	pending := r.count(`SELECT count(*) FROM outbox WHERE aggregate_id = '` + order + `' AND status = 'pending'`)
	if got != want || (pending == 0) != (want != "") {
		r.t.Errorf("%s is held for %q with %d tickets pending, want %q", order, got, pending, want)
	}
}

func TestAPaymentIsDecidedOnce(t *testing.T) {
	for decision, limit := range map[string]string{"refund": "0", "inventory": "5000"} {
		r := newDoors(t, refundsBy("payment"))
		r.setCredit(limit)
		for _, c := range [][3]string{
			{"first", `"refs":{"payment":"pi_1"}`, ""},
			{"second", `"refs":{"payment":"pi_1"}`, "same_payment"},
			{"in-a-text", `"refs":"{\"payment\":\"pi_1\"}"`, "same_payment"},
			{"says-shared", `"refs":{"payment":"pi_1"},"shared_payment":true`, "same_payment"},
			{"other", `"refs":{"payment":"pi_2"}`, ""},
			{"number", `"refs":{"payment":77}`, ""},
			{"digits", `"refs":{"payment":"77"}`, "same_payment"},
			{"shares", `"refs":{"payment":"pi_3"},"shared_payment":true`, ""},
			{"shares-too", `"refs":{"payment":"pi_3"},"shared_payment":true`, ""},
			{"does-not", `"refs":{"payment":"pi_3"}`, "same_payment"},
		} {
			for _, status := range []string{"accepted", "duplicate"} {
				r.post(orderWith(c[0], c[1])).wants(200, `"status":"`+status+`"`, `"tickets":["`+decision+":"+c[0])
			}
			r.holding(c[0], c[2])
		}
	}
}

func TestOnlyAnIDThatCouldBeUsedIsAName(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	nothing := func(*Options) {}
	for i, c := range []struct {
		shop func(*Options)
		refs string
		held bool
	}{
		{nothing, `"payment":"pi_1","order":"1001"`, false},
		{refundsBy("payment"), `"payment":"cash"`, false},
		{refundsBy("payment"), `"payment":"tarjeta de crédito"`, false},
		{refundsBy("payment"), `"payment":"till-1","gateway":"cash"`, false},
		{refundsBy("payment"), `"payment":"pi_\u0000"`, false},
		{refundsBy("payment"), `"order":"1001"`, false},
		{refundsBy("payment"), `"payment":"pi_abc"`, true},
		{refundsBy("order"), `"order":1001`, true},
		{besideShop(t), `"payment":"bank_transfer"`, false},
		{besideShop(t), `"payment":"visa 4242"`, false},
		{besideShop(t), `"payment":"pi_1"`, true},
		{besideShop(t), `"payment":"QFQTPCQHXSKGHKBZ"`, true},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			r := newDoors(t, c.shop)
			r.post(orderWith("1", `"refs":{`+c.refs+`}`)).wants(200)
			r.post(orderWith("2", `"refs":{`+c.refs+`}`)).wants(200)
			r.holding("2", map[bool]string{true: "same_payment"}[c.held])
		})
	}
}

func TestATillAndAShopTellOfOneSale(t *testing.T) {
	r := newDoors(t, besideShop(t))
	r.deliver(`{"id":"1001","customer":"C","payment":"pi_1",` + line + `}`)
	r.post(orderWith("by-payment", `"refs":{"payment":"pi_1"}`)).wants(200)
	r.holding("by-payment", "same_payment")
	r.post(orderWith("by-order", `"refs":{"order":"1001"},"shared_payment":true`)).wants(200)
	r.holding("by-order", "same_payment")

	r.post(orderWith("first", `"refs":{"payment":"pi_2","order":"1003"}`)).wants(200)
	r.deliver(`{"id":"1002","customer":"C","payment":"pi_2",`+line+`}`, `{"id":"1003","customer":"C","payment":"pi_3",`+line+`}`)
	r.holding("first", "")
	if n := r.count(`SELECT count(*) FROM sales WHERE state = 'held' AND cause = '` + inbox.CauseSamePayment + `'`); n != 2 {
		t.Errorf("%d of the shop's later sales wait, want 2: %s", n, r.outcome())
	}
}

func TestOrdersAtOnceDoNotShareAPayment(t *testing.T) {
	for _, ref := range []string{"payment", "order"} {
		r := newDoors(t, refundsBy(ref))
		var tills sync.WaitGroup
		r.db.BetweenWrites(func() { // so that they share a commit
			for i := range 4 {
				tills.Go(func() { r.post(orderWith(fmt.Sprint(i), `"refs":{"`+ref+`":"1001"}`)).wants(200) })
			}
			for r.db.Queued() < 4 && !t.Failed() {
				runtime.Gosched()
			}
		})
		tills.Wait()
		if n := r.count(`SELECT count(*) FROM outbox WHERE status = 'pending'`); n != 1 {
			t.Errorf("%d refunds of one %s may leave", n, ref)
		}
	}
}

func TestAPlainOrderWritesNothingToTheBook(t *testing.T) {
	r := newDoors(t, besideShop(t), refundsBy("payment"))
	r.setCredit("5000")
	r.post(body("E", "1", "1000", oneLine)).wants(200, `"credit_ok":true`)
	if n := r.count(`SELECT (SELECT count(*) FROM movements) + (SELECT count(*) FROM remarks) + (SELECT count(*) FROM names)`); n != 0 {
		t.Errorf("%d rows", n)
	}
}

var byProxy = []string{"Content-Type", "application/json", "X-Forwarded-For", "192.0.2.7"}

// An order on credit can't be refunded in money until an event says that it is paid.
func TestAnUnsignedWordThatAnOrderIsPaidHoldsItsRefunds(t *testing.T) {
	r := newDoors(t, insecure)
	r.setCredit("5000")
	r.post(unpaidOrder("1", "CUS-7", "1000")).wants(200)
	for _, event := range []string{"paid", "again"} {
		r.do("POST", "/webhooks/orders", body(event, "1", "1000", oneLine), byProxy...).wants(200, `"differs":[]`)
	}
	if n := r.count(`SELECT count(*) FROM remarks WHERE says = 'held' AND word = 'unsigned'`); n != 1 {
		t.Errorf("%d holds", n)
	}
}

func TestATokenCanHoldTheRefundsOfItsOrders(t *testing.T) {
	r := newDoors(t, besideShop(t), func(o *Options) { o.AllowOrigins = []string{tillPage} })
	r.tokens()
	const holding = "comanda_HOLDS"
	r.update(func(tx *outbox.Tx) error {
		_, err := login.In(tx).PutToken(login.Token{Name: "till", Role: login.RoleSend, HoldRefunds: true}, sha256.Sum256([]byte(holding)), "test")
		return err
	})
	send := func(id, token string) {
		r.fromPage(tillPage, "/webhooks/orders", body(id, id, "5", oneLine), append(bearer(token), byProxy...)...).wants(200)
	}
	send("as-before", sendToken)
	r.holding("as-before", "")
	send("refused", holding)
	r.holding("refused", "token")
	r.setCredit("5000")
	send("accepted", holding)
	r.holding("accepted", "")
}

func TestATokenHoldsTheRefundsOfAMappedSourceToo(t *testing.T) {
	r := newDoors(t, func(o *Options) {
		o.Sources = []*inbox.Source{shopSource(t, func(c *source.Config) { c.Credit, c.Unknown = nil, inbox.UnknownRefund })}
	})
	r.tokens()
	r.update(func(tx *outbox.Tx) error {
		_, err := login.In(tx).PutToken(login.Token{Name: "till", Role: login.RoleSend, HoldRefunds: true}, sha256.Sum256([]byte("comanda_HOLDS")), "test")
		return err
	})
	for token, want := range map[string]string{"comanda_HOLDS": "token", sendToken: ""} {
		r.do("POST", "/webhooks/shop/orders", `{"id":"`+token+`","customer":"C",`+line+`}`, bearer(token)...).wants(200)
		if err := r.srv.Inbox().RunOnce(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.holding("shop/"+token, want)
	}
}

func TestOnlyTheBooksMissingLimitHoldsARefund(t *testing.T) {
	r := newDoorsWithoutLimits(t)
	r.post(orderWith("unknown", `"refs":{}`)).wants(200)
	r.holding("unknown", "no_limit")
	r.setCredit("0")
	r.post(orderWith("zero", `"refs":{}`)).wants(200)
	r.holding("zero", "")

	outside := triage.Credit{Source: triage.SourceRemote, Unknown: true, Terms: shop.Terms{RealRefunds: true}}
	r = newDoorsWithoutLimits(t, func(o *Options) {
		o.Credit = sourceFunc(func(context.Context, triage.CreditQuestion) (triage.Verdict, error) {
			return triage.Known(outside), nil
		})
	})
	r.post(orderWith("outside", `"refs":{}`)).wants(200)
	r.holding("outside", "")

	r = newDoors(t, func(o *Options) { o.Senders = []Sender{{Name: "kiosk"}} })
	r.do("POST", "/webhooks/kiosk/orders", orderWith("1", `"refs":{}`), "Content-Type", "application/json").wants(200, `"decision":"refund"`)
	r.holding("kiosk/1", "")
}

func TestALimitCoversTheDebtOfUnpaidOrdersOnly(t *testing.T) {
	r := newDoors(t)
	r.setCredit("1500")
	for _, c := range [][3]string{{"first", `"unpaid":true`, "inventory"}, {"second", `"unpaid":true`, "refund"}, {"paid", `"refs":{}`, "inventory"}} {
		r.post(orderWith(c[0], c[1])).wants(200, `"decision":"`+c[2]+`"`)
	}
}
