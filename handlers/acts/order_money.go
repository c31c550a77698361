package acts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// MoneyAction is an act on an order's money.
type MoneyAction struct {
	shop.MoneyAction
	Shown *money.Amount // the sum that a preview named; the act is refused if it is about another by now
}

// MoneyReport is the result of a MoneyAction, or its preview.
type MoneyReport struct {
	Text      string         `json:"text"` // one sentence
	Preview   bool           `json:"preview"`
	Repeat    bool           `json:"repeat"` // it had been done before, and nothing has changed
	Amount    money.Amount   `json:"amount"`
	Statement book.Statement `json:"statement"`

	ToAccount money.Amount `json:"-"`
	Overpays  money.Amount `json:"-"`
	Waits     []Wait       `json:"-"`
	Connected Connected    `json:"-"`
}

// MoneyActs are all that a person can do about an order's money.
func MoneyActs() []book.Action {
	return []book.Action{book.ActYes, book.ActNo, book.ActSeen, book.ActPaid, book.ActNote, book.ActRest, book.ActGiveUp,
		book.ActCancel, book.ActStrike, book.ActPart, book.ActJoin, book.ActReal}
}

// Ways are how a person can have given money back.
func Ways() []book.Way { return []book.Way{book.ByCash, book.ByTransfer, book.ByGateway} }

func checkWay(way book.Way) error {
	if way != "" && !slices.Contains(Ways(), way) {
		return Problem(fmt.Sprintf("%.40q is no way: say cash, transfer or gateway", way))
	}
	return nil
}

// Sends reports whether an act may have a refund go out.
func Sends(do book.Action) bool {
	return do == book.ActNo || do == book.ActRest || do == book.ActCancel || do == book.ActReal
}

func (a MoneyAction) check() error {
	if fault := checkOnceID("id", a.ID); fault != "" {
		return Problem(fault + ": give each act an id of your own, so that a repeat counts once")
	}
	if !slices.Contains(MoneyActs(), a.Do) {
		return Problem(fmt.Sprintf("%.40q is no act: known are %v", a.Do, MoneyActs()))
	}
	return cmp.Or(a.checkFields(), checkWay(a.Way), CheckReason(a.Reason), CheckReason(a.Reference))
}

// checkFields refuses a field that the act would pass over: an amount beside "strike" must not look as if it had counted.
func (a MoneyAction) checkFields() error {
	for _, f := range []struct {
		name  string
		given bool
		of    []book.Action
	}{
		{"amount", a.Amount != "", []book.Action{book.ActPaid, book.ActNote, book.ActCancel}},
		{"way", a.Way != "", []book.Action{book.ActPaid, book.ActNote}},
		{"reference", a.Reference != "", []book.Action{book.ActPaid, book.ActNote}},
		{"articles", len(a.Lines) > 0, []book.Action{book.ActNote, book.ActCancel}},
		{"second refund", a.With != 0, []book.Action{book.ActJoin}},
	} {
		if f.given && !slices.Contains(f.of, a.Do) {
			return Problem(fmt.Sprintf("the act %q takes no %s", a.Do, f.name))
		}
	}
	return nil
}

// Carry does the act, or previews it. Its error may be a Problem, a *shop.PartRefusal or outbox.ErrNotFound.
func (a MoneyAction) Carry(ctx context.Context, db *store.DB, preview bool) (MoneyReport, error) {
	if err := a.check(); err != nil {
		return MoneyReport{}, err
	}
	within, do := db.Update, (*shop.Tx).DoMoney
	if preview {
		within, do = db.View, (*shop.Tx).PlanMoney
	}
	var r MoneyReport
	err := within(ctx, func(tx *outbox.Tx) error {
		done, err := do(shop.In(tx), a.MoneyAction)
		if err != nil {
			return err
		}
		if a.Shown != nil && !done.Repeat && !a.Shown.Equal(done.Amount) { // the error undoes the act
			return &shop.PartRefusal{Code: "changed", Why: fmt.Sprintf("this is about %s now, not %s: look again", done.Amount, a.Shown)}
		}
		r = MoneyReport{Preview: preview, Repeat: done.Repeat, Amount: done.Amount, ToAccount: done.ToAccount, Overpays: done.Overpays, Statement: done.Statement}
		if r.Connected, err = ReadConnected(tx); err == nil && Sends(a.Do) && !r.Repeat {
			r.Waits, err = refundWaits(tx)
		}
		return err
	})
	if err != nil {
		return MoneyReport{}, err
	}
	r.Text = a.says(r)
	return r, nil
}

// refundWaits returns the pauses and outages that a new refund meets.
func refundWaits(tx *outbox.Tx) ([]Wait, error) {
	return Action{TicketAction: operator.TicketAction{Do: outbox.ActRetry}}.waits(tx, []One{{Effect: outbox.TicketPartRefund}})
}

// outcomes say what each act brings about, with its sum.
var outcomes = map[book.Action]string{
	book.ActYes:    "the refund of %s counts as ours, and that money is not sent again",
	book.ActNo:     "the question about %s is closed, and the refund or the goods that waited for it are sent, if the payment covers that and nothing else holds it",
	book.ActSeen:   "the question about %s is closed, and no money moves",
	book.ActPaid:   "%s counts as paid back another way, and is not sent",
	book.ActNote:   "%s counts as given back elsewhere, and nothing is sent",
	book.ActRest:   "%s is sent to the customer",
	book.ActGiveUp: "%s is not paid",
	book.ActCancel: "the cancelled articles are stopped, or released if they have left, and %s is given back",
	book.ActStrike: "the refund of %s no longer counts",
	book.ActPart:   "the record of %s counts as a refund of its own",
	book.ActJoin:   "both records count as one refund of %s",
	book.ActReal:   "the simulated %s is sent to the customer for real",
}

func (a MoneyAction) says(r MoneyReport) string {
	if r.Repeat {
		return "known already: an act with this id was done before, and nothing has changed"
	}
	outcome := outcomes[a.Do]
	if a.Do == book.ActPart && a.Return != "" {
		outcome = "the refund of %s counts by itself, and the return is owed again"
	}
	isRestOpen := slices.ContainsFunc(r.Statement.Questions, func(q book.Question) bool { return q.Topic == book.AskRest })
	if a.Do == book.ActNo && isRestOpen {
		outcome += "; the order's unpaid rest goes out only when you answer its own question"
	}
	s := fmt.Sprintf(outcome, r.Amount.String()+" "+r.Statement.Currency)
	if r.Preview {
		s = "if you do this, " + s
	} else {
		s = "done: " + s
	}
	if !r.ToAccount.IsZero() {
		s += fmt.Sprintf(": %s comes off the customer's debt, and %s is paid back", r.ToAccount, r.Amount.Sub(r.ToAccount))
	}
	if !r.Overpays.IsZero() {
		s += fmt.Sprintf("; with this, %s more has gone back than the customer paid", r.Overpays)
	}
	if Sends(a.Do) && r.Connected.HoldsRefunds {
		s += "; no gateway is connected, so a refund waits until you pay it yourself or connect one"
	}
	if Sends(a.Do) && r.Connected.SimulatesRefunds() {
		s += "; no gateway is connected, so a refund is only simulated and no money moves"
	}
	for _, w := range r.Waits {
		s += "; " + w.String()
	}
	return s
}
