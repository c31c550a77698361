package e2e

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

	"comanda/store"
)

// refundIs says where one refund stands.
type refundIs int

const (
	unowed refundIs = iota
	mayGo
	needsPerson // since money may have gone back otherwise
	paidByHand
	takenBack
	sendBegun
	gatewayPaid
)

// gateState is the refunds of one order, or of one currency under its daily limit, as one writer would keep them.
//
// A client can't see when a send begins, and a request may reach the gateway long after. So the attempts' rows are deeds
// too, and deeds must also keep the order of their rows' sequence numbers.
type gateState struct {
	left    int  // of the payment; below 0 if too much has gone back
	room    int  // under the limit
	told    bool // the shop's report is stored, though perhaps not looked at yet
	seq     int64
	refunds [6]struct {
		stand  refundIs
		amount int
	}
}

func (s gateState) step(d deed) (bool, gateState) {
	if d.seq != 0 && d.seq < s.seq {
		return false, s
	}
	s.seq = max(s.seq, d.seq)
	r, right := &s.refunds[d.id], true
	unsent := r.stand == mayGo || r.stand == needsPerson
	switch {
	case !d.yes: // only a refusal for the amount can be wrong
		right = d.do != "part" || d.back == never || s.told || d.amount > s.left
	case d.do == "sell":
		s.left, s.room = s.left+d.amount, d.limit
	case d.do == "part", d.do == "cancel", d.do == "ticket":
		right = r.stand == unowed && d.amount <= max(s.left, 0) && (d.do != "cancel" || s.told || d.amount == max(s.left, 0))
		s.left, r.amount, r.stand = s.left-d.amount, d.amount, mayGo
		if s.told || d.amount == 0 {
			r.stand = needsPerson
		}
	case d.do == "paid":
		right, r.stand = unsent, paidByHand
	case d.do == "undo":
		right, r.stand, s.left = unsent, takenBack, s.left+r.amount
	case d.do == "note":
		s.left -= d.amount
		s.holdAll()
	case d.do == "report":
		s.told = true
	case d.do == "look":
		right = s.told
		s.holdAll()
	case d.do == "try": // an attempt that surely sent nothing
		right = r.stand == mayGo && r.amount <= s.room
	case d.do == "begin":
		right, r.stand, s.room = r.stand == mayGo && r.amount <= s.room, sendBegun, s.room-r.amount
	case d.do == "gateway":
		right, r.stand = r.stand == sendBegun && r.amount == d.amount, gatewayPaid
	case d.do == "rest": // the relays have nothing to do
		for _, r := range s.refunds {
			right = right && (r.stand != mayGo || r.amount > s.room)
		}
	}
	return right, s
}

