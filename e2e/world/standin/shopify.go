package standin

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// shopify follows the schema of the GraphQL Admin API 2026-10, and shopify.dev/docs/api/usage/implementing-idempotency.
// Most of its refusals have the status 200.
type shopify struct{}

func (shopify) Rules() Rules {
	return Rules{Name: "shopify", KeyTTL: 24 * time.Hour, TokenRoute: "POST /admin/oauth/access_token", TokenTTL: 24 * time.Hour}
}

func (shopify) Credential(r *http.Request) string { return r.Header.Get("X-Shopify-Access-Token") }

func (s shopify) Routes() map[string]Route {
	return map[string]Route{
		s.Rules().TokenRoute:                     s.token,
		"POST /admin/api/{version}/graphql.json": s.versioned(s.graphQL),
		"GET /admin/api/{version}/orders.json":   s.versioned(fixed(Object{"orders": []any{}})),

		"GET /admin/api/{version}/shopify_payments/disputes.json": s.versioned(fixed(Object{"disputes": []any{}})),
	}
}

// versioned names the version that has answered. A request for one that has ended gets the oldest that has not.
func (shopify) versioned(route Route) Route {
	return func(c *Call) Answer {
		a := route(c)
		a.Header = map[string]string{"X-Shopify-API-Version": max(c.PathValue("version"), "2026-10")}
		return a
	}
}

func (shopify) token(c *Call) Answer {
	in := merged(c.form(), c.object())
	if text(in, "grant_type") != "client_credentials" || text(in, "client_id") == "" || !Accepted(text(in, "client_secret")) {
		return Answer{Status: 400, Body: Object{"error": "invalid_request", "error_description": "Missing or invalid client secret"}}
	}
	token, seconds := c.Grant()
	return ok(Object{"access_token": token, "scope": "write_orders,write_inventory,read_products", "expires_in": seconds})
}

func (shopify) error(code, message string) Answer {
	return ok(Object{"errors": []any{Object{"message": message, "extensions": Object{"code": code}}}})
}

func (s shopify) Refusal(why Cause) Answer {
	switch why {
	case Throttled:
		return s.error("THROTTLED", "Throttled")
	case Broken:
		return s.error("INTERNAL_SERVER_ERROR", "Internal error.")
	case http.StatusPaymentRequired:
		return Answer{Status: 402, Body: Object{"errors": "Unavailable Shop"}}
	case Unauthorized:
		return Answer{Status: 401, Body: Object{"errors": "[API] Invalid API key or access token"}}
	}
	return Answer{Status: int(why), Body: Object{"errors": http.StatusText(int(why))}}
}

func (s shopify) graphQL(c *Call) Answer {
	in := c.object()
	if in["query"] == nil {
		return s.Refusal(http.StatusBadRequest)
	}
	mutation, fields, err := parseGraphQL(text(in, "query"), typed[Object](in, "variables"))
	switch {
	case err != nil:
		return s.error("PARSE_ERROR", err.Error())
	case !mutation:
		return s.data(s.queryRoot(c), fields...)
	case len(fields) != 1:
		return s.error("BAD_REQUEST", "This stand-in takes one mutation in a request.")
	}
	return s.mutate(c, fields[0])
}

func (s shopify) data(root Object, fields ...field) Answer {
	data, err := project(root, field{name: "the root", selected: fields})
	if err != nil {
		return s.error("undefinedField", err.Error())
	}
	return ok(Object{"data": data})
}

func gid(kind string, id any) string { return fmt.Sprintf("gid://shopify/%s/%v", kind, id) }

// idIn is the number in a global id of a kind, or "".
func idIn(kind string, global any) string {
	if id, found := strings.CutPrefix(text(global), gid(kind, "")); found && positive(id) {
		return id
	}
	return ""
}

func (s shopify) queryRoot(c *Call) Object {
	byID := func(kind string, show func(id string) Object) resolver {
		return func(f field) any {
			if id := idIn(kind, f.args["id"]); id != "" {
				return show(id)
			}
			return fmt.Errorf("invalid global id '%v'", f.args["id"])
		}
	}
	search := func(show func(id any, sku string) Object) resolver {
		return func(f field) any {
			by, value, _ := strings.Cut(text(f.args, "query"), ":")
			value = strings.Trim(value, `"'`)
			if by == "id" {
				return connection(show(value, ""))
			}
			return connection(show(articleID(value), value))
		}
	}
	item := func(id any, sku string) Object {
		return Object{"id": gid("InventoryItem", id), "sku": sku, "tracked": true}
	}
	variant := func(id any, sku string) Object {
		return Object{"id": gid("ProductVariant", id), "sku": sku, "inventoryItem": item(id, sku)}
	}
	return Object{
		"shop":   Object{"id": gid("Shop", 1), "name": "Lab", "myshopifyDomain": "lab.myshopify.com"},
		"order":  byID("Order", func(id string) Object { return s.order(c, id) }),
		"orders": connection(),
		"location": resolver(func(f field) any {
			return Object{"id": cmp.Or(text(f.args, "id"), gid("Location", 1)), "name": "Lab", "isActive": true}
		}),
		"productVariant":  byID("ProductVariant", func(id string) Object { return variant(id, "DEMO-1") }),
		"productVariants": search(variant),
		"inventoryItems":  search(item),
	}
}

// order is an order that was paid by one transaction, which has the order's number.
func (s shopify) order(c *Call, id string) Object {
	refunds := c.Find("refund", id)
	sale := s.transaction(id, "SALE", Done, "1000000.0", c.Currency)
	if c.PaidBy != "" {
		sale["gateway"] = c.PaidBy
	}
	o := Object{"id": gid("Order", id), "name": "#" + id, "cancelledAt": nil, "cancellation": nil, "tags": []any{},
		"refunds": each(refunds, s.showRefund), "transactions": append([]any{sale}, each(refunds, s.refundTransaction)...)}
	for _, e := range c.Find("order", id) {
		o["tags"] = append(typed[[]any](o, "tags"), typed[[]any](e.Fields, "tags")...)
		if e.Fields["reason"] != nil {
			o["cancelledAt"], o["cancellation"] = stamp(e.At), Object{"staffNote": e.Fields["staffNote"]}
		}
	}
	return s.soldLines(o, refunds)
}

func (shopify) transaction(id any, kind string, state State, amount, currency string) Object {
	money := Object{"amount": amount, "currencyCode": currency}
	return Object{"id": gid("OrderTransaction", id), "kind": kind, "status": state.in("PENDING", "SUCCESS", "FAILURE"), "test": false,
		"gateway": "shopify_payments", "manualPaymentGateway": false, "errorCode": map[State]any{Failed: "PROCESSING_ERROR"}[state],
		"amountSet": Object{"presentmentMoney": money, "shopMoney": money}}
}

func (s shopify) refundTransaction(e Effect) Object {
	return merged(s.transaction(9_000_000_000+e.ID, "REFUND", e.State, text(e.Fields, "amount"), text(e.Fields, "currency")), Object{"createdAt": stamp(e.At)})
}

// showRefund is a refund. It has an id even if no money has moved: only its transaction tells.
func (s shopify) showRefund(e Effect) Object {
	return Object{"id": gid("Refund", e.ID), "legacyResourceId": fmt.Sprint(e.ID), "note": e.Fields["note"], "createdAt": stamp(e.At),
		"transactions": connection(s.refundTransaction(e))}
}

func (shopify) ByHand(r HandRefund) Effect {
	return r.with(Object{"amount": r.Amount, "currency": r.Currency})
}
