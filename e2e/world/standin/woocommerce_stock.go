package standin

import "strings"

// An order gets its lines by a PUT, which stands for the checkout. Like WooCommerce, it counts how many pieces of each line
// are out: a refund that restocks and a cancellation put back only those, and a change of the product's stock none. A further
// PUT of its lines is an edit, which moves the difference. An order that is reopened takes all its pieces again.

// lineMoves is the member of an effect's fields that lists its changes of stock, each with line, product and delta.
const lineMoves = "line_moves"

func lineMove(line any, delta int64) any {
	product := text(line, "variation_id")
	if whole(product) == 0 {
		product = text(line, "product_id")
	}
	return Object{"line": text(line, "id"), "product": product, "delta": text(delta)}
}

// movedByOrders adds up the changes of stock of one line or product. The order "" is any.
func movedByOrders(c *Call, order, member, id string) (sum int64) {
	for _, e := range append(c.Find("order", order), c.Find("refund", order)...) {
		for _, m := range typed[[]any](e.Fields, lineMoves) {
			if text(m, member) == id {
				sum += whole(text(m, "delta"))
			}
		}
	}
	return sum
}

func piecesOut(c *Call, line any) int64 {
	return -movedByOrders(c, c.PathValue("order"), "line", text(line, "id"))
}

// piecesRestocked are those of a line that refunds have put back.
func piecesRestocked(c *Call, line any) (sum int64) {
	for _, e := range c.Find("refund", c.PathValue("order")) {
		for _, m := range typed[[]any](e.Fields, lineMoves) {
			if text(m, "line") == text(line, "id") {
				sum += whole(text(m, "delta"))
			}
		}
	}
	return sum
}

// withPiecesOut shows an order's lines with their counts. A cancellation deletes that of the pieces which are out.
func withPiecesOut(c *Call, order Object) Object {
	var lines []any
	for _, l := range typed[[]any](order, "line_items") {
		counts := []any{}
		out, restocked := piecesOut(c, l), piecesRestocked(c, l)
		if text(order, "status") != "cancelled" {
			counts = append(counts, Object{"key": "_reduced_stock", "value": text(out)})
		}
		if restocked > 0 {
			counts = append(counts, Object{"key": "_restock_refunded_items", "value": text(restocked)})
		}
		lines = append(lines, merged(typed[Object](l), Object{"meta_data": counts}))
	}
	delete(order, lineMoves)
	if lines != nil {
		order["line_items"] = lines
	}
	return order
}

// changeMoves adds its changes of stock to a change of an order.
func changeMoves(c *Call, order, change Object) Object {
	var moves []any
	for _, l := range typed[[]any](change, "line_items") {
		moves = append(moves, lineMove(l, piecesOut(c, l)+piecesRestocked(c, l)-whole(text(l, "quantity"))))
	}
	for _, l := range typed[[]any](order, "line_items") {
		switch {
		case text(change, "status") == "cancelled":
			moves = append(moves, lineMove(l, piecesOut(c, l)))
		case text(change, "status") == "processing" && text(order, "status") == "cancelled":
			moves = append(moves, lineMove(l, -whole(text(l, "quantity"))))
		}
	}
	return merged(change, Object{lineMoves: moves})
}

// refundLines makes the lines of a refund's request those of its record: negative, and each with the order's line that it is of.
func refundLines(c *Call, order, in Object) Object {
	made := Object{}
	for _, kind := range []string{"line_items", "shipping_lines", "fee_lines", lineMoves} {
		made[kind] = []any{}
		for _, line := range typed[[]any](order, kind) {
			for _, named := range typed[[]any](in, "line_items") {
				if text(named, "id") == text(line, "id") {
					made[kind] = append(typed[[]any](made, kind), refundLine(line, named))
				}
			}
		}
	}
	for _, l := range typed[[]any](made, "line_items") {
		if text(in, "api_restock") != "false" && piecesOut(c, l) != 0 {
			made[lineMoves] = append(typed[[]any](made, lineMoves), lineMove(l, -typed[int64](l, "quantity")))
		}
	}
	return merged(in, made)
}

func refundLine(line, named any) Object {
	negative := func(v any) string { return strings.TrimPrefix("-"+text(v, "refund_total"), "--") }
	taxes := []any{}
	for _, tax := range typed[[]any](named, "refund_tax") {
		taxes = append(taxes, Object{"id": at(tax, "id"), "total": negative(tax)})
	}
	return merged(typed[Object](line), Object{"quantity": -whole(text(named, "quantity")), "total": negative(named), "taxes": taxes,
		"meta_data": []any{Object{"key": "_refunded_item_id", "value": text(line, "id")}}})
}
