package server

import (
	"strings"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/store/lab/storetest"
)

// After its mapping was mended a delivery that was set aside is read again, and its order decided.
func TestRetryDelivery(t *testing.T) {
	shop := shopSource(t, func(c *source.Config) { c.Map = `error("no such field")` })
	r := newRigWithSources(t, shop)
	r.deliver(`{"id":1,` + line + `}`)
	r.get("/api/sources").wants(200, `"name":"shop"`, `"in_settings":true,"deliveries":{"aside":1},"last_delivery":1,"last_at":1`, `"found_by_pull":0`)
	r.get("/api/deliveries/1").wants(200, `"body":"{\"id\":1,`, `"asked":null,"sale":null`, `no such field`)
	*shop = *shopSource(t)
	r.act("/api/deliveries/retry", `{"ids":[1],"preview":true}`).is(200, `{"text":"this has 1 message read again: 1 of shop; paid orders among them are then decided","preview":true,`+
		`"deliveries":[{"id":1,"source":"shop","state":"aside"}],"refused":[]}`)
	r.settle()
	if got := r.outcome(); !strings.HasPrefix(got, "aside") {
		t.Errorf("a preview did something: %s", got)
	}
	r.act("/api/deliveries/1/retry", ``).wants(200, `"state":"waiting"`)
	r.settle()
	if got, want := r.outcome(), "decided shop/1 | inventory:shop/1:A"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	r.get("/api/deliveries/1").wants(200, `"sale":{"order_id":"shop/1"`, `"line_items":[{"sku":"A","quantity":2}]`)
	r.get("/api/orders/shop%2F1").wants(200, `"order":{`, `"sale":{"order_id":"shop/1"`, `"deliveries":[{"id":1,`)
	if r.count(`SELECT count(*) FROM operator_log WHERE action = 'delivery retried' AND subject = 'delivery 1'`) != 1 {
		t.Error("the operator log does not tell of it")
	}
}

// Each refusal says what to do instead, and changes nothing.
func TestDeliveriesThatAreNotRetried(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.deliver(`{"id":1}`, `{"id":2,"given_back":"1.00"}`, `[{"id":3},{"bad":"x"}]`, `{"news":{"state":"failed"}}`, `{"skip":"a test"}`)
	r.exec(`UPDATE deliveries SET has_body = 0 WHERE state = 'skipped'`)
	r.exec(`INSERT INTO deliveries (source, came_by, received_at, digest) VALUES ('till', 'webhook', 1, ` + storetest.Blob(strings.Repeat("0", 32)) + `)`)
	before := r.outcome()
	for path, want := range map[string][2]string{
		"1": {"decided", "see its order shop/1"}, "2": {"held", "comanda order decide"}, "3": {"split", "retry those of its parts"},
		"4": {"news", "tells of a refund"}, "5": {"skipped", "have its sender send it again"}, "8": {"waiting", "put its [[source]] back into comanda.toml"},
	} {
		r.act("/api/deliveries/"+path+"/retry", ``).problem(409, "conflict")
		r.act("/api/deliveries/"+path+"/retry", ``).wants(409, `"state":"`+want[0]+`"`, want[1])
		r.act("/api/deliveries/retry", `{"ids":[`+path+`]}`).wants(200, "this has 0 messages read again; 1 left alone", want[1])
	}
	if got := r.outcome(); got != before {
		t.Errorf("%s became %s", before, got)
	}
}

// An order that waits for a person is shown, previewed with its sum, and decided once.
func TestDecideOrders(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.deliver(`{"id":1,"payment":"p",`+line+`}`, `{"id":2,"payment":"p",`+line+`}`)
	r.deliver(`{"id":3,"given_back":"2.00"}`)
	r.deliver(`{"id":1,"gone":"cancelled"}`)
	r.get("/api/sales").wants(200, `"cause":"given back"`, `"cause":"same payment"`, `"same_payment":[{"order_id":"shop/1","source":"shop","state":"decided"}]`, `"amount":"3.00","currency":"USD"`, `"notice":"the shop has cancelled`)
	r.get("/api/sales?cause=given+back").wants(200, `{"items":[{"order_id":"shop/3"`, `"next":null`)
	r.get("/api/sales?cause=notice").wants(200, `{"items":[{"order_id":"shop/1"`, `"next":null`)
	var ids []string
	for next := ""; ; {
		var p page[struct {
			ID string `json:"order_id"`
		}]
		r.get("/api/sales?limit=1" + next).into(&p)
		ids = append(ids, p.Items[0].ID)
		if p.Next == nil {
			break
		}
		next = "&cursor=" + *p.Next
	}
	if got := strings.Join(ids, " "); got != "shop/1 shop/3 shop/2" {
		t.Errorf("page by page: %s", got)
	}
	r.get("/api/orders/shop%2F3").wants(200, `{"order":null,"decision":null,`, `"state":"held","cause":"given back"`)

	const both = `{"orders":["shop/3","shop/2","shop/9"],"choice":"refund"`
	r.act("/api/orders/decide?preview=1", both+`}`).wants(200, `"text":"this gives back the money of 2 orders: 8.00 USD; 1 left alone","preview":true`)
	r.act("/api/orders/decide", both+`,"preview":true}`).wants(200, `"preview":true`)
	if n := r.count(`SELECT count(*) FROM sales WHERE state = 'held'`); n != 2 {
		t.Fatalf("after a preview %d orders wait", n)
	}
	r.act("/api/orders/decide", both+`,"seen":{"shop/3":1}}`).wants(200, `"orders":[]`, "look again")
	r.act("/api/orders/decide", both+`,"reason":"sold out"}`).wants(200, `"preview":false`, `"order_id":"shop/9","reason":"no shop's system told of such an order`)
	r.act("/api/orders/decide", both+`}`).wants(200, "this gives back the money of 0 orders; 3 left alone", "is not held")
	if n := r.count(`SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund'`); n != 2 {
		t.Errorf("%d refunds", n)
	}
}

