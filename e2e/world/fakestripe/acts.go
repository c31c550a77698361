package fakestripe

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// act is what a buyer, a bank or a person at Stripe's dashboard does with a session.
type act struct {
	Name, Label string

	isPossible func(*Session) bool
	do         func(*Account, *Session)
	leadsTo    string // the parameter with the address to which the buyer goes on; "" stays on the page
}

// debitTakes is how long a bank takes to pay or refuse a debit.
const debitTakes = 4 * 24 * time.Hour

func isOpen(s *Session) bool  { return s.Status == open }
func isOwing(s *Session) bool { return isOpen(s) && s.amount > 0 }
func isKept(s *Session) bool {
	return s.Payment != nil && s.Payment.Refunded < s.Payment.Received && !s.Payment.isDisputed
}

// acts stand in the order of the page's buttons.
var acts = []act{
	{"pay", "Pay", isOpen, (*Account).pay, "success_url"},
	{"decline", "Try a card that is declined", isOwing, func(a *Account, s *Session) { a.chargeCard(a.paymentOf(s), true) }, ""},
	{"debit", "Pay by a debit that succeeds in 4 days", isOwing, func(a *Account, s *Session) { a.beginDebit(s, false) }, "success_url"},
	{"bad-debit", "Pay by a debit that fails in 4 days", isOwing, func(a *Account, s *Session) { a.beginDebit(s, true) }, "success_url"},
	{"leave", "Leave without paying", isOpen, func(*Account, *Session) {}, "cancel_url"},

	{"settle", "End the debit now", (*Session).hasOpenDebit, func(a *Account, s *Session) { a.endDebit(s, !s.Payment.debitFails) }, ""},
	{"refund", "Refund it in the dashboard", isKept, func(a *Account, s *Session) { a.refund(s.Payment, s.Payment.Received-s.Payment.Refunded, Object{}) }, ""},
	{"dispute", "Dispute it at the bank", isKept, func(_ *Account, s *Session) { s.Payment.isDisputed = true }, ""},
}

var errUnknown = errors.New("there is no such session or act")

// Act does one of the page's acts by its name, such as "pay". It returns the address to which the buyer goes on, or "".
func (a *Account) Act(session, name string) (next string, err error) {
	a.locked(func() { next, err = a.act(find(a.sessions, session), name) })
	return next, err
}

func (a *Account) act(s *Session, name string) (next string, err error) {
	i := slices.IndexFunc(acts, func(one act) bool { return one.Name == name })
	if s == nil || i < 0 {
		return "", fmt.Errorf("%w: the acts are %s", errUnknown, namesOf(acts))
	}
	if !acts[i].isPossible(s) {
		return "", fmt.Errorf("that is not possible now: the session is %s", s.standing())
	}
	acts[i].do(a, s)
	if acts[i].leadsTo == "" {
		return "", nil
	}
	return strings.ReplaceAll(s.Form.Get(acts[i].leadsTo), "{CHECKOUT_SESSION_ID}", s.ID), nil
}

func namesOf(all []act) string {
	var names []string
	for _, one := range all {
		names = append(names, one.Name)
	}
	return strings.Join(names, ", ")
}

// paymentOf adds the payment at the buyer's first try.
func (a *Account) paymentOf(s *Session) *Payment {
	if s.Payment == nil {
		s.Payment = a.addPayment(Payment{amount: s.amount, currency: s.currency, metadata: members(s.Form, "payment_intent_data[metadata]"),
			isOfSession: true, isManual: s.Form.Get("payment_intent_data[capture_method]") == "manual"})
	}
	return s.Payment
}

func (a *Account) pay(s *Session) {
	if s.amount > 0 {
		a.chargeCard(a.paymentOf(s), false)
	}
	a.complete(s)
}

func (a *Account) complete(s *Session) {
	s.Status = complete
	a.emit("checkout.session.completed", s.show(Call{}))
	if s.Payment != nil && s.Payment.Status == succeeded {
		a.emit("payment_intent.succeeded", s.Payment.show(false))
	}
}

func (a *Account) beginDebit(s *Session, fails bool) {
	p := a.paymentOf(s)
	p.Status, p.method, p.chargeID, p.hasFailed, p.isManual = processing, "sepa_debit", a.newID("py"), false, false
	p.debitEndsAt, p.debitFails = a.opt.Now().Add(debitTakes), fails
	a.complete(s)
}

func (a *Account) endDebit(s *Session, succeeds bool) {
	p := s.Payment
	if !succeeds {
		p.Status, p.hasFailed = unpaid, true
		a.emit("checkout.session.async_payment_failed", s.show(Call{}))
		return
	}
	p.Status, p.Received = succeeded, p.amount
	a.emit("checkout.session.async_payment_succeeded", s.show(Call{}))
	a.emit("payment_intent.succeeded", p.show(false))
}
