//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// The program's documents, as far as the walk reads them.

// pesos is an amount in a document. Every amount of a web order is whole, so cents are an error.
type pesos int

func (p *pesos) UnmarshalJSON(text []byte) error {
	whole, cents, _ := strings.Cut(strings.Trim(string(text), `"`), ".")
	n, err := strconv.Atoi(whole)
	*p = pesos(n)
	if strings.Trim(cents, "0") != "" {
		*p = math.MinInt32
	}
	return err
}

type ticket struct {
	ID         int
	OrderID    string `json:"aggregate_id"`
	Effect     string `json:"effect_type"`
	Key        string `json:"idempotency_key"`
	WireKey    string `json:"wire_key"`
	Status     string
	Detail     string
	Failures   int
	Payload    string
	DueAt      int64 `json:"due_at"`
	AcceptedAt int64 `json:"accepted_at"`
}

func (t ticket) refund() bool   { return strings.Contains(t.Effect, "refund") }
func (t ticket) handsOn() bool  { return t.Effect == "courier" }
func (t ticket) stopped() bool  { return t.Status == "dead" || t.Status == "review" }
func (t ticket) inReview() bool { return t.Status == "review" }
func (t ticket) onRail() bool   { return t.Status == "pending" || t.Status == "processing" }

func (t ticket) failedLookups(times int) bool {
	return strings.HasPrefix(t.Detail, fmt.Sprintf("could not ask the service %d times", times))
}

// awaitsCatchUp reports whether it is in the list of a restore.
func (t ticket) awaitsCatchUp() bool {
	return t.inReview() && strings.Contains(t.Detail, "restore --caught-up")
}

// mugs reports whether it takes the mugs out of the stock.
func (t ticket) mugs() bool { return t.target() == "inventory" && strings.HasSuffix(t.Key, ":MUG") }

func (t ticket) amount() int {
	var payload struct{ Amount pesos }
	_ = json.Unmarshal([]byte(t.Payload), &payload)
	return int(payload.Amount)
}

// mugsMoved is how many mugs a line of the stock has.
func (t ticket) mugsMoved() int {
	var payload struct {
		SKU      string
		Quantity grams
	}
	_ = json.Unmarshal([]byte(t.Payload), &payload)
	if payload.SKU != "MUG" {
		return 0
	}
	return int(payload.Quantity / piece)
}

func (t ticket) target() string {
	switch {
	case t.refund():
		return "refund"
	case t.Effect == "inventory_release":
		return "release"
	case t.Effect == "inventory_sync":
		return "inventory"
	case strings.Contains(t.Effect, "centre"):
		return "centre"
	}
	return t.Effect
}

type statement struct {
	Paid      pesos
	GivenBack pesos `json:"given_back"`
	Reported  pesos
	ToCollect pesos `json:"to_collect"`
	UnderWay  pesos `json:"under_way"`
	OffDebt   pesos `json:"off_debt"`
	Owed      pesos `json:"owed_to_customer"`
	Owes      pesos `json:"owed_by_customer"`
	Left      pesos
	Overpaid  pesos
	InDoubt   pesos `json:"in_doubt"`
	Returns   []stated
	Refunds   []statedRefund
	Questions []question

	Cancelled   bool
	CancelledAt int64 `json:"cancelled_at"`
}

// stated is a return in a statement.
type stated struct {
	Key, ID, Cause, Completes string
	Amount, Lacks             pesos
	ToAccount                 pesos `json:"to_account"`
	CreatedAt                 int64 `json:"created_at"`
}

type statedRefund struct {
	ID        int
	Amount    pesos
	Free      pesos
	State     string
	Counts    bool
	Struck    bool
	Pays      []string
	Joined    []int
	Movements []movement
}

type movement struct {
	Seq                int
	ToldBy             string `json:"told_by"`
	GatewayID          string `json:"gateway_id"`
	OwnID              string `json:"own_id"`
	WireKey            string `json:"wire_key"`
	Kind, Amount, Pays string
}

type question struct {
	ID, Topic, Text, Return, Hold string
	SKU                           string
	Amount                        pesos
	Refund                        int
	TicketID                      int `json:"ticket_id"`
	Answers                       []string
	News                          []struct{ Refund int }
}

// reports are the numbers of the reports that a question shows.
func (q question) reports() (all []int) {
	for _, n := range q.News {
		all = append(all, n.Refund)
	}
	if len(all) == 0 && q.Refund != 0 {
		return []int{q.Refund}
	}
	return all
}

// aboutSums reports whether a question brings a person to hold the order's page against the shop and the gateway.
func (q question) aboutSums() bool {
	return slices.Contains([]string{"instead", "twice", "overpaid", "uncovered", "rest", "missing", "failed"}, q.Topic)
}

// listedSale is an order that is held, or has a notice.
type listedSale struct {
	OrderID              string `json:"order_id"`
	State, Cause, Notice string
}

// difference is something that the file which a restore has replaced knew better.
type difference struct {
	ID       int
	Subject  string
	Text     string
	OrderID  string `json:"order_id"`
	CanEnter bool   `json:"can_enter"`
	Known    struct {
		Amount pesos
		OwnID  string `json:"own_id"`

		Promised struct{ Key string } // of a return that was not paid
	}
}

type source struct {
	Name     string
	PulledAt int64 `json:"pulled_at"`
}

type delivery struct {
	ID, Tries  int
	Reason     string
	ReceivedAt int64 `json:"received_at"`
	SettledAt  int64 `json:"settled_at"`
}

// boxOrder is an order at the centre.
type boxOrder struct{ Refunds []boxRefund }

type boxRefund struct {
	Amount  cents
	Outcome string
}

type tally struct{ Amount cents }

type boxTotal struct {
	Box            string
	Sold, Returned tally
}