// An unreadable or unknown field does nothing.
func TestSalesThatMakeNoSense(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.deliver(`{"id":1,"given_back":"1.00"}`, `{"bad":"x"}`)
	before := r.outcome()
	for path, bodies := range map[string][]string{
		"orders/decide": {``, `{}`, `{"orders":["shop/1"]}`, `{"orders":["shop/1"],"choice":"yes"}`, `{"orders":"shop/1","choice":"refund"}`, `{"orders":[null],"choice":"refund"}`, `{"orders":["shop/1"],"choice":"refund","seen":null}`,
			`{"orders":["shop/1"],"choice":"refund","preview":null}`, `{"orders":["shop/1"],"choice":"refund","preview":"yes"}`, `{"orders":["shop/1"],"choice":"refund","Preview":true}`},
		"orders/decide?preview=yes":  {`{"orders":["shop/1"],"choice":"refund"}`},
		"deliveries/retry":           {``, `{"ids":[]}`, `{"ids":["2"]}`, `{"ids":[2],"dry":true}`},
		"deliveries/2/retry":         {`{"ids":[2]}`, `{"reason":7}`, `{"preview":true}`},
		"deliveries/2/retry?preview": {``},
	} {
		for _, body := range bodies {
			if a := r.act("/api/"+path, body); a.status != 400 {
				t.Errorf("%s %s: %d %s", path, body, a.status, a.body)
			}
		}
	}
	if got := r.outcome(); got != before {
		t.Errorf("%s became %s", before, got)
	}
	r.act("/api/deliveries/2/retry?preview=1", ``).problem(400, "bad-request")
	for _, path := range []string{"deliveries?state=lost", "deliveries?order=1", "sales?state=held", "sales?cursor=b3JkZXJzOjE"} {
		r.get("/api/"+path).problem(400, "bad-request")
	}
	r.get("/api/deliveries/x").problem(404, "not-found")
	r.act("/api/deliveries/x/retry", ``).problem(404, "not-found")
}

// After a person's choice or the shop's cancellation, neither the order nor its deliveries are held.
func TestNothingWaitsAfterAChoice(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.deliver(`{"id":1,"given_back":"1.00"}`, `{"id":1,"given_back":"2.00"}`, `{"id":2,"given_back":"1.00"}`, `{"id":3,"given_back":"1.00"}`, `{"id":4,"given_back":"1.00"}`)
	r.act("/api/orders/decide", `{"orders":["shop/1"],"choice":"accept"}`).wants(200)
	r.act("/api/orders/decide", `{"orders":["shop/2"],"choice":"nothing"}`).wants(200)
	r.deliver(`{"id":3,"gone":"cancelled"}`)
	want := "decided shop/1; decided shop/1; closed shop/2; gone shop/3 cancelled before it was decided; held shop/4 given back; gone shop/3 cancelled | "
	if got := r.outcome(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// A delivery that no mapping will ever read stops asking for a person once it is closed. Others can't be closed.
func TestCloseDeliveries(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.deliver(`{"id":1}`, `{"bad":"junk"}`)
	r.act("/api/deliveries/close", `{"ids":[1,2],"preview":true}`).wants(200, "this closes 1 message", `"state":"aside"`)
	r.act("/api/deliveries/close", `{"ids":[1,2]}`).wants(200, "1 left alone", "only a message that was set aside")
	r.settle()
	if got, want := r.outcome(), "decided shop/1; closed map refused it: junk | "; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
