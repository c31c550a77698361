//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"comanda/e2e/internal/histories"
	"comanda/e2e/internal/prove"
)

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
	if !a.insist(n, func(server int) bool { return a.act(server, histories.Deed{Key: key, Do: "limit", Amount: 100}) }) {
		return
	}
	scripts := make([][]histories.Deed, accountClients)
	for client := range scripts {
		for range 4 {
			d := histories.Deed{Key: key, Do: "order", ID: dice.IntN(accountOrders)}
			d.Amount = 31 + 7*d.ID
			switch dice.IntN(10) {
			case 0:
				d.Do, d.Amount = "limit", 60+dice.IntN(100)
			case 1:
				d.Do = "read"
			case 2, 3:
				d.Do, d.ID, d.Amount = "pay", d.ID%2, 40+d.ID%2
			}
			scripts[client] = append(scripts[client], d)
		}
		if dice.IntN(3) == 0 {
			scripts[client][dice.IntN(2)] = histories.Deed{Key: key, Do: "webhook", ID: accountOrders + client, Amount: 32 + client}
		}
	}
	atOnce(dice, 5*time.Millisecond, a.act, scripts...)
}

// webhookOrder is the connected shop's number of a deed's order.
func webhookOrder(d histories.Deed) int { return 1e9 + 10*histories.Units(d.Key[len("till/"):]) + d.ID }

func (a *accounts) act(server int, d histories.Deed) (answered bool) {
	customer, id := "/api/customers/"+url.PathEscape(d.Key), fmt.Sprintf("A%s-%d", d.Key[len("till/"):], d.ID)
	e := map[string]errand{
		"limit": byAPI(http.MethodPut, customer+"/credit", fmt.Sprintf(`{"limit":%d,"currency":"MXN"}`, d.Amount)),
		"read":  byAPI(http.MethodGet, customer+"/account", ""),
		"pay":   byAPI(http.MethodPost, customer+"/payments", fmt.Sprintf(`{"id":%q,"amount":%d,"currency":"MXN"}`, id, d.Amount)),
		"order": byAPI(http.MethodPost, "/webhooks/orders", fmt.Sprintf(`{"event_id":"%s-%d","order_id":%[1]q,"customer_id":%[3]q,"amount":%[4]d,"currency":"MXN",`+
			`"unpaid":true,"line_items":[{"sku":"SKU","quantity":1}]}`, id, server%2, d.Key, d.Amount)), // a repeat is the same event, or another
		"webhook": prove.TillHook(webhookOrder(d), fmt.Sprintf(`"customer":%q,"total":"%d","unpaid":true,"lines":[{"sku":"SKU","quantity":1}]`, d.Key[len("till/"):], d.Amount)).Request,
	}[d.Do]
	d.Call = a.now()
	code, body := a.ask(server, e, http.StatusOK)
	d.Back = a.now()
	var said struct {
		Status, Balance string
		CreditOK        bool `json:"credit_ok"`
		Duplicate       bool
		Credit          []struct{ Limit, Balance string }
	}
	_ = json.Unmarshal(body, &said) // an empty answer fits no history
	d.Yes, d.Repeat, d.Balance = said.CreditOK, said.Duplicate || (d.Do == "order" && said.Status != "accepted"), histories.Units(said.Balance)
	for _, line := range said.Credit {
		d.Balance, d.Limit = histories.Units(line.Balance), histories.Units(line.Limit)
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
		if yes, decided := fits[fmt.Sprint("till/", webhookOrder(d))]; d.Do == "webhook" && decided {
			a.deeds[i].Yes, a.deeds[i].Back = yes, a.now()
		} else if d.Do == "webhook" && d.Back != histories.Never {
			a.t.Errorf("%s: a webhook was answered and is lost: %s", d.Key, d)
		}
	}
	for i, d := range a.deeds {
		if !read[d.Key] {
			read[d.Key] = a.insist(i, func(server int) bool { return a.act(server, histories.Deed{Key: d.Key, Do: "read"}) })
		}
	}
}
