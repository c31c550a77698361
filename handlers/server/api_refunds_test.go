package server

import (
	"comanda/store/outbox"
	"comanda/store/shop"
)

func (a answered) refunds() {
	r := a.r
	r.setCredit("5000.00")
	r.post(body("E-1", "ORD-1", "100.00", `[{"sku":"A","quantity":2}]`))
	const path, first = "/api/orders/ORD-1/refunds", `{"id":"a","amount":60.10,"line_items":[{"sku":"A","quantity":1}],"restock":true}`
	for _, c := range []struct {
		path, body string
		status     int
		says       string
	}{
		{path + "?preview=1", first, 200, `"left":"100.00"`},
		{path, first, 201, `"left":"39.90"`},
		{path, first, 200, `"repeat":true`},
		{path, `{"id":"a","amount":"1"}`, 409, "id_taken"},
		{path, `{"id":"b","amount":"39.91"}`, 409, "too_much"},
		{path, `{"id":"b","amount":1,"line_items":[{"sku":"A","quantity":2}]}`, 409, "too_many"},
		{path, `{"id":"b","amount":1,"line_items":[{"sku":"A","quantity":1},{"sku":"A","quantity":1}]}`, 400, "twice"},
		{path, `{"id":"b","amount":1,"line_items":[{"sku":"A","quantity":-1}]}`, 400, "quantity"},
		{path, `{"id":"b","amount":-1}`, 400, "above 0"},
		{path, `{"id":"b","amount":0.001}`, 400, "decimals"},
		{path, `{"amount":1}`, 400, "counts once"},
		{"/api/orders/none/refunds", first, 404, "order"},
		{"/api/tickets", `{"aggregate_id":"ORD-1","effect_type":"part_refund","idempotency_key":"part_refund:x","payload":{"amount":900,"currency":"MXN"}}`, 400, "/refunds"},
		{path + "/undo", `{"id":"a"}`, 200, `"left":"100.00"`},
		{path, first, 200, `"status":"undone"`},
		{path, `{"id":"c","amount":1,"line_items":[{"sku":"A","quantity":2}]}`, 201, `"left":"99.00"`},
		{path, `{"id":"d","amount":1,"line_items":[{"sku":"A","quantity":1}]}`, 409, "without naming the article"},
		{path + "/undo", `{"id":"c"}`, 200, `"left":"100.00"`},
	} {
		a.do("POST", c.path, c.body, c.status).wants(c.status, c.says)
	}
	a.do("GET", "/api/orders/none/refunds", "", 404)
	a.do("GET", path, "", 200).wants(200, `"in_parts":"0.00"`)
	r.get("/api/orders/ORD-1").wants(200, "order part undone")
	a.do("POST", path+"/undo", `{"id":"b"}`, 404)
	var sent shop.PartResult
	a.do("POST", path, `{"id":"b","amount":"100"}`, 201).into(&sent)
	if err := r.db.Update(r.t.Context(), func(tx *outbox.Tx) error {
		_, err := tx.Remember(sent.Part.TicketID, outbox.LedgerPartRefund, "remote")
		return err
	}); err != nil {
		r.t.Fatal(err)
	}
	a.do("POST", path+"/undo", `{"id":"b"}`, 409)
}
