//go:build integration

package growth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
)

// journey is one ordinary piece of work. It puts the name of its round into every id.
type journey struct {
	name string
	run  func(s *shop, round string)
}

// post is a journey of one request. ROUND stands for the name of the round.
func post(name, path, body string) journey {
	return journey{name, func(s *shop, round string) {
		s.call(http.MethodPost, strings.ReplaceAll(path, "ROUND", round), strings.ReplaceAll(body, "ROUND", round))
	}}
}

const lines = `[{"sku":"sku-ROUND","quantity":1},{"sku":"other","quantity":2}]`

func order(name, id, customer, more string) journey {
	return post(name, "/webhooks/orders", fmt.Sprintf(`{%s"event_id":"event-%s-ROUND","order_id":"%[2]s-ROUND","customer_id":%q,
		"amount":10,"currency":"MXN","refs":{"payment":"pay-%[2]s-ROUND"},"line_items":%[4]s}`, more, id, customer, lines))
}

// webOrder is an order of a mapped source.
func webOrder(name, id, customer string) journey {
	return journey{name, func(s *shop, round string) {
		body := strings.ReplaceAll(fmt.Sprintf(`{"id":"%s-ROUND","customer":%q,"lines":%s}`, id, customer, lines), "ROUND", round)
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(body))
		s.call(http.MethodPost, "/webhooks/web/orders", body, "X-Signature", hex.EncodeToString(mac.Sum(nil)))
	}}
}

func sale(name, way, more string) journey {
	return post(name, "/api/till/sales", fmt.Sprintf(`{%s"id":"%s-ROUND","line_items":[{"sku":"sku-ROUND","quantity":"1"}],"payments":[{"way":%[2]q}]}`, more, way))
}

func ticket(name, effect string) journey {
	return post(name, "/api/tickets", fmt.Sprintf(`{"aggregate_id":"user-ROUND","effect_type":%q,"idempotency_key":"%[1]s:api-ROUND","payload":{}}`, effect))
}

func insertTicket(s *shop, round string) {
	s.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ($1, 'mail', '{}', $2)`, "user-"+round, "mail:sql-"+round)
}

// journeys each last until their tickets are done, so they include the sends.
var journeys = []journey{
	order("an order", "paid", "cus-ROUND", ""),
	order("its repeat", "paid", "cus-ROUND", ""),
	order("an order on account", "owed", "cus-ROUND", `"unpaid":true,`),
	order("an order that is refunded", "poor", "nobody", ""),
	webOrder("a web shop's order", "paid", "cus-ROUND"),
	webOrder("a web shop's order that is refunded", "poor", "nobody"),
	post("a part refund", "/api/orders/paid-ROUND/refunds", `{"id":"part-ROUND","amount":"1.00"}`),
	sale("a sale for cash", "cash", ""),
	sale("a sale on account", "account", `"customer_id":"cus-ROUND",`),
	ticket("a ticket by the API", "mail"),
	ticket("a ticket of an ordered effect", "courier"),
	{"an application's ticket", insertTicket},
}

// newRound adds the articles and the customers of a round of journeys, and returns its name.
func (s *shop) newRound() (round string) {
	s.rounds++
	round = fmt.Sprintf("r%dr", s.rounds)
	// With one a round, all articles would fit into one page at the small size, where finding another costs nothing.
	for _, sku := range []string{"sku-", "tea-", "salt-"} {
		s.call(http.MethodPut, "/api/articles/"+sku+round, `{"name":"Article `+sku+round+`","price":"5","currency":"MXN"}`)
	}
	if !s.hasWarehouse {
		s.call(http.MethodPost, "/api/articles/sku-"+round+"/stock", `{"id":"received-`+round+`","kind":"received","quantity":"100"}`)
	}
	for _, customer := range []string{"cus-", "web%2Fcus-"} {
		s.call(http.MethodPut, "/api/customers/"+customer+round+"/credit", `{"limit":"1000","currency":"MXN"}`)
		s.call(http.MethodPut, "/api/customers/"+customer+round+"/account", `{"name":"Guadalupe Hernández de la Cruz `+round+`"}`)
	}
	return round
}

func (s *shop) travel(j journey, round string) {
	j.run(s, round)
	s.awaitRest()
}

// firstRound is the name of the round that a history repeats, and that the pages show.
const firstRound = "r1r"

// pages are those of the console and the API that read the database.
var pages = strings.Fields(strings.ReplaceAll(`
	/ /attention /waiting /sources /deliveries /deliveries/1 /graph /truth /relay /sessions /settings /reconcile /backups
	/technical /orders?q=user-c /deliveries?state=held /api/deliveries?source=other
	/rail /rail?status=done /rail?status=pending /rail?status=dead /rail?status=done&type=mail /rail?type=issue_refund /tickets/1
	/orders /orders?state=needs_you /orders?state=refunded&source=web /orders?customer=cus-ROUND /orders?q=poor-ROUND /search?q=paid-ROUND
	/orders/paid-ROUND /orders/poor-ROUND /orders/web%2Fpoor-ROUND /orders/poor-ROUND/receipt /orders/paid-ROUND/slip /refund?order=paid-ROUND
	/customers /customers?q=lupe+ROUND /customers?after=cus-ROUND /customers/cus-ROUND /day /day?span=month /reports/cashiers?span=month /day/receipts?format=csv
	/till /till/account/cus-ROUND /articles /articles/unmatched /article?sku=sku-ROUND
	/api/orders /api/orders/poor-ROUND /api/orders/paid-ROUND/refunds /api/orders/paid-ROUND/statement /api/search?q=paid-ROUND
	/api/tickets /api/tickets?status=done /api/tickets/1 /api/ledger /api/effects /api/stats /api/targets /api/sources /api/deliveries /api/sales
	/api/customers /api/customers/cus-ROUND/account /api/customers/cus-ROUND/history
	/api/till /api/till/sales /api/till/customers /api/till/journal?kind=sale /api/articles?limit=10 /api/articles/sku-ROUND/stock
	/reports/losses?span=month /api/articles/sku-ROUND/costs
	/readyz /metrics`, "ROUND", firstRound))
