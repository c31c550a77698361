// Package shoptest is a small shop for the tests of the inbox and of its routes.
package shoptest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/store"
)

// plainMap reads bodies that are an order already, or say what else they are.
const plainMap = `if .gone then gone(.id; .gone; .payment) elif .skip then skip(.skip) elif .news then news(.news) elif .bad then error(.bad) else
	{ event_id: .event, order_id: .id, customer_id: .customer, amount: (.amount // "5.00"), currency: "USD", given_back, paid_at: (.paid_at // now_text), refs: { payment: .payment },
	  line_items: [ .lines[]? | { sku, quantity } ] } end`

// Config is a source without signatures, which decides by itself.
func Config(change ...func(*source.Config)) source.Config {
	no := false
	c := source.Config{Name: "shop", Signature: "none", Credit: &no, Each: `if type == "array" then .[] else . end`,
		Map: strings.ReplaceAll(plainMap, "now_text", fmt.Sprintf("%q", time.Now().Add(time.Hour).Format(time.RFC3339)))}
	for _, do := range change {
		do(&c)
	}
	return c
}

// Outcome lists the state of each delivery, and which tickets there are: `decided shop/1 | inventory:shop/1:A`.
func Outcome(t testing.TB, db *store.DB) string {
	t.Helper()
	answer, err := db.Query(t.Context(), `SELECT
		(SELECT string_agg(replace(trim(state || ' ' || order_id || ' ' || reason), '  ', ' '), '; ' ORDER BY id) FROM deliveries) || ' | ' ||
		coalesce((SELECT string_agg(idempotency_key || CASE status WHEN 'pending' THEN '' ELSE ' ' || status END, '; ' ORDER BY id) FROM outbox), '')`)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(answer.Rows[0][0])
}
