//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"comanda/e2e/internal/histories"
	"comanda/e2e/internal/prove"
	"comanda/store/outbox"
)

// refundScenes has people and a shop act on orders while their refunds leave.
type refundScenes struct {
	*fleet
	history
	requests atomic.Int64 // at the gateway
}

// limitedCurrencies each have a daily limit, which a scene uses up.
var limitedCurrencies = strings.Fields("USD EUR GBP CHF CAD AUD NZD SEK NOK DKK PLN CZK BRL ARS PEN ZAR INR SGD HKD CNY TRY ILS")

const (
	dailyLimit = 100
	orderTotal = 100
	noLimit    = 1e6
)

// ServeHTTP is a gateway that keeps no keys, and so pays every request. It is slow, and loses every eighth answer.
func (g *refundScenes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var asked struct {
		Order  string `json:"order_id"`
		Key    string `json:"effect_key"`
		Amount json.Number
	}
	if json.NewDecoder(r.Body).Decode(&asked) != nil { // its sender was killed
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	d := refundOf(asked.Order, asked.Key)
	d.Do, d.Yes, d.Amount, d.Call = "gateway", true, histories.Units(asked.Amount.String()), g.now()
	d.Back = d.Call
	g.add(d, true)
	time.Sleep(30 * time.Millisecond)
	if g.requests.Add(1)%8 == 0 {
		panic(http.ErrAbortHandler)
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"id":"re_%d","status":"succeeded"}`, d.Call)
}

var refundNumber = regexp.MustCompile(`-?R(\d)$`)

// refundOf names the refund with a ticket's key. That of a whole order has the id 0.
func refundOf(order, key string) histories.Deed {
	d := histories.Deed{Key: refundNumber.ReplaceAllString(order, "")}
	if n := refundNumber.FindStringSubmatch(key); n != nil {
		d.ID = histories.Units(n[1])
	}
	return d
}

// limitScene adds twice as many refunds in a currency as its limit lets out.
func (g *refundScenes) limitScene(currency string, dice *rand.Rand) {
	g.add(histories.Deed{Key: currency, Do: "sell", Yes: true, Amount: noLimit, Limit: dailyLimit}, true)
	var scripts [][]histories.Deed
	for id := range len(histories.GateState{}.Refunds) {
		scripts = append(scripts, []histories.Deed{{Key: currency, Do: "ticket", ID: id, Amount: 25 + dice.IntN(30)}})
	}
	atOnce(dice, time.Millisecond, g.act, scripts...)
}

// scene is one order of the connected shop: refused for lack of credit and refunded whole, or given back in parts.
func (g *refundScenes) scene(n int, dice *rand.Rand) {
	key, refused := fmt.Sprint("till/", n), dice.IntN(4) == 0
	pick := func(id int, among ...string) histories.Deed {
		return histories.Deed{Key: key, Do: among[dice.IntN(len(among))], ID: id, Amount: 25 + dice.IntN(40)}
	}
	customer, scripts := "CUS-7", [][]histories.Deed{{pick(dice.IntN(2), "note", "report")}, {pick(0, "paid")}}
	if refused {
		customer, scripts = "nobody", scripts[dice.IntN(2):][:1]
	} else {
		scripts[0] = append([]histories.Deed{pick(1, "part")}, scripts[0]...)
		scripts[1] = []histories.Deed{pick(2, "part"), pick(2, "paid", "undo")}
		scripts = append(scripts, []histories.Deed{pick(3, "part", "cancel"), pick(3, "paid", "none")})
	}
	sale := prove.TillHook(n, fmt.Sprintf(`"customer":%q,"total":"%d","lines":[{"sku":"SKU","quantity":1}]`, customer, orderTotal))
	g.add(histories.Deed{Key: key, Do: "sell", Yes: true, Amount: orderTotal, Limit: noLimit}, true)
	if refused {
		g.add(histories.Deed{Key: key, Do: "ticket", Yes: true, Amount: orderTotal, Call: g.now()}, false)
	}
	if g.insist(n, func(server int) bool { code, _ := g.ask(server, sale.Request, http.StatusOK); return code != 0 }) && g.insist(n, func(server int) bool {
		time.Sleep(time.Duration(1+server-n) * 20 * time.Millisecond)
		_, body := g.ask(server, byAPI(http.MethodGet, "/api/tickets?order_id="+url.QueryEscape(key), ""), http.StatusOK)
		return strings.Contains(string(body), key)
	}) {
		atOnce(dice, 60*time.Millisecond, g.act, scripts...)
	}
}

func (g *refundScenes) act(server int, d histories.Deed) (answered bool) {
	order, id, key := "/api/orders/"+url.PathEscape(d.Key), fmt.Sprint("R", d.ID), "refund:"+d.Key
	if d.ID > 0 {
		key = outbox.Key(outbox.LedgerPartRefund, d.Key, id)
	}
	post := func(path, body string, a ...any) errand { return byAPI(http.MethodPost, path, fmt.Sprintf(body, a...)) }
	e := map[string]errand{
		"part":   post(order+"/refunds", `{"id":%q,"amount":%d}`, id, d.Amount),
		"undo":   post(order+"/refunds/undo", `{"id":%q}`, id),
		"cancel": post(order+"/acts", `{"id":%q,"do":"cancel"}`, id),
		"paid":   post(order+"/acts", `{"id":"P%d","do":"paid","return":%q,"way":"cash"}`, d.ID, key),
		"note":   post(order+"/acts", `{"id":"N","do":"note","amount":%d,"way":"cash"}`, d.Amount),
		"report": prove.TillHook(histories.Units(strings.TrimPrefix(d.Key, "till/")), fmt.Sprintf(`"gone":%q`, []string{"cancelled", "refunded"}[d.ID%2])).Request,
		"ticket": post("/api/tickets", `{"aggregate_id":"%s-%s","effect_type":"issue_refund","idempotency_key":"refund:%[1]s-%[2]s","payload":{"amount":%[3]d,"currency":%[1]q}}`, d.Key, id, d.Amount),
	}[d.Do]
	if e == nil {
		return false
	}
	codes := []int{http.StatusOK, http.StatusCreated, http.StatusConflict}
	if d.Do == "paid" || d.Do == "undo" { // of a part that was refused
		codes = append(codes, http.StatusBadRequest, http.StatusNotFound)
	}
	if d.Do == "note" || d.Do == "report" {
		d.ID = 0
	}
	d.Call = g.now()
	code, _ := g.ask(server, e, codes...)
	d.Back, d.Yes = g.now(), code/100 == 2
	return g.add(d, code != 0)
}

// sqlGateRows has the row that each deed has left: order, ticket's key, kind, sequence number and amount.
const sqlGateRows = `SELECT concat_ws(' ', order_id, key, kind, seq, amount) FROM (
	SELECT order_id, effect_key, CASE cause WHEN 'part' THEN 'part' ELSE 'cancel' END, seq, amount FROM returns WHERE cause IN ('part', 'cancelled')
	UNION ALL SELECT order_id, effect_key, 'undo', 0, amount FROM returns WHERE state = 'undone'
	UNION ALL SELECT aggregate_id, idempotency_key, 'ticket', seq, payload::json ->> 'amount' FROM outbox WHERE effect_type = 'issue_refund'
	UNION ALL SELECT order_id, '-' || pays, CASE pays WHEN '' THEN 'note' ELSE 'paid' END, seq, amount FROM movements WHERE teller = 'person'
	UNION ALL SELECT order_id, '-', 'look', min(seq), '0' FROM (SELECT order_id, seq FROM remarks WHERE says = 'cancelled'
		UNION ALL SELECT order_id, seq FROM movements WHERE teller = 'shop' AND kind <> 'payment') AS reports GROUP BY order_id
	UNION ALL SELECT aggregate_id, idempotency_key, CASE WHEN coalesce(outcome, 'unknown') = 'unknown' OR receipt <> '' THEN 'begin' ELSE 'try' END, a.seq, '0'
		FROM attempts AS a JOIN outbox AS t ON t.id = ticket_id WHERE kind = 'send'
	) AS deeds (order_id, key, kind, seq, amount)`

// close joins the clients' deeds with their rows, and adds the servers' own. An open call has happened if it has a row.
func (g *refundScenes) close() {
	rows, keys := map[histories.Deed]histories.Deed{}, map[string]bool{}
	for _, row := range g.rows(sqlGateRows) {
		name := refundOf(row[0], row[1])
		name.Do = row[2]
		d := name
		d.Yes, d.Seq, d.Amount = true, int64(histories.Units(row[3])), histories.Units(row[4])
		switch d.Do {
		case "begin", "try":
			g.add(d, false)
		case "look":
			g.add(d, false)
			rows[histories.Deed{Key: d.Key, Do: "report"}] = histories.Deed{}
		default:
			rows[name] = d
		}
	}
	for i := range g.deeds {
		d := &g.deeds[i]
		row, found := rows[histories.Deed{Key: d.Key, Do: d.Do, ID: d.ID}]
		keys[d.Key] = true
		switch {
		case slices.Contains([]string{"sell", "begin", "try", "look", "gateway"}, d.Do):
		case d.Back != histories.Never && d.Yes != found:
			g.t.Errorf("%s: the database has a row (%t) against the answer: %s", d.Key, found, d)
		case d.Do == "cancel":
			d.Amount = row.Amount
			fallthrough
		default:
			d.Yes, d.Seq = found, row.Seq
		}
	}
	for key := range keys {
		g.add(histories.Deed{Key: key, Do: "rest", Yes: true, Call: g.now(), Back: histories.Never, Seq: histories.Never}, false)
	}
}
