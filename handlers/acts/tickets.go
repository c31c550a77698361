// Package acts has an operator's acts for the API, the command line and the console alike: on tickets, deliveries, an
// order's money and a customer's credit. It also reads what they show beside these, such as targets and sources.
//
// An act on tickets is first a preview of the result, and then the act over exactly the tickets that were shown.
package acts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/bojanz/currency"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/ticketact"
	"comanda/store"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// MostAtOnce is how many tickets one act may name.
const MostAtOnce = 1000

// Action is one act over several tickets.
type Action struct {
	operator.TicketAction
	IDs         []int64
	LedgerTypes map[string]string // the ledger's effect type for each ticket type
	Seen        map[int64]string  // One.Version by id, as the operator saw it; a changed ticket is left alone

	// ByFilter says that a filter has chosen the tickets. A retry then leaves out the steps of overtaken runs, unless IgnoreLaterRuns.
	ByFilter bool

	hasCheckedAppDB, hasUnreadRows bool
}

// One is the result of an act for one ticket.
type One struct {
	ID      int64  `json:"id"`
	Key     string `json:"idempotency_key,omitempty"`
	Effect  string `json:"effect_type,omitempty"`
	State   string `json:"state"`           // as it is now
	Version string `json:"mark,omitempty"`  // how it stands: another one when anything has happened to it
	Why     string `json:"reason,omitzero"` // of a refusal

	MayHaveHappened bool  `json:"may_have_happened,omitempty"` // it is discarded although a send is in doubt
	ResentAs        int64 `json:"resent_as,omitempty"`         // the new ticket of a resend
	Repeat          bool  `json:"repeat,omitempty"`            // the same resend was made before

	// OvertakenRun is the run that a retry lets go on or leaves out, if its aggregate has a later run of the same workflow.
	OvertakenRun int64 `json:"overtaken_run,omitempty"`

	HappensTwice bool `json:"-"` // of a resend that needs SendAgain, since its effect is not at-least-once

	OrderID   string         `json:"-"`
	Objection outbox.Refusal `json:"-"` // the same as Why, as a word; NoTicket, or "" for no refusal
	Payload   string         `json:"-"` // of a refund or of stock
	retry     retry
	isLeftOut bool         // see Report.LeftOut
	whyHeld   string       // why the retry after a resolve has not made it due
	releases  []Released   // see Report.Releases
	lostMoney []Difference // see Report.LostMoney
}

// NoTicket is the objection against an act on a ticket that does not exist.
const NoTicket outbox.Refusal = "no_ticket"

// Report is the result of an act, or its preview.
type Report struct {
	Text    string `json:"text"` // one sentence
	Preview bool   `json:"preview"`
	Tickets []One  `json:"tickets"` // those that the act is for
	Refused []One  `json:"refused"` // those whose state does not allow it

	// LeftOut has the steps that a retry by filter does not take, since their runs are overtaken.
	LeftOut []One `json:"left_out,omitempty"`

	Releases []Released `json:"releases,omitempty"` // the tickets that waited behind those which the act ends

	// Compensation is what a discard does to runs. A preview has it, and so has an act on one ticket, which needs no preview.
	Compensation compensation.Summary `json:"compensation,omitzero"`

	Previewed string `json:"previewed,omitempty"`   // of a Match's preview: the mark that its act needs
	Older     int64  `json:"next_before,omitempty"` // of a Match: more may match below this id
	Changed   int    `json:"changed,omitempty"`     // of a Match: tickets that are left out since they are in motion

	Waits    []Wait            `json:"-"` // of a retry
	Kinds    []Kind            `json:"-"` // the calls of a retry, by effect
	LookedUp int               `json:"-"` // tickets of a retry that are looked up, and not sent
	Stored   bool              `json:"-"` // a retry repeats a key whose answer the target may have stored
	InDoubt  bool              `json:"-"` // a retry sends an effect that may have happened
	Sums     []currency.Amount `json:"-"` // of the refunds among Tickets, one a currency

	// LostMoney is what a restore has lost of the orders whose refunds a retry or a resolve names, also if it refuses those.
	LostMoney []Difference `json:"-"`
}

// Problem says that an act is invalid in itself.
type Problem string

func (p Problem) Error() string { return string(p) }

// kind is the act's row in the table of acts. It is zero for an act that does not exist.
func (a Action) kind() ticketact.Action {
	if a.Do == ticketact.Undo.Name {
		return ticketact.Undo
	}
	kind, _ := ticketact.Find(a.Do)
	if a.ThenRetry {
		return kind.WithRetry()
	}
	return kind
}

// check refuses incomplete acts.
func (a Action) check() error {
	switch {
	case len(a.IDs) == 0:
		return Problem("name at least one ticket")
	case len(a.IDs) > MostAtOnce:
		return Problem(fmt.Sprintf("name at most %d tickets at once", MostAtOnce))
	}
	return a.checkWords()
}

