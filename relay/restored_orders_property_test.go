package relay

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A shop trades, is backed up, trades on, and goes back to the backup. Then other limits decide its orders, and other acts
// follow. The gateway honours no keys, and the staff do whatever comanda neither refuses nor asks about. The books of the
// gateway, the drawer and the warehouse span all histories.
func TestNoOrderIsPaidTwiceAcrossARestore(t *testing.T) {
	testrun.Slow(t, "restores backups")
	pgtest.FileOnly(t, "backups")
	for seed := range uint64(testrun.FullSize(4, 60)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			h := newHistories(t, seed)
			h.live(2)
			backup := h.backUp()
			h.live(4)
			for range 1 + seed/2%2 {
				h.goBackTo(backup)
				clear(h.g.Body)
				h.isRestored = true
				h.live(h.dice.IntN(4))
				h.catchUp()
				h.live(5)
			}
			h.judge()
		})
	}
}

const priceOfOrder = 1000

// trueOrder is what has happened to an order outside comanda.
type trueOrder struct {
	id       string
	cash     int
	refunds  []*trueRefund
	promised map[string]int // the amounts of the parts that comanda took before the restore, by id
	shipped  bool
	answered bool // a person has let it go ahead in spite of its other decision
	story    []string
}

type trueRefund struct {
	key, id string
	amount  int
	failed  bool
}

func (o *trueOrder) paid() int {
	sum := o.cash
	for _, r := range o.refunds {
		if !r.failed {
			sum += r.amount
		}
	}
	return sum
}

func (o *trueOrder) refundUnder(key string) *trueRefund {
	for _, r := range slices.Backward(o.refunds) {
		if r.key == key {
			return r
		}
	}
	return nil
}

type histories struct {
	*restoredShop
	dice       *rand.Rand
	orders     []*trueOrder
	isRestored bool
	ids        int
}

func newHistories(t *testing.T, seed uint64) *histories {
	h := &histories{restoredShop: newRestoredShop(t, "refund", "inventory"), dice: rand.New(rand.NewPCG(seed, 1))}
	for i := range 30 {
		h.orders = append(h.orders, &trueOrder{id: fmt.Sprint("O", i), promised: map[string]int{}})
	}
	h.g.Set(h.perform)
	h.g.OnLookup = h.lookUp
	if seed%2 == 1 {
		h.cannotBeAsked()
	}
	return h
}

// orderOf is nil for the orders of newRestoredShop.
func (h *histories) orderOf(key string) *trueOrder {
	id := strings.TrimRight(strings.Split(key, ":")[1], "'")
	i := slices.IndexFunc(h.orders, func(o *trueOrder) bool { return o.id == id })
	if i < 0 {
		return nil
	}
	return h.orders[i]
}

func (h *histories) perform(_ context.Context, l outbox.Request) outbox.Reply {
	o := h.orderOf(l.Key)
	if strings.HasPrefix(l.Key, "inventory:") {
		o.shipped = true
		return outbox.Reply{Evidence: outbox.Happened, Status: 200}
	}
	_, payload, _ := strings.Cut(string(l.Body), " ")
	text, _ := shop.RefundMoney(payload)
	r := &trueRefund{key: l.Key, id: fmt.Sprint("re_", o.id, "_", len(o.refunds)), amount: wholeOf(text)}
	o.refunds = append(o.refunds, r)
	o.story = append(o.story, fmt.Sprint("the gateway pays ", r.amount, " as ", l.Key))
	return outbox.Reply{Evidence: outbox.Happened, Status: 200, Receipt: r.id}
}

func wholeOf(amount string) int {
	n, _ := strconv.Atoi(strings.TrimSuffix(amount, ".00"))
	return n
}

func (h *histories) lookUp(_ context.Context, key string) outbox.Finding {
	o := h.orderOf(key)
	if o == nil {
		return outbox.Finding{Lookup: outbox.Found, Status: 200, Receipt: "rf_" + key}
	}
	r := o.refundUnder(key)
	switch {
	case o.shipped && strings.HasPrefix(key, "inventory:"):
		return outbox.Finding{Lookup: outbox.Found, Status: 200}
	case r == nil:
		return outbox.Finding{Lookup: outbox.Absent, Status: 404}
	case r.failed:
		return outbox.Finding{Lookup: outbox.FoundFailed, Status: 200, Receipt: r.id}
	}
	return outbox.Finding{Lookup: outbox.Found, Status: 200, Receipt: r.id}
}

