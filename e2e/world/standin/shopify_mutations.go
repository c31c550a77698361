package standin

import (
	"encoding/json"
	"net/http"
)

// mutation is a request to Shopify that changes something.
type mutation struct {
	effect  Effect
	invalid string // why the schema refuses its arguments, or ""
	refused Object // the user error that its arguments earn, or nil
	keyed   bool   // it needs @idempotent

	result string // the member of its payload that show fills
	show   func(Effect) Object
	coded  string // the member whose user errors have a code, or "": a plain UserError has none
}

func userError(code, message string) Object {
	return Object{"code": code, "field": nil, "message": message}
}

var userErrors = map[Cause]Object{
	KeyReused: userError("IDEMPOTENCY_KEY_PARAMETER_MISMATCH", "The same idempotency key cannot be used with different operation parameters."),
	InFlight:  userError("IDEMPOTENCY_CONCURRENT_REQUEST", "This request is currently in progress, please try again."),
	Refunded:  userError("INVALID", "Refund amount is greater than net payment received"),
	Declined:  userError("INVALID", "The change was declined."),

	http.StatusUnprocessableEntity: userError("INVALID", "The input value is invalid."),
}

func (m mutation) payload(result any, refusal Object) Object {
	var plain, coded []any
	if refusal != nil {
		plain, coded = []any{Object{"field": nil, "message": refusal["message"]}}, []any{refusal}
	}
	return merged(Object{m.result: result, "userErrors": plain}, Object{m.coded: coded})
}

func (s shopify) mutate(c *Call, f field) Answer {
	read := map[string]func(*Call, Object) mutation{
		"refundCreate": s.refundCreate, "inventoryAdjustQuantities": s.adjust, "tagsAdd": s.tagsAdd, "orderCancel": s.orderCancel}[f.name]
	if read == nil {
		return s.data(Object{}, f)
	}
	m, key := read(c, f.args), text(f.args, "@idempotent", "key")
	answer := func(result any, refusal Object) Answer { return s.data(Object{f.name: m.payload(result, refusal)}, f) }
	switch sample := answer(m.show(m.effect), userErrors[Declined]); { // a wrong selection is refused before anything changes
	case at(sample.Body, "errors") != nil:
		return sample
	case m.invalid != "":
		return s.error("INVALID_VARIABLE", m.invalid)
	case m.keyed && key == "":
		return s.error("BAD_REQUEST", "The @idempotent directive is required for this mutation.")
	case m.refused != nil:
		return answer(nil, m.refused)
	case !m.keyed:
		key = ""
	}
	made := c.Make(key, m.effect)
	switch {
	case made.Refused == 0:
		return answer(m.show(made.Effect), nil)
	case made.Refused == Broken && made.Replayed && made.ID == 0:
		return answer(nil, userError("IDEMPOTENCY_PREVIOUS_ATTEMPT_FAILED", "A previous request with this idempotency key failed. Retry with a new idempotency key."))
	case userErrors[made.Refused] != nil:
		return answer(nil, userErrors[made.Refused])
	}
	return s.Refusal(made.Refused)
}

// only is the one member of the list at a path, or nil.
func only(v any, path ...string) Object {
	if all := typed[[]any](v, path...); len(all) == 1 {
		return typed[Object](all[0])
	}
	return nil
}

func (s shopify) refundCreate(_ *Call, args Object) mutation {
	in := typed[Object](args, "input")
	order, t := idIn("Order", in["orderId"]), only(in, "transactions")
	m := mutation{keyed: true, result: "refund", show: s.showRefund,
		effect: Effect{Kind: "refund", Subject: order, Fields: merged(in, Object{"amount": t["amount"]})}}
	switch unknown := unknownMember(t, "amount gateway kind orderId parentId") + unknownMember(in,
		"allowOverRefunding currency discrepancyReason note notify orderId processedAt refundDuties refundLineItems refundMethods shipping transactions"); {
	case unknown != "":
		m.invalid = "Field is not defined: " + unknown
	case order == "" || idIn("Order", t["orderId"]) != order || !positive(text(t, "amount")) || text(t, "gateway") == "" || text(t, "kind") != "REFUND":
		m.invalid = "orderId and one transaction with orderId, amount, gateway and the kind REFUND are needed."
	case idIn("OrderTransaction", t["parentId"]) != order:
		m.refused = userError("INVALID", "Unable to find parent transaction")
	default:
		m.refused = refusedLine(in)
	}
	return m
}

func (shopify) adjust(_ *Call, args Object) mutation {
	in := typed[Object](args, "input")
	change := only(in, "changes")
	item, delta := idIn("InventoryItem", change["inventoryItemId"]), whole(typed[json.Number](change, "delta"))
	m := mutation{keyed: true, result: "inventoryAdjustmentGroup", coded: "userErrors", effect: Effect{Kind: movementKind(delta), Subject: item, Fields: in},
		show: func(e Effect) Object {
			return Object{"id": gid("InventoryAdjustmentGroup", e.ID), "createdAt": stamp(e.At), "reason": in["reason"],
				"referenceDocumentUri": in["referenceDocumentUri"], "changes": []any{Object{"name": in["name"], "delta": delta}}}
		}}
	switch _, compares := change["changeFromQuantity"]; {
	case item == "" || delta == 0 || !compares || idIn("Location", change["locationId"]) == "":
		m.invalid = "One change with delta, changeFromQuantity, and the global ids inventoryItemId and locationId is needed."
	case !oneOf(text(in, "name"), "available damaged incoming quality_control reserved safety_stock"):
		m.refused = userError("INVALID_QUANTITY_NAME", "The specified quantity name is invalid.")
	case !oneOf(text(in, "reason"), `correction cycle_count_available damaged movement_canceled movement_created movement_received movement_updated
		other promotion quality_control received reservation_created reservation_deleted reservation_updated restock safety_stock shrinkage`):
		m.refused = userError("INVALID_REASON", "The specified reason is invalid.")
	}
	return m
}

func (shopify) tagsAdd(_ *Call, args Object) mutation {
	m := mutation{result: "node", effect: Effect{Kind: "order", Subject: idIn("Order", args["id"]), Fields: args},
		show: func(Effect) Object { return Object{"id": args["id"]} }}
	if m.effect.Subject == "" || len(typed[[]any](args, "tags")) == 0 {
		m.invalid = "The global id of an order and a list of tags are needed."
	}
	return m
}

func (s shopify) orderCancel(c *Call, args Object) mutation {
	order := idIn("Order", args["orderId"])
	m := mutation{result: "job", coded: "orderCancelUserErrors", effect: Effect{Kind: "order", Subject: order, Fields: args},
		show: func(e Effect) Object { return Object{"id": gid("Job", e.ID), "done": false} }}
	switch {
	case order == "" || args["restock"] == nil || !oneOf(text(args, "reason"), "CUSTOMER DECLINED FRAUD INVENTORY OTHER STAFF"):
		m.invalid = "orderId, reason and restock are needed."
	case typed[bool](args, "refund") || typed[bool](args, "refundMethod", "originalPaymentMethodsRefund"):
		m.invalid = "Shopify would refund the order as well. This stand-in only cancels."
	case s.order(c, order)["cancelledAt"] != nil:
		m.refused = userError("INVALID", "Cannot cancel an order that has already been canceled")
	}
	return m
}
