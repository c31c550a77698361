package console

import (
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/internal/paidrefund"
	"comanda/handlers/setup"
	"comanda/store"
)

// paidRefund is a rule of the settings that the first page asks the owner to confirm.
type paidRefund struct {
	paidrefund.Rule
	ChangePath string // of the form that changes it, or ""
}

// unconfirmedRefunds lists the rules by which paid orders are refunded, and that the owner has not confirmed.
func (opt Options) unconfirmedRefunds(tx *store.Tx) (open []paidRefund, err error) {
	// Simulated refunds of /webhooks/orders are the lesson itself, which nobody has set up.
	rules := slices.DeleteFunc(slices.Clone(opt.PaidRefunds), func(r paidrefund.Rule) bool { return r.Source == "" && !r.Real })
	if len(rules) == 0 {
		return nil, nil
	}
	confirmed, err := tx.ConfirmedRefunds()
	if err != nil {
		return nil, err
	}
	for _, rule := range rules {
		if slices.Contains(confirmed, rule.Key()) {
			continue
		}
		one := paidRefund{Rule: rule}
		if rule.Source != "" && opt.Setup != nil {
			one.ChangePath = "/settings/edit?" + url.Values{"kind": {setup.Source}, "name": {rule.Source}}.Encode()
		}
		open = append(open, one)
	}
	return open, nil
}

// paidRefundSentences takes the place of "All is well" while a rule is not confirmed. The page has each rule below it.
func (l *language) paidRefundSentences(open []paidRefund) []sentence {
	if len(open) == 0 {
		return nil
	}
	if open[0].Real {
		return []sentence{{Level: "warn", Text: l.say("paid_refunds.say.real")}}
	}
	return []sentence{{Level: "warn", Text: l.say("paid_refunds.say.simulated")}}
}

// confirmRefunds is POST /settings/refunds, with the rule that the page has shown.
func (c *Console) confirmRefunds(v *visit) error {
	form, err := v.form()
	if err != nil {
		return err
	}
	rule := form.Get("rule")
	if !slices.Contains(paidrefund.Keys(c.opt.PaidRefunds), rule) {
		return refusal{http.StatusConflict, "paid_refunds.changed", ""}
	}
	err = c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error { return tx.ConfirmRefunds(rule, v.who()) })
	if err != nil {
		return err
	}
	return v.done("/", v.lang.say("paid_refunds.confirmed"))
}
