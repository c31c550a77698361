package server

import (
	"bytes"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/receipt"
	"comanda/handlers/shop/source"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/retain"
)

// newNamingShop has a source whose messages are orders with numbers, names and prices. One that says "old" is held.
func newNamingShop(t *testing.T) *rig {
	src := shopSource(t, func(c *source.Config) {
		c.KeepBodies = source.Duration{Given: true}
		c.Map = `{ order_id: .id, customer_id: .customer, amount, currency: "USD", number, customer_name: .name, email: "ana@mail.example", shipping,
			paid_at: (if .old then "2001-01-01T00:00:00Z" else "2100-01-01T00:00:00Z" end), line_items: .lines }`
	})
	untimedReads := db.Options{ReadFor: time.Hour} // these tests check what the pages say, on a machine of any speed
	r := newRigWithStore(t, untimedReads, func(o *Options) {
		pages := console.New(console.Options{DB: o.DB})
		t.Cleanup(func() { _ = pages.Close() })
		o.Sources, o.Console = []*inbox.Source{src}, pages
	})
	if err := r.srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return r
}

const mugs = `"amount":"135.00","shipping":{"name":"Courier","total":"15.00","tax":"2.07"},"lines":[
	{"sku":"v-1","quantity":3,"name":"Clay <b>mug</b>","price":"40.00","total":"100.00","tax":"13.79"},{"sku":"v-2","quantity":1,"name":"Teapot","total":"20.00","tax":"2.76"}]`

func named(id int, number, name, rest string) string {
	return fmt.Sprintf(`{"id":%d,"customer":%d,"number":%q,"name":%q,%s}`, id, id+700, number, name, rest)
}

func (r *rig) finds(text, want string) {
	r.t.Helper()
	var found acts.Found
	r.get("/api/search?q=" + url.QueryEscape(text)).wants(200).into(&found)
	var got []string
	for _, o := range found.Items {
		got = append(got, strings.TrimSpace(o.OrderID+" "+o.Number+" "+o.Buyer))
	}
	if strings.Join(got, "; ") != want {
		r.t.Errorf("%q finds %q, want %q", text, got, want)
	}
}

func TestOrdersAreFoundAsPeopleKnowThem(t *testing.T) {
	r := newNamingShop(t)
	r.deliver(named(51, "#1003", "Ana Muñoz", mugs), named(52, "W-88", "Susana Ruiz", `"amount":"5.00","lines":[{"sku":"x","quantity":1}]`),
		named(53, "#1005", "Ana Ruiz", `"old":true,`+mugs))
	const ana, susana, held = "shop/51 #1003 Ana Muñoz", "shop/52 W-88 Susana Ruiz", "shop/53 #1005 Ana Ruiz"
	for range 2 { // in the backlog, and in the index
		for text, want := range map[string]string{"1003": ana, "#1003": ana, "w-88": susana, "#1005": held, "MUNOZ": ana, "ana": held + "; " + ana,
			"ana ruiz": held, "ruiz 5.00": susana, "teapot muñ": ana, "nobody": ""} {
			r.finds(text, want)
		}
		if err := r.db.Views.Index(t.Context(), 1, nil); err != nil {
			t.Fatal(err)
		}
	}
	r.deliver(named(51, "#2003", "Anna Meier", mugs), named(51, "", "", mugs))
	r.finds("2003", "shop/51 #2003 Anna Meier")
	r.finds("muñoz", "")
	r.get("/api/orders").wants(200, `"number":"#2003","customer_name":"Anna Meier"`)
	r.get("/api/sales").wants(200, `"number":"#1005","customer_name":"Ana Ruiz"`)
}

func TestPagesShowNumbersAndNames(t *testing.T) {
	testrun.Slow(t, "parses many templates")
	r := newNamingShop(t)
	r.deliver(named(51, "#1<i>3", "Ana <i>M\u202euñoz", mugs), named(53, "#1005", "Held Buyer", `"old":true,`+mugs))
	r.put("/api/customers/shop%2F751/credit", `{"limit":"50.00","currency":"USD"}`).wants(200)
	const number, name, mug = "#1&lt;i&gt;3", "Ana &lt;i&gt;Muñoz", "Clay &lt;b&gt;mug&lt;/b&gt;"
	for path, texts := range map[string][]string{
		"/orders":                                    {number, name},
		"/orders?name=munoz":                         {number},
		"/orders?q=buyer":                            {"#1005", "Held Buyer"},
		"/orders/shop%2F51":                          {number, "shop/51", name, mug, "40.00", "13.79", "Courier", "18.62"},
		"/orders/shop%2F51/slip":                     {number, name, mug, "100.00", "Courier", "18.62"},
		"/orders/shop%2F53":                          {"#1005", "Held Buyer", mug},
		"/orders/shop%2F53/slip":                     {"#1005", "Held Buyer", mug},
		"/waiting?cause=before+go-live":              {"#1005", "Held Buyer"},
		"/deliveries":                                {number, "#1005"},
		"/rail":                                      {number},
		"/tickets/1":                                 {number},
		"/customers":                                 {name},
		"/customers/shop%2F751":                      {name, number},
		"/refund?order=shop/51":                      {number, name, mug},
		"/money?order=shop/51&do=cancel&id=a":        {number, mug},
		"/refund?order=shop/51&id=a&step=check&q0=1": {`name="confirmed" value="33.33"`, mug},
		"/refund?order=shop/51&id=a&step=check&q0=3&q1=1":            {`name="confirmed" value="120.00"`, "Add the shipping"},
		"/refund?order=shop/51&id=a&step=check&q0=3&q1=1&shipping=1": {`name="confirmed" value="135.00"`},
	} {
		if page := r.get(path).wants(200, texts...); strings.Contains(page.body, "<i>") || strings.Contains(page.body, "<b>mug") {
			t.Errorf("%s has a name as markup", path)
		}
	}
	if page := r.get("/orders/shop%2F51/receipt").wants(200); strings.Contains(page.body, "Muñoz") || strings.Contains(page.body, "Clay") {
		t.Error("the proof receipt prints a name")
	}
}