func (s *gateState) holdAll() {
	for i, r := range s.refunds {
		if r.stand == mayGo {
			s.refunds[i].stand = needsPerson
		}
	}
}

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
	d.do, d.yes, d.amount, d.call = "gateway", true, units(asked.Amount.String()), g.now()
	d.back = d.call
	g.add(d, true)
	time.Sleep(30 * time.Millisecond)
	if g.requests.Add(1)%8 == 0 {
		panic(http.ErrAbortHandler)
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"id":"re_%d","status":"succeeded"}`, d.call)
}

var refundNumber = regexp.MustCompile(`-?R(\d)$`)

// refundOf names the refund with a ticket's key. That of a whole order has the id 0.
func refundOf(order, key string) deed {
	d := deed{key: refundNumber.ReplaceAllString(order, "")}
	if n := refundNumber.FindStringSubmatch(key); n != nil {
		d.id = units(n[1])
	}
	return d
}

// limitScene adds twice as many refunds in a currency as its limit lets out.
func (g *refundScenes) limitScene(currency string, dice *rand.Rand) {
	g.add(deed{key: currency, do: "sell", yes: true, amount: noLimit, limit: dailyLimit}, true)
	var scripts [][]deed
	for id := range len(gateState{}.refunds) {
		scripts = append(scripts, []deed{{key: currency, do: "ticket", id: id, amount: 25 + dice.IntN(30)}})
	}
	atOnce(dice, time.Millisecond, g.act, scripts...)
}

// scene is one order of the connected shop: refused for lack of credit and refunded whole, or given back in parts.
func (g *refundScenes) scene(n int, dice *rand.Rand) {
	key, refused := fmt.Sprint("till/", n), dice.IntN(4) == 0
	pick := func(id int, among ...string) deed {
		return deed{key: key, do: among[dice.IntN(len(among))], id: id, amount: 25 + dice.IntN(40)}
	}
	customer, scripts := "CUS-7", [][]deed{{pick(dice.IntN(2), "note", "report")}, {pick(0, "paid")}}
	if refused {
		customer, scripts = "nobody", scripts[dice.IntN(2):][:1]
	} else {
		scripts[0] = append([]deed{pick(1, "part")}, scripts[0]...)
		scripts[1] = []deed{pick(2, "part"), pick(2, "paid", "undo")}
		scripts = append(scripts, []deed{pick(3, "part", "cancel"), pick(3, "paid", "none")})
	}
	sale := tillHook(n, fmt.Sprintf(`"customer":%q,"total":"%d","lines":[{"sku":"SKU","quantity":1}]`, customer, orderTotal))
	g.add(deed{key: key, do: "sell", yes: true, amount: orderTotal, limit: noLimit}, true)
	if refused {
		g.add(deed{key: key, do: "ticket", yes: true, amount: orderTotal, call: g.now()}, false)
	}
	if g.insist(n, func(server int) bool { code, _ := g.ask(server, sale.request, http.StatusOK); return code != 0 }) && g.insist(n, func(server int) bool {
		time.Sleep(time.Duration(1+server-n) * 20 * time.Millisecond)
		_, body := g.ask(server, byAPI(http.MethodGet, "/api/tickets?order_id="+url.QueryEscape(key), ""), http.StatusOK)
		return strings.Contains(string(body), key)
	}) {
		atOnce(dice, 60*time.Millisecond, g.act, scripts...)
	}
}

func (g *refundScenes) act(server int, d deed) (answered bool) {
	order, id, key := "/api/orders/"+url.PathEscape(d.key), fmt.Sprint("R", d.id), "refund:"+d.key
	if d.id > 0 {
		key = store.Key(store.LedgerPartRefund, d.key, id)
	}
	post := func(path, body string, a ...any) errand { return byAPI(http.MethodPost, path, fmt.Sprintf(body, a...)) }
	e := map[string]errand{
		"part":   post(order+"/refunds", `{"id":%q,"amount":%d}`, id, d.amount),
		"undo":   post(order+"/refunds/undo", `{"id":%q}`, id),
		"cancel": post(order+"/acts", `{"id":%q,"do":"cancel"}`, id),
		"paid":   post(order+"/acts", `{"id":"P%d","do":"paid","return":%q,"way":"cash"}`, d.id, key),
		"note":   post(order+"/acts", `{"id":"N","do":"note","amount":%d,"way":"cash"}`, d.amount),
		"report": tillHook(units(strings.TrimPrefix(d.key, "till/")), fmt.Sprintf(`"gone":%q`, []string{"cancelled", "refunded"}[d.id%2])).request,
		"ticket": post("/api/tickets", `{"aggregate_id":"%s-%s","effect_type":"issue_refund","idempotency_key":"refund:%[1]s-%[2]s","payload":{"amount":%[3]d,"currency":%[1]q}}`, d.key, id, d.amount),
	}[d.do]
	if e == nil {
		return false
	}
	codes := []int{http.StatusOK, http.StatusCreated, http.StatusConflict}
	if d.do == "paid" || d.do == "undo" { // of a part that was refused
		codes = append(codes, http.StatusBadRequest, http.StatusNotFound)
	}
	if d.do == "note" || d.do == "report" {
		d.id = 0
	}
	d.call = g.now()
	code, _ := g.ask(server, e, codes...)
	d.back, d.yes = g.now(), code/100 == 2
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
	rows, keys := map[deed]deed{}, map[string]bool{}
	for _, row := range g.rows(sqlGateRows) {
		name := refundOf(row[0], row[1])
		name.do = row[2]
		d := name
		d.yes, d.seq, d.amount = true, int64(units(row[3])), units(row[4])
		switch d.do {
		case "begin", "try":
			g.add(d, false)
		case "look":
			g.add(d, false)
			rows[deed{key: d.key, do: "report"}] = deed{}
		default:
			rows[name] = d
		}
	}
	for i := range g.deeds {
		d := &g.deeds[i]
		row, found := rows[deed{key: d.key, do: d.do, id: d.id}]
		keys[d.key] = true
		switch {
		case slices.Contains([]string{"sell", "begin", "try", "look", "gateway"}, d.do):
		case d.back != never && d.yes != found:
			g.t.Errorf("%s: the database has a row (%t) against the answer: %s", d.key, found, d)
		case d.do == "cancel":
			d.amount = row.amount
			fallthrough
		default:
			d.yes, d.seq = found, row.seq
		}
	}
	for key := range keys {
		g.add(deed{key: key, do: "rest", yes: true, call: g.now(), back: never, seq: never}, false)
	}
}
