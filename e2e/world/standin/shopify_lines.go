package standin

// soldLines adds to an order the members that a refund by line asks for. It has sold one piece of DEMO-1, and shipped it
// for nothing.
func (shopify) soldLines(order Object, refunds []Effect) Object {
	open := int64(1)
	for _, e := range refunds {
		open -= whole(text(only(e.Fields, "refundLineItems"), "quantity"))
	}
	money := func(amount string) Object { return Object{"presentmentMoney": Object{"amount": amount}} }
	line := Object{"id": gid("LineItem", 1), "sku": "DEMO-1", "variant": Object{"id": gid("ProductVariant", articleID("DEMO-1"))},
		"refundableQuantity": open, "unfulfilledQuantity": 0, "restockable": true}
	return merged(order, Object{"taxesIncluded": true, "fulfillments": []any{Object{"location": Object{"id": gid("Location", 1)}}},
		"lineItems": connection(line),
		"suggestedRefund": Object{"maximumRefundableSet": money("1000000.0"), "shipping": Object{"maximumRefundableSet": money("0.0")},
			"refundLineItems": []any{Object{"lineItem": line, "quantity": open, "subtotalSet": money("1000000.0"), "totalTaxSet": money("0.0")}}}})
}

// refusedLine is the user error for the lines of a refund, or nil.
func refusedLine(in Object) Object {
	for _, l := range typed[[]any](in, "refundLineItems") {
		switch restocks := oneOf(text(l, "restockType"), "CANCEL RETURN"); {
		case idIn("LineItem", at(l, "lineItemId")) == "" || whole(text(l, "quantity")) < 1:
			return userError("INVALID", "A line item and a quantity above 0 are needed.")
		case restocks && idIn("Location", at(l, "locationId")) == "":
			return userError("INVALID", "You need to set a location to restock items.")
		}
	}
	return nil
}