// live has some rounds, each with one act on each order. The last round may leave its tickets unsent.
func (h *histories) live(rounds int) {
	for round := range rounds {
		for _, o := range h.orders {
			h.step(o)
		}
		if round < rounds-1 || h.dice.IntN(2) == 0 {
			h.drain()
		}
	}
	for _, o := range h.orders {
		o.story = append(o.story, "--")
	}
}

// try reports whether comanda has taken an act.
func (h *histories) try(o *trueOrder, what string, act func(*outbox.Tx) error) bool {
	err := h.db.Update(h.Context(), act)
	o.story = append(o.story, fmt.Sprintf("%s: %.100v", what, err))
	_, isRefusal := errors.AsType[*shop.PartRefusal](err)
	_, isConflict := errors.AsType[*outbox.Conflict](err)
	if err != nil && !isRefusal && !isConflict && !errors.Is(err, shop.ErrCannotEnter) {
		h.Fatalf("%s of %s: %v", what, o.id, err)
	}
	return err == nil
}

// shown is what the staff see of an order. isDecided is false, too, for one that has not arrived.
type shown struct {
	book.Statement
	isDecided bool
	limit     string
	open      []openDifference
}

func (h *histories) look(o *trueOrder) (s shown) {
	s.open = slices.DeleteFunc(h.differences(), func(d openDifference) bool { return d.Subject != o.id })
	h.do(func(tx *outbox.Tx) (err error) {
		if _, s.isDecided, err = shop.In(tx).Order(o.id); err != nil || !s.isDecided {
			return err
		}
		s.Statement, err = shop.In(tx).Statement(o.id)
		return err
	})
	limits, err := h.db.Query(h.Context(), `SELECT limit_amount FROM credit_limits WHERE customer_id = 'of `+o.id+`'`)
	if err != nil {
		h.Fatal(err)
	}
	if len(limits.Rows) > 0 {
		s.limit = limits.Rows[0][0].(string)
	}
	return s
}

func (h *histories) step(o *trueOrder) {
	s := h.look(o)
	if !s.isDecided {
		h.arriveOrSetLimit(o, s)
		return
	}
	acts := []func(*trueOrder, shown){h.giveBack, h.giveBack, h.workOnTicket, h.workOnTicket, h.failAtGateway, h.answerQuestion, h.enterOne}
	acts[h.dice.IntN(len(acts))](o, s)
}

// arriveOrSetLimit decides an order by the limit that the file has. Without one it waits, and a person may decide it.
func (h *histories) arriveOrSetLimit(o *trueOrder, s shown) {
	choice := h.dice.IntN(3)
	switch {
	case choice == 0:
		limit := shop.Credit{CustomerID: "of " + o.id, Currency: "MXN", Limit: []string{"0.00", "5000.00"}[h.dice.IntN(2)]}
		h.try(o, "limit "+limit.Limit, func(tx *outbox.Tx) error { return shop.In(tx).SetCredit(limit, "ana") })
	case s.limit == "" && choice == 1:
		h.wait(o.id, shop.SaleHeld)
		o.story = append(o.story, "waits")
	case s.limit == "5000.00", s.limit == "" && h.dice.IntN(2) == 0:
		h.accept(o.id)
		o.story = append(o.story, "accepted")
	default:
		h.refuse(o.id)
		o.story = append(o.story, "refused")
	}
}

// giveBack returns some or all of what the order says is left.
func (h *histories) giveBack(o *trueOrder, s shown) {
	h.ids++
	amount := min(wholeOf(s.Left.String()), []int{300, 600, priceOfOrder}[h.dice.IntN(3)])
	if amount == 0 {
		return
	}
	part := shop.NewPart{OrderID: o.id, ID: fmt.Sprint("R", h.ids), Amount: fmt.Sprint(amount), Way: []book.Way{"", book.ByCash}[h.dice.IntN(2)]}
	isTaken := h.try(o, fmt.Sprint("give back ", amount, " ", part.Way), func(tx *outbox.Tx) error { _, err := shop.In(tx).GiveBack(part); return err })
	switch {
	case isTaken && part.Way == book.ByCash:
		o.cash += amount
	case isTaken && !h.isRestored:
		o.promised[part.ID] = amount
	}
}

