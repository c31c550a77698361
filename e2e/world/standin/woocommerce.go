package standin

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
)

// wooCommerce follows woocommerce-rest-api-docs and the controllers of version 3. It knows no keys.
type wooCommerce struct{}

func (wooCommerce) Rules() Rules { return Rules{Name: "woocommerce", NeverPending: true} }

func (wooCommerce) Credential(r *http.Request) string {
	_, secret, _ := r.BasicAuth()
	return secret
}

func (w wooCommerce) Routes() map[string]Route {
	const orders, products = " /wp-json/wc/v3/orders", " /wp-json/wc/v3/products"
	routes := map[string]Route{
		"GET" + orders:                           fixed([]any{}),
		"GET" + orders + "/{order}":              w.order,
		"PUT" + orders + "/{order}":              w.changeOrder,
		"DELETE" + orders + "/{order}":           w.trash,
		"POST" + orders + "/batch":               w.batch,
		"POST" + products + "/batch":             w.batch,
		"POST" + orders + "/{order}/refunds":     w.refund,
		"GET" + orders + "/{order}/refunds":      w.list,
		"GET" + orders + "/{order}/refunds/{id}": func(c *Call) Answer { return refundByID(c, w, c.PathValue("order"), w.show) },
		"GET" + products:                         w.search,
	}
	for _, path := range []string{"/{id}", "/{product}/variations/{id}"} {
		routes["GET"+products+path] = func(c *Call) Answer { return ok(w.product(c, c.PathValue("id"))) }
		routes["PUT"+products+path] = w.adjust
		routes["POST"+products+path] = w.adjust
	}
	return routes
}

func (wooCommerce) error(status int, code, message string) Answer {
	return Answer{Status: status, Body: Object{"code": code, "message": message, "data": Object{"status": status}}}
}

// Refusal has a 500 for a refund that WooCommerce or its gateway refuses.
func (w wooCommerce) Refusal(why Cause) Answer {
	switch why {
	case Refunded:
		return w.error(500, "woocommerce_rest_cannot_create_order_refund", "Invalid refund amount.")
	case Declined:
		return w.error(500, "woocommerce_rest_cannot_create_order_refund", "The payment gateway declined the refund.")
	case Unauthorized:
		return w.error(401, "woocommerce_rest_authentication_error", "Consumer secret is invalid.")
	case NotFound:
		return w.error(404, "woocommerce_rest_invalid_order_id", "Invalid order ID.")
	}
	return w.error(int(why), strings.ToLower(statusCode(why)), http.StatusText(int(why)))
}

func (w wooCommerce) refund(c *Call) Answer {
	in := merged(c.form(), c.object())
	switch {
	case whole(c.PathValue("order")) < 1:
		return w.Refusal(NotFound)
	case !positive(typed[string](in, "amount")) && (in["amount"] != "0" || in["line_items"] == nil):
		return w.error(400, "rest_invalid_param", "amount is not a positive number of type string.")
	}
	made := c.Make("", Effect{Kind: "refund", Subject: c.PathValue("order"), Fields: refundLines(c, typed[Object](w.order(c).Body), in)})
	if made.Refused != 0 {
		return w.Refusal(made.Refused)
	}
	return created(w.show(made.Effect))
}

// show has a record before the bank has answered. It is then not paid out, and lacks its metadata.
func (wooCommerce) show(e Effect) Object {
	if e.State == Pending {
		e.Fields = merged(e.Fields, Object{"api_refund": false, "meta_data": nil})
	}
	list := func(name string) []any { return append([]any{}, typed[[]any](e.Fields, name)...) }
	return Object{"id": e.ID, "amount": e.Fields["amount"], "reason": text(e.Fields, "reason"), "refunded_payment": text(e.Fields, "api_refund") != "false",
		"date_created_gmt": e.At.UTC().Format("2006-01-02T15:04:05"), "line_items": list("line_items"), "shipping_lines": list("shipping_lines"), "fee_lines": list("fee_lines"), "meta_data": list("meta_data")}
}

func (wooCommerce) ByHand(r HandRefund) Effect {
	return r.with(Object{"amount": r.Amount, "api_refund": !r.RecordOnly})
}

func (wooCommerce) summary(e Effect) Object {
	return Object{"id": e.ID, "reason": text(e.Fields, "reason"), "total": "-" + text(e.Fields, "amount")}
}

func (w wooCommerce) list(c *Call) Answer {
	all := each(c.Find("refund", c.PathValue("order")), w.show)
	slices.Reverse(all)
	first, _ := page(all, c.query("per_page"), 10)
	size := max(len(first), 1)
	before := int(min(max(whole(c.query("page"))-1, 0), int64(len(all)))) * size
	shown, _ := page(all[min(before, len(all)):], c.query("per_page"), 10)
	return Answer{Status: http.StatusOK, Header: map[string]string{"X-WP-Total": text(len(all)), "X-WP-TotalPages": text((len(all) + size - 1) / size)}, Body: shown}
}

func (w wooCommerce) order(c *Call) Answer {
	o := Object{"id": whole(c.PathValue("order")), "status": "processing", "currency": c.Currency,
		"payment_method": cmp.Or(c.PaidBy, "woocommerce_payments"), "refunds": each(c.Find("refund", c.PathValue("order")), w.summary)}
	for _, e := range c.Find("order", c.PathValue("order")) {
		o = merged(o, e.Fields)
	}
	return ok(withPiecesOut(c, o))
}

func (w wooCommerce) changeOrder(c *Call) Answer { return w.set(c, c.object()) }

// trash keeps the order: it can still be read, changed and refunded.
func (w wooCommerce) trash(c *Call) Answer { return w.set(c, Object{"status": "trash"}) }

func (w wooCommerce) set(c *Call, fields Object) Answer {
	if made := c.Make("", Effect{Kind: "order", Subject: c.PathValue("order"), Fields: changeMoves(c, typed[Object](w.order(c).Body), fields)}); made.Refused != 0 {
		return w.Refusal(made.Refused)
	}
	return w.order(c)
}

// batch knows only the empty batch.
func (w wooCommerce) batch(c *Call) Answer {
	if in := c.object(); in["create"] != nil || in["update"] != nil || in["delete"] != nil {
		return w.Refusal(http.StatusNotImplemented)
	}
	return ok([]any{})
}

// product is an article that began with 100 in stock.
func (wooCommerce) product(c *Call, id string) Object {
	stock, meta := 100+movedByOrders(c, "", "product", id), []any{}
	for _, e := range movements(c, id) {
		stock, meta = stock+whole(text(e.Fields, "inventory_delta")), append(meta, typed[[]any](e.Fields, "meta_data")...)
	}
	return Object{"id": whole(id), "parent_id": whole(c.PathValue("product")), "type": "simple", "manage_stock": true, "stock_quantity": stock, "meta_data": meta}
}

func (w wooCommerce) search(c *Call) Answer {
	sku := c.query("sku")
	return ok([]any{merged(w.product(c, text(articleID(sku))), Object{"sku": sku})})
}

func (w wooCommerce) adjust(c *Call) Answer {
	in, id := c.object(), c.PathValue("id")
	delta := whole(text(in, "inventory_delta"))
	if in["stock_quantity"] != nil {
		delta = whole(text(in, "stock_quantity")) - typed[int64](w.product(c, id), "stock_quantity")
	}
	if made := c.Make("", Effect{Kind: movementKind(delta), Subject: id, Fields: merged(in, Object{"inventory_delta": delta})}); made.Refused != 0 {
		return w.Refusal(made.Refused)
	}
	return ok(w.product(c, id))
}