// checkWords refuses what a person has said with an act, whichever tickets it is for.
func (a Action) checkWords() error {
	kind := a.kind()
	switch {
	case kind.Name == "":
		return Problem(fmt.Sprintf("there is no act %q", a.Do))
	case a.ResendID != "" && !resendID.MatchString(a.ResendID):
		return Problem("the id of a resend may have up to 64 letters, digits, dots, dashes and underscores")
	case !kind.ReasonOptional && strings.TrimSpace(a.Reason) == "":
		return Problem("give a reason: it is kept in the operator log")
	case a.ThenRetry && (a.Happened || a.Do != outbox.ActResolve):
		return Problem("only what has not happened can be retried")
	case a.IgnoreLaterRuns && !a.isRetryByFilter():
		return Problem("later runs are ignored only by a retry with a filter")
	case a.Way != "" && !a.Happened:
		return Problem("a way is given only for a refund that was paid")
	}
	return errors.Join(checkWay(a.Way), CheckReason(a.Reason), CheckReason(a.Reference))
}

var resendID = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// longestReason bounds a reason in the operator log, in bytes.
const longestReason = 1000

// CheckReason returns a Problem for a text that the operator log does not take.
func CheckReason(text string) error {
	switch {
	case len(text) > longestReason:
		return Problem(fmt.Sprintf("reason and reference may have %d bytes each", longestReason))
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return Problem("reason and reference must be text")
	}
	return nil
}

// Preview tells what the act would do, and does nothing.
func (a Action) Preview(ctx context.Context, db *store.DB) (Report, error) {
	r, err := a.previewEach(ctx, db)
	if err != nil {
		return r, err
	}
	err = a.previewConsequences(ctx, db, &r)
	r.Preview = true
	a.sumUp(&r)
	return r, err
}

// previewEach is the part of a preview that concerns each ticket by itself.
func (a Action) previewEach(ctx context.Context, db *store.DB) (r Report, err error) {
	if err := a.check(); err != nil {
		return r, err
	}
	err = a.checkAppDB(ctx, db)
	if err != nil {
		return r, err
	}
	err = db.View(ctx, func(tx *outbox.Tx) error {
		all, err := outbox.Map(tx, a.sorted(), func(id int64) (One, error) { return a.try(tx, id, shop.Operator(tx).MayAct) })
		r = reportOf(all)
		if err == nil {
			r.Waits, err = a.waits(tx, r.Tickets)
		}
		return err
	})
	return r, err
}

// Carry does the act; a ticket whose state no longer allows it is left alone and told. The tickets of one order share a
// transaction, so that none goes out because another was ended first. On a file all do: see store.DB.InTurns.
func (a Action) Carry(ctx context.Context, db *store.DB) (r Report, err error) {
	if err := a.check(); err != nil {
		return r, err
	}
	err = a.checkAppDB(ctx, db)
	if err != nil {
		return r, err
	}
	ids := a.sorted()
	all := make([]One, len(ids))
	var waits []Wait
	var compensated compensation.Summary
	turns, err := byOrder(ctx, db, ids)
	if err != nil {
		return r, err
	}
	err = db.InTurns(ctx, len(turns), func(tx *outbox.Tx, turn int) (err error) {
		for _, i := range turns[turn] {
			releases, err := a.releasedBy(tx, ids[i])
			if err != nil {
				return err
			}
			if all[i], err = a.try(tx, ids[i], a.carryIn(tx)); err != nil {
				return err
			}
			all[i].releases = releases
		}
		if len(ids) == 1 {
			compensated, err = a.compensationOf(tx, reportOf(all).Tickets)
			if err != nil {
				return err
			}
		}
		if turn == len(turns)-1 {
			waits, err = a.waits(tx, reportOf(all).Tickets)
		}
		return err
	})
	if err != nil {
		return r, err
	}
	r = reportOf(all)
	r.Waits = waits
	r.Compensation = compensated
	r.gatherReleases()
	a.sumUp(&r)
	return r, nil
}

func (a Action) carryIn(tx *outbox.Tx) func(int64, operator.TicketAction) (outbox.Ticket, error) {
	return func(id int64, act operator.TicketAction) (outbox.Ticket, error) {
		t, err := tx.LightTicket(id)
		if err != nil {
			return t, err
		}
		act.LedgerType = a.ledgerType(t.EffectType)
		return shop.Operator(tx).Act(id, act)
	}
}

// byOrder groups the positions of tickets by their orders.
func byOrder(ctx context.Context, db *store.DB, ids []int64) (groups [][]int, err error) {
	orders := make([]string, len(ids))
	if len(ids) > 1 {
		err = db.View(ctx, func(tx *outbox.Tx) (err error) {
			orders, err = outbox.Map(tx, ids, func(id int64) (string, error) {
				t, err := tx.LightTicket(id)
				if errors.Is(err, outbox.ErrNotFound) {
					return "", nil
				}
				return outbox.Shortened(t.AggregateID), err
			})
			return err
		})
	}
	groupOf := map[string]int{}
	for i, order := range orders {
		if _, known := groupOf[order]; !known {
			groupOf[order], groups = len(groups), append(groups, nil)
		}
		groups[groupOf[order]] = append(groups[groupOf[order]], i)
	}
	return groups, err
}

