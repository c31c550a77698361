package inbox

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestInbox(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	unknown := func(what string) func(*source.Config) {
		return func(c *source.Config) { c.Credit, c.Unknown = nil, what }
	}
	long := strings.Repeat("x", 95)
	for name, c := range map[string]struct {
		change func(*source.Config)
		bodies []string
		want   string
	}{
		"a paid order":          {nil, []string{`{"id":1,` + line + `}`}, "decided shop/1 | inventory:shop/1:A"},
		"without lines":         {nil, []string{`{"id":1}`}, "decided shop/1 | "},
		"by weight":             {nil, []string{`{"id":1,"lines":[{"sku":"H","quantity":"1.250"}]}`}, "decided shop/1 | inventory:shop/1:H"},
		"the same again":        {nil, []string{`{"id":1}`, `{"id":1}`}, "decided shop/1 | "},
		"told in other words":   {nil, []string{`{"id":1}`, `{"id":1,"x":0}`}, "decided shop/1; known shop/1 | "},
		"changed afterwards":    {nil, []string{`{"id":1}`, `{"id":1,"amount":"6.00"}`}, "decided shop/1; known shop/1 says otherwise: [amount] | "},
		"a batch":               {nil, []string{`[{"id":1},{"bad":"no such thing"},{"id":2}]`}, "split 3 in it; decided shop/1; aside map refused it: no such thing; decided shop/2 | "},
		"no order":              {nil, []string{`{"skip":"a test order"}`}, "skipped a test order | "},
		"a form":                {nil, []string{`id=1`}, "aside the body is no JSON: invalid character 'i' looking for beginning of value; set the webhook's format to JSON at the vendor | "},
		"cancelled later":       {nil, []string{`{"id":1}`, `{"id":1,"gone":"cancelled"}`}, "gone shop/1 cancelled before it was decided; gone shop/1 cancelled | "},
		"paid twice":            {nil, []string{`{"id":1,"payment":"p"}`, `{"id":2,"payment":"p"}`}, "decided shop/1; held shop/2 same payment | "},
		"its id used again":     {nil, []string{`{"id":1,"payment":"p"}`, `{"id":1,"payment":"q"}`}, "decided shop/1; held shop/1~2 other payment | "},
		"a long id used again":  {nil, []string{`{"id":"` + long + `","payment":"p"}`, `{"id":"` + long + `","payment":"q"}`}, "decided shop/" + long + "; held shop/" + long[2:] + "~2 other payment | "},
		"a part given back":     {nil, []string{`{"id":1,"given_back":"2.00"}`}, "held shop/1 given back | "},
		"paid before go-live":   {nil, []string{`{"id":1,"paid_at":"2020-01-01T00:00:00Z"}`}, "held shop/1 before go-live | "},
		"in a trial":            {func(c *source.Config) { c.Trial = true }, []string{`{"id":1}`}, "held shop/1 trial | "},
		"nobody we know":        {unknown("refund"), []string{`{"id":1,"customer":7}`}, "decided shop/1 | refund:shop/1"},
		"nobody we know, asked": {unknown("review"), []string{`{"id":1,"customer":7}`}, "held shop/1 unknown customer | "},
		"a guest, accepted":     {unknown("accept"), []string{`{"id":1,` + line + `}`}, "decided shop/1 | inventory:shop/1:A"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.change == nil {
				c.change = func(*source.Config) {}
			}
			r := newRig(t, shopSource(t, c.change))
			r.deliver(c.bodies...)
			if got := r.outcome(); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

// A delivery that the file will never take is told to a person, and the others are decided.
func TestAgainstRules(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.exec(pgtest.Trigger("oranges", `BEFORE INSERT ON sales`, `NEW.order_id LIKE 'shop/o%'`, pgtest.Refuse("oranges")))
	r.deliver(`[{"id":"o1"},{"id":"o2","gone":"cancelled"},{"id":3}]`)
	says := " comanda could not write down what follows from it, which is a fault of comanda: report it, and see to the order by hand (" +
		pgtest.Either("constraint failed: oranges (1811)", "ERROR: oranges (SQLSTATE P0001)") + ")"
	r.wants("split 3 in it; aside shop/o1" + says + "; aside shop/o2" + says + "; decided shop/3 | ")
}

// A machine that slept while an expression ran is no reason to bother a person; an expression without an end is.
func TestExpressionsThatTakeTooLong(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	r := newRig(t, shopSource(t, func(c *source.Config) { c.Map = `last(repeat(1))` }))
	r.deliver(`{}`)
	for range mostTriesToMap {
		if got := r.outcome(); !strings.HasPrefix(got, "waiting map did not end") {
			t.Error(got)
		}
		r.exec(`UPDATE deliveries SET due_at = 0`)
		r.settle()
	}
	if got := r.outcome(); !strings.HasPrefix(got, "aside map did not end") {
		t.Error(got)
	}
}

// Two servers on one file take the same deliveries at the same time: each order is decided once.
func TestTwoInboxes(t *testing.T) {
	const orders = 200
	r := newRig(t, shopSource(t))
	other := r.another(shopSource(t))
	r.update(func(tx *outbox.Tx) error {
		for i := range orders {
			body := fmt.Appendf(nil, `{"id":%d,%s}`, i, line)
			if _, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: []byte("{}"), Body: body, Digest: digestOf(nil, body)}); err != nil {
				return err
			}
		}
		return nil
	})
	errs := make(chan error, 2)
	for _, b := range []*Inbox{r.inbox, other} {
		go func() {
			_, err := (&lane{Inbox: b, source: b.sources["shop"]}).pass(t.Context())
			errs <- err
		}()
	}
	if err := errors.Join(<-errs, <-errs); err != nil {
		t.Fatal(err)
	}
	for _, rows := range []string{"events", "orders", "outbox", "deliveries WHERE state = 'decided'"} {
		if n := r.count(`SELECT count(*) FROM ` + rows); n != orders {
			t.Errorf("%d %s, want %d", n, rows, orders)
		}
	}
}