// workOnTicket resolves a refund in doubt by the gateway's books. It pays another one in cash, or confirms it if its order
// has no question and no difference.
func (h *histories) workOnTicket(o *trueOrder, s shown) {
	i := slices.IndexFunc(s.Returns, shop.IsOpen)
	if i < 0 {
		return
	}
	r := s.Returns[i]
	a := operator.TicketAction{Do: outbox.ActSettle, Happened: true, Way: book.ByCash, Reason: "at the counter"}
	switch {
	case r.InDoubt():
		wasMade := slices.ContainsFunc(o.refunds, func(made *trueRefund) bool { return strings.TrimRight(made.key, "'") == r.Key && !made.failed })
		a = operator.TicketAction{Do: outbox.ActResolve, Happened: wasMade, Reason: "asked"}
	case len(s.Questions) > 0:
		return
	case len(s.open) == 0 && h.dice.IntN(3) > 0:
		a = operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}
	}
	a.LedgerType, _, _ = strings.Cut(r.Key, ":")
	isTaken := h.try(o, fmt.Sprint(a.Do, " ", r.Key, " ", a.Happened), func(tx *outbox.Tx) error { _, err := shop.Operator(tx).Act(r.TicketID, a); return err })
	if isTaken && a.Do == outbox.ActSettle {
		o.cash += wholeOf(r.Money().String())
	}
}

func (h *histories) failAtGateway(o *trueOrder, _ shown) {
	if len(o.refunds) == 0 || h.isRestored {
		return
	}
	r := o.refunds[len(o.refunds)-1]
	r.failed = true
	o.story = append(o.story, "fails: "+r.key)
	h.gatewayReports(o.id, book.Movement{Key: r.key, GatewayID: r.id, Amount: fmt.Sprint(r.amount, ".00"), State: book.Failed})
}

func (h *histories) answerQuestion(o *trueOrder, s shown) {
	i := slices.IndexFunc(s.Questions, func(q book.Question) bool { return q.Topic == book.AskHeld })
	if i < 0 {
		return
	}
	h.ids++
	q := s.Questions[i]
	a := shop.MoneyAction{OrderID: o.id, ID: fmt.Sprint("A", h.ids), Question: q.ID, Do: q.Answers[h.dice.IntN(2)]}
	isTaken := h.try(o, fmt.Sprint(q.Hold, "? ", a.Do), func(tx *outbox.Tx) error { _, err := shop.In(tx).DoMoney(a); return err })
	o.answered = o.answered || (isTaken && a.Do == book.ActNo && q.Hold == book.OtherDecision)
}

func (h *histories) enterOne(o *trueOrder, s shown) {
	if len(s.open) == 0 {
		return
	}
	d := s.open[h.dice.IntN(len(s.open))]
	h.try(o, "enter "+d.Known, func(tx *outbox.Tx) error { _, err := shop.In(tx).EnterAgain(d.ID, "ana"); return err })
}

func (h *histories) judge() {
	h.drain()
	var atRest int
	for _, o := range h.orders {
		s := h.look(o)
		fault := func(format string, args ...any) {
			h.Errorf("%s: %s\n\t%s", o.id, fmt.Sprintf(format, args...), strings.Join(o.story, "\n\t"))
		}
		if o.paid() > priceOfOrder {
			fault("%d have gone back", o.paid())
		}
		if o.shipped && o.refundUnder("refund:"+o.id) != nil && !o.answered {
			fault("it was both delivered and refused, and nobody was asked")
		}
		if len(s.open) > 0 || slices.ContainsFunc(s.Returns, book.Promised.InDoubt) {
			continue
		}
		atRest++
		if known := wholeOf(s.GivenBack.String()); known != o.paid() {
			fault("%d have gone back, the order says %d, and nothing is listed", o.paid(), known)
		}
		for id, amount := range o.promised {
			isPromised := slices.ContainsFunc(s.Returns, func(r book.Promised) bool { return r.ID == id })
			if !isPromised && o.paid() < amount {
				fault("the promise %s is neither kept nor listed", id)
			}
		}
	}
	h.Logf("%d of %d orders have no open difference", atRest, len(h.orders))
	if atRest == 0 {
		h.Error("no order's sums were judged")
	}
}
