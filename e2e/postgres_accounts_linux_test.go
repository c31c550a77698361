package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"
)

// accountState is a customer's account as one writer would keep it. The sets have a bit for each id.
type accountState struct {
	limit, balance          int
	decided, accepted, paid uint
}

// step does a deed, and reports whether its answer is the right one. An open deed that never happened comes last.
func (s accountState) step(d deed) (bool, accountState) {
	right, bit := true, uint(1)<<d.id
	switch d.do {
	case "limit":
		s.limit = d.amount
	case "read":
		right = d.balance == s.balance && d.limit == s.limit
	case "pay":
		right = d.repeat
		if s.paid&bit == 0 {
			s.paid, s.balance = s.paid|bit, s.balance-d.amount
			right = !d.repeat && d.balance == s.balance
		}
	case "order", "webhook":
		repeat := s.decided&bit != 0
		s.decided |= bit
		if !repeat && s.balance+d.amount <= s.limit {
			s.accepted, s.balance = s.accepted|bit, s.balance+d.amount
		}
		right = d.repeat == repeat && d.yes == (s.accepted&bit != 0)
	}
	return right || d.back == never, s
}

// accounts has clients compete for the limits of customers.
type accounts struct {
	*fleet
	history
}

// An account has so many orders in comanda's own format, and behind them one of the connected shop for each client.
const (
	accountOrders  = 6
	accountClients = 3
)

// scene is the short life of one account, whose orders add up to about twice its limit.
func (a *accounts) scene(n int, dice *rand.Rand) {
	key := fmt.Sprint("till/", n)
	if !a.insist(n, func(server int) bool { return a.act(server, deed{key: key, do: "limit", amount: 100}) }) {
		return
	}
	scripts := make([][]deed, accountClients)
	for client := range scripts {
		for range 4 {
			d := deed{key: key, do: "order", id: dice.IntN(accountOrders)}
			d.amount = 31 + 7*d.id
			switch dice.IntN(10) {
			case 0:
				d.do, d.amount = "limit", 60+dice.IntN(100)
			case 1:
				d.do = "read"
			case 2, 3:
				d.do, d.id, d.amount = "pay", d.id%2, 40+d.id%2
			}
			scripts[client] = append(scripts[client], d)
		}
		if dice.IntN(3) == 0 {
			scripts[client][dice.IntN(2)] = deed{key: key, do: "webhook", id: accountOrders + client, amount: 32 + client}
		}
	}
	atOnce(dice, 5*time.Millisecond, a.act, scripts...)
}

// webhookOrder is the connected shop's number of a deed's order.
func webhookOrder(d deed) int { return 1e9 + 10*units(d.key[len("till/"):]) + d.id }

func (a *accounts) act(server int, d deed) (answered bool) {
	customer, id := "/api/customers/"+url.PathEscape(d.key), fmt.Sprintf("A%s-%d", d.key[len("till/"):], d.id)
	e := map[string]errand{
		"limit": byAPI(http.MethodPut, customer+"/credit", fmt.Sprintf(`{"limit":%d,"currency":"MXN"}`, d.amount)),
		"read":  byAPI(http.MethodGet, customer+"/account", ""),
		"pay":   byAPI(http.MethodPost, customer+"/payments", fmt.Sprintf(`{"id":%q,"amount":%d,"currency":"MXN"}`, id, d.amount)),
		"order": byAPI(http.MethodPost, "/webhooks/orders", fmt.Sprintf(`{"event_id":"%s-%d","order_id":%[1]q,"customer_id":%[3]q,"amount":%[4]d,"currency":"MXN",`+
			`"unpaid":true,"line_items":[{"sku":"SKU","quantity":1}]}`, id, server%2, d.key, d.amount)), // a repeat is the same event, or another
		"webhook": tillHook(webhookOrder(d), fmt.Sprintf(`"customer":%q,"total":"%d","unpaid":true,"lines":[{"sku":"SKU","quantity":1}]`, d.key[len("till/"):], d.amount)).request,
	}[d.do]
	d.call = a.now()
	code, body := a.ask(server, e, http.StatusOK)
	d.back = a.now()
	var said struct {
		Status, Balance string
		CreditOK        bool `json:"credit_ok"`
		Duplicate       bool
		Credit          []struct{ Limit, Balance string }
	}
	_ = json.Unmarshal(body, &said) // an empty answer fits no history
	d.yes, d.repeat, d.balance = said.CreditOK, said.Duplicate || (d.do == "order" && said.Status != "accepted"), units(said.Balance)
	for _, line := range said.Credit {
		d.balance, d.limit = units(line.Balance), units(line.Limit)
	}
	return a.add(d, code != 0)
}

// close gives each webhook its decision, which came after its answer, and reads every account a last time.
func (a *accounts) close() {
	fits, read := map[string]bool{}, map[string]bool{}
	for _, row := range a.rows(`SELECT order_id || ' ' || (state <> 'held') FROM sales`) {
		fits[row[0]] = row[1] == "true"
	}
	for i, d := range a.deeds {
		if yes, decided := fits[fmt.Sprint("till/", webhookOrder(d))]; d.do == "webhook" && decided {
			a.deeds[i].yes, a.deeds[i].back = yes, a.now()
		} else if d.do == "webhook" && d.back != never {
			a.t.Errorf("%s: a webhook was answered and is lost: %s", d.key, d)
		}
	}
	for i, d := range a.deeds {
		if !read[d.key] {
			read[d.key] = a.insist(i, func(server int) bool { return a.act(server, deed{key: d.key, do: "read"}) })
		}
	}
}