func (a Action) sorted() []int64 { return slices.Compact(slices.Sorted(slices.Values(a.IDs))) }

// on is the act on one of the tickets.
func (a Action) on(id int64) operator.TicketAction {
	act := a.TicketAction
	act.Seen = a.Seen[id]
	return act
}

func (a Action) sumUp(r *Report) {
	if a.Do == outbox.ActRetry {
		a.sumUpRetry(r)
	}
	r.Sums = amounts(r.Tickets)
	r.gatherLostMoney()
	r.Text = a.says(*r)
}

// try does or previews the act on one ticket. A refusal is no error.
func (a Action) try(tx *outbox.Tx, id int64, do func(int64, operator.TicketAction) (outbox.Ticket, error)) (One, error) {
	one, err := a.tryFound(tx, id, do)
	var conflict *outbox.Conflict
	switch {
	case errors.Is(err, outbox.ErrNotFound):
		return One{ID: id, State: "unknown", Objection: NoTicket, Why: fmt.Sprintf("there is no ticket %d", id)}, nil
	case errors.As(err, &conflict):
		return One{ID: id, Key: one.Key, Effect: one.Effect, State: conflict.State, Objection: conflict.Refusal, Why: conflict.Message, OrderID: one.OrderID,
			lostMoney: one.lostMoney}, nil
	}
	return one, err
}

func (a Action) tryFound(tx *outbox.Tx, id int64, do func(int64, operator.TicketAction) (outbox.Ticket, error)) (One, error) {
	held, err := a.holdBack(tx, id)
	if err != nil {
		return One{}, err
	}
	if held.ID != 0 {
		return held, nil
	}
	var plan retry
	var copyBefore int64
	var lost []Difference
	err = tx.Together( // first: the act retires the key
		func() (err error) { plan, err = a.planRetry(tx, id); return err },
		func() (err error) { copyBefore, err = a.resentAs(tx, id); return err },
		func() (err error) { lost, err = a.lostMoneyOf(tx, id); return err })
	if err != nil {
		return One{}, err
	}
	t, err := do(id, a.on(id))
	one := oneOf(id, t)
	one.lostMoney = lost
	one.retry = plan
	one.Repeat = copyBefore != 0
	if err != nil {
		return one, err
	}
	if outbox.MovesOrder(t.EffectType) {
		one.Payload = t.Payload
	}
	if a.Do == outbox.ActRetry {
		one.OvertakenRun, err = runs.In(tx).OvertakenRun(t)
		return one, err
	}
	if a.Do == outbox.ActDiscard && outbox.IsOwnEffect(t.EffectType) {
		one.MayHaveHappened, err = tx.MayHaveHappened(t)
		one.MayHaveHappened = one.MayHaveHappened || t.Cause.Code == outbox.CauseGivenUp
		return one, err
	}
	if a.ThenRetry && t.Status != outbox.StatusPending {
		one.whyHeld, err = objectionToRetry(tx, id)
		return one, err
	}
	if a.kind().AddsCopy() && !one.Repeat {
		delivery, err := tx.DeliveryOf(t)
		if err != nil {
			return one, err
		}
		one.HappensTwice = delivery != outbox.AtLeastOnce
	}
	one.ResentAs, err = a.resentAs(tx, id)
	return one, err
}

// oneOf shortens the ticket's ids, since a report lists many. The act itself has read them whole.
func oneOf(id int64, t outbox.Ticket) One {
	return One{ID: id, Key: outbox.Shortened(t.Key), Effect: outbox.Shortened(t.EffectType), OrderID: outbox.Shortened(t.AggregateID),
		State: t.Status, Version: t.Version()}
}

// objectionToRetry returns "" if a retry is allowed.
func objectionToRetry(tx *outbox.Tx, id int64) (string, error) {
	_, err := shop.Operator(tx).MayAct(id, operator.TicketAction{Do: outbox.ActRetry})
	conflict, isRefused := errors.AsType[*outbox.Conflict](err)
	if isRefused {
		return conflict.Message, nil
	}
	return "", err
}

// resentAs returns the ticket that this resend has added for a ticket. It is 0 if there is none, or the act is no resend.
func (a Action) resentAs(tx *outbox.Tx, id int64) (int64, error) {
	if !a.kind().AddsCopy() {
		return 0, nil
	}
	t, err := tx.LightTicket(id)
	if err != nil {
		return 0, err
	}
	return tx.ResentAs(t, a.ResendID)
}

// ledgerType is the ledger's name for a ticket type. An unknown type keeps its own.
func (a Action) ledgerType(effectType string) string {
	return cmp.Or(a.LedgerTypes[effectType], effectType)
}