// holdsNo closes the file, and looks for texts in all its bytes.
func (r *rig) holdsNo(texts ...string) {
	r.t.Helper()
	r.db.Close()
	if r.db.Folder() == "" {
		return
	}
	file, err := os.ReadFile(r.db.Path())
	for _, text := range texts {
		if err != nil || bytes.Contains(bytes.ToLower(file), []byte(text)) {
			r.t.Errorf("the file holds %q (%v)", text, err)
		}
	}
}

func TestNamesGoWithTheBodies(t *testing.T) {
	r := newNamingShop(t)
	r.deliver(named(51, "#1003", "Ana Quiroga", mugs), named(51, "#1003", "Ana Zubieta", mugs))
	if err := r.db.Views.Index(t.Context(), 1, nil); err != nil {
		t.Fatal(err)
	}
	err := r.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := retain.In(tx).DropBodies("shop", tx.Now()+1, 10)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	r.finds("1003", "shop/51 #1003")
	r.holdsNo("quiroga", "zubieta", "mail.example")
}

func TestAForgottenNameDoesNotComeBack(t *testing.T) {
	testrun.Slow(t, "rewrites the file")
	r := newNamingShop(t)
	const cake = `"amount":"9.00","lines":[{"sku":"c","quantity":1,"name":"Cake for Ximena"}]`
	closed := strings.Replace(named(52, "#1004", "Ana Quiroga", `"old":true,`+cake), "752", "751", 1)
	r.deliver(named(51, "#1003", "Ana Quiroga", cake), closed)
	r.do("POST", "/api/orders/decide", `{"orders":["shop/52"],"choice":"nothing"}`, "Content-Type", "application/json").wants(200)
	r.do("POST", "/api/tickets/1/discard", `{"reason":"test"}`, "Content-Type", "application/json").wants(200)
	if err := r.db.Views.Index(t.Context(), 1, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := r.db.Retention.Forget(t.Context(), "shop/751", "test", receipt.Seal); err != nil {
		t.Fatal(err)
	}
	r.deliver(named(51, "#2003", "Ana Quiroga", cake), strings.Replace(strings.Replace(closed, "Quiroga", "Q", 1), "Cake for Ximena", "Cake", 1))
	r.finds("ana", "")
	r.finds("2003", "shop/51 #2003")
	r.holdsNo("quiroga", "ximena", "shop/751")
}

func TestAGuestIsForgottenByEmailForGood(t *testing.T) {
	testrun.Slow(t, "rewrites the file")
	r := newRig(t, func(o *Options) {
		o.Sources = []*inbox.Source{shopSource(t, func(c *source.Config) {
			c.Map = `if .ended then gone(.id; "cancelled") else { order_id: .id, customer_id: null, amount: "9.00", currency: "USD", customer_name: .name,
				paid_at: "2001-01-01T00:00:00Z", line_items: [{sku: "c", quantity: "1"}] } end`
		})}
	})
	if err := r.srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	const hers = `{"id":1,"name":"Ana Quiroga","mail":"Ana@mail.example"`
	r.deliver(hers+`}`, `{"id":2,"mail":"susana@mail.example"}`)
	r.do("POST", "/api/orders/decide", `{"orders":["shop/1"],"choice":"nothing"}`, "Content-Type", "application/json").wants(200)
	if got, err := r.db.Retention.Forget(t.Context(), "ana@mail.example", "test", receipt.Seal); err != nil || got != (retain.ForgetReport{Orders: 1}) {
		t.Fatalf("forgotten: %+v (%v)", got, err)
	}
	r.deliver(hers+`,"changed":true}`, hers+`,"ended":true}`)
	if bodies, messages := r.count(`SELECT count(*) FROM delivery_bodies`), r.count(`SELECT count(*) FROM deliveries WHERE order_id = 'shop/1'`); bodies != 1 || messages != 3 {
		t.Errorf("%d bodies are kept, and %d messages are hers", bodies, messages)
	}
	r.holdsNo("quiroga", "guest-1")
}

func TestAForgottenGuestsUnpaidMessagesGoToo(t *testing.T) {
	testrun.Slow(t, "rewrites the file")
	r := newRig(t, func(o *Options) {
		o.Sources = []*inbox.Source{shopSource(t, func(c *source.Config) {
			c.Map = `if .pending then skip("not paid") else { order_id: .id, customer_id: null, amount: "9.00", currency: "USD",
				paid_at: "2001-01-01T00:00:00Z", line_items: [{sku: "c", quantity: "1"}] } end`
		})}
	})
	if err := r.srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.deliver(`{"id":1,"street":"Tinoco 5","pending":true}`, `{"id":11,"pending":true,"lines":[{"id":1}]}`, `{"id":1,"street":"Tinoco 5"}`)
	r.do("POST", "/api/orders/decide", `{"orders":["shop/1"],"choice":"nothing"}`, "Content-Type", "application/json").wants(200)
	if got, err := r.db.Retention.Forget(t.Context(), "shop/guest-1", "test", receipt.Seal); err != nil || got != (retain.ForgetReport{Orders: 1, Deliveries: 1}) {
		t.Fatalf("forgotten: %+v (%v)", got, err)
	}
	r.holdsNo("tinoco")
}

func TestAReturnProposesItsAmount(t *testing.T) {
	r := newNamingShop(t)
	r.deliver(named(1, "", "", mugs), named(2, "", "", strings.Replace(mugs, "135.00", "115.00", 1)), named(3, "", "", mugs),
		named(4, "", "", `"amount":"9.00","lines":[{"sku":"v-1","quantity":1.5,"price":"3.33"},{"sku":"v-2","quantity":1}]`))
	const mug, teapot = `"line_items":[{"sku":"v-1","quantity":1}]`, `"line_items":[{"sku":"v-2","quantity":1}]`
	for _, c := range []struct {
		order, id, asks string
		status          int
		says            string
	}{
		{"1", "a", mug, 201, `{"goods":"33.33","shipping":"0.00","shipping_left":"0.00"}`},
		{"1", "a", mug, 200, `"repeat":true`},
		{"1", "b", mug, 201, `"goods":"33.34"`},
		{"1", "c", mug, 201, `"goods":"33.33"`},
		{"1", "d", teapot, 201, `{"goods":"20.00","shipping":"0.00","shipping_left":"15.00"}`},
		{"1", "e", `"shipping":true,"amount":1`, 400, "shipping"},
		{"1", "e", `"shipping":true`, 201, `"left":"0.00"`},
		{"1", "f", `"shipping":true`, 409, "no_price"},
		// A discount of 20.00 on the whole order.
		{"2", "a", teapot, 201, `"goods":"16.67"`},
		{"2", "b", `"shipping":true`, 201, `"shipping":"15.00"`},
		{"2", "c", `"shipping":true,"line_items":[{"sku":"v-1","quantity":3}]`, 201, `{"goods":"83.33","shipping":"0.00"`},
		{"3", "a", `"amount":"125.00"`, 201, `"left":"10.00"`},
		{"3", "b", teapot, 201, `"goods":"10.00"`},
		{"4", "a", teapot, 400, "give the amount"},
		{"4", "a", `"restock":false`, 400, "above 0"},
		{"4", "a", mug, 201, `"goods":"3.33"`},
	} {
		r.do("POST", "/api/orders/shop%2F"+c.order+"/refunds", `{"id":"`+c.id+`",`+c.asks+`}`, "Content-Type", "application/json").wants(c.status, c.says)
	}
	r.do("POST", "/api/orders/shop%2F4/acts", `{"id":"x","do":"cancel","line_items":[{"sku":"v-1","quantity":0.5}]}`, "Content-Type", "application/json").wants(201, `"amount":"1.67"`)
}

func TestAnOrderOfAThousandNamedLines(t *testing.T) {
	testrun.Slow(t, "decides 1,000 lines")
	r := newNamingShop(t)
	lines, all := make([]string, 1000), "/refund?order=shop/51&id=a&step=check"
	for i := range lines {
		lines[i] = fmt.Sprintf(`{"sku":"v-%d","quantity":3,"name":"Mug w%dx","total":"10.00"}`, i, i)
		all += fmt.Sprintf("&q%d=1", i)
	}
	r.deliver(named(51, "#1003", "Ana", `"amount":"10000.00","lines":[`+strings.Join(lines, ",")+`]`))
	r.finds("w999x", "shop/51 #1003 Ana")
	r.get("/orders/shop%2F51").wants(200, "Mug w999x")
	r.get("/orders/shop%2F51/slip?paper=80").wants(200, "Mug w999x")
	r.get(all).wants(200, `name="confirmed" value="3330.00"`)
}
