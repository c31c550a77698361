package app_test

import (
	"fmt"
	"testing"
	"time"
)

func TestAMissingLimitCausesNoRealRefund(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.standIn("gateway.example:80", `{"id":"re_1"}`)
		order := func(id, customer, more string) {
			o.Helper()
			o.send("POST", "/webhooks/orders", fmt.Sprintf(`{"event_id":%q,"order_id":%[1]q,"customer_id":%q,%s"amount":"5.00","currency":"MXN",`+
				`"line_items":[{"sku":"A","quantity":1}]}`, id, customer, more)).has(`"decision":"refund"`)
		}
		tickets := func(want string) {
			o.Helper()
			const all = "SELECT group_concat(aggregate_id || ' ' || status, ', ' ORDER BY id) || '.' FROM outbox"
			time.Sleep(time.Minute)
			shown{o.tillShop, "the tickets", o.command("sql", all)}.has(want)
		}
		o.serve()
		order("simulated", "new", "")
		tickets("simulated done.")
		o.get("/orders/simulated").lacks("must be confirmed")

		o.command("credit", "set", "poor", "0", "MXN")
		o.command("credit", "set", "abroad", "100", "USD")
		o.stop()
		o.serve("--no-relay")
		order("early", "new", "")
		order("early-poor", "poor", "")
		o.stop()
		o.serve("--refund-url", "http://gateway.example/refunds", "--refund-insecure-http")
		order("paid", "new", "")
		order("deposit", "new", `"deposit":"2.00",`)
		order("currency", "abroad", "")
		order("poor", "poor", "")
		tickets("simulated done, early review, early-poor done, paid review, deposit review, currency review, poor done.")
		o.get("/attention").has("no credit limit was found for its customer", "With a limit of 0").lacks("token")
		shown{o.tillShop, "in Spanish", o.rig.page("/attention", "es")}.has("no se encontró un límite de crédito", "Con un límite de 0")

		o.command("tickets", "retry", o.rows(`SELECT id FROM outbox WHERE aggregate_id = 'paid'`), "--confirm", "send again", "--reason", "a test")
		tickets("early review, early-poor done, paid done, deposit review")
	})
}
