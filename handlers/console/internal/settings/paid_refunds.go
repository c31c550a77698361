package settings

import (
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/paidrefund"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// PaidRefund is a rule of the settings that the first page asks the owner to confirm.
type PaidRefund struct {
	paidrefund.Rule
	ChangePath string // of the form that changes it, or ""
}

// UnconfirmedRefunds lists the rules by which paid orders are refunded, and that the owner has not confirmed.
func (c *Pages) UnconfirmedRefunds(tx *outbox.Tx) (open []PaidRefund, err error) {
	// Simulated refunds of /webhooks/orders are the lesson itself, which nobody has set up.
	rules := slices.DeleteFunc(slices.Clone(c.PaidRefunds), func(r paidrefund.Rule) bool { return r.Source == "" && !r.Real })
	if len(rules) == 0 {
		return nil, nil
	}
	confirmed, err := shop.In(tx).ConfirmedRefunds()
	if err != nil {
		return nil, err
	}
	for _, rule := range rules {
		if slices.Contains(confirmed, rule.Key()) {
			continue
		}
		one := PaidRefund{Rule: rule}
		if rule.Source != "" && c.Setup != nil {
			one.ChangePath = EditPath(setup.Source, rule.Source)
		}
		open = append(open, one)
	}
	return open, nil
}

// PaidRefundSentences takes the place of "All is well" while a rule is not confirmed. The page has each rule below it.
func PaidRefundSentences(l *page.Language, open []PaidRefund) []page.Sentence {
	if len(open) == 0 {
		return nil
	}
	if open[0].Real {
		return []page.Sentence{{Level: "warn", Text: l.Say("paid_refunds.say.real")}}
	}
	return []page.Sentence{{Level: "warn", Text: l.Say("paid_refunds.say.simulated")}}
}

// paidRefundCard asks about one rule on the first page.
type paidRefundCard struct {
	Text string
	Form *paidRefundForm // nil unless the visitor may operate
}

type paidRefundForm struct {
	Rule       string // its key
	ChangeHref string // "" if no form changes it
}

func newPaidRefundCards(l *page.Language, open []PaidRefund, mayOperate bool) (cards []paidRefundCard) {
	for _, rule := range open {
		card := paidRefundCard{Text: l.Say("paid_refunds.of_webhook")}
		if rule.Source != "" {
			card.Text = l.Say("paid_refunds.of_source", "Name", rule.Source)
		}
		if rule.Holds {
			card.Text += " " + l.Say("paid_refunds.held")
		} else {
			card.Text += " " + l.Say("paid_refunds.unknown."+rule.Unknown)
		}
		if !rule.Real {
			card.Text += " " + l.Say("paid_refunds.no_gateway")
		}
		if mayOperate {
			card.Form = &paidRefundForm{Rule: rule.Key(), ChangeHref: rule.ChangePath}
		}
		cards = append(cards, card)
	}
	return cards
}

// confirmRefunds is POST /settings/refunds, with the rule that the page has shown.
func (c *Pages) confirmRefunds(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	rule := form.Get("rule")
	if !slices.Contains(paidrefund.Keys(c.PaidRefunds), rule) {
		return page.Refusal{Status: http.StatusConflict, Word: "paid_refunds.changed"}
	}
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return shop.In(tx).ConfirmRefunds(rule, v.Who()) })
	if err != nil {
		return err
	}
	return v.Done("/", v.Lang.Say("paid_refunds.confirmed"))
}
