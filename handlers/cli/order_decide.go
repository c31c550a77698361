package cli

import (
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/triage"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type orderHeldCmd struct {
	Cause string `placeholder:"CAUSE" help:"List only orders with this cause, such as 'unknown customer'. The cause notice lists decided orders with a notice for you."`
	rowLimit
	fileFlag
	jsonFlag
}

// Run lists the orders that wait for a person.
func (c *orderHeldCmd) Run(s *session) error {
	if err := c.check(); err != nil {
		return err
	}
	var rows []triage.Held
	err := s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		rows, err = triage.Waiting(tx, c.Cause, 0, c.Limit)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(rows)
	case len(rows) == 0:
		s.printf("no order needs attention\n")
		return nil
	}
	return s.table(func(line func(...string)) {
		line("order", "state", "amount", "paid at", "same payment", "why")
		for _, h := range rows {
			var same []string
			for _, other := range h.SamePayment {
				same = append(same, other.OrderID+" ("+other.State+")")
			}
			line(called(h.OrderID, strings.TrimSpace(h.Number+" "+h.Buyer)), h.State, h.Amount+" "+h.Currency, instantOr(h.PaidAt, "-"), textOrDash(strings.Join(same, ", ")), whyHeld(h.Sale))
		}
	})
}

// whyHeld is the reason why an order needs a person.
func whyHeld(s shop.Sale) string {
	if s.Notice != "" {
		return s.Notice
	}
	return s.Cause
}

type orderDecideCmd struct {
	Words  []string `arg:"" name:"order-id" last:"accept,refund,nothing" help:"The orders' ids, followed by the decision. accept takes their articles from the stock, refund gives back the rest of their money, and nothing closes orders that you have dealt with elsewhere."`
	Reason string   `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool     `env:"-" help:"Really do it. Without this flag several orders are only previewed."`
	fileFlag
	jsonFlag
}

// Run decides orders that wait for a person, or shows what that would do, with the sums.
func (c *orderDecideCmd) Run(s *session) error {
	orders, do := c.Words[:len(c.Words)-1], c.Words[len(c.Words)-1]
	if len(orders) == 0 || !slices.Contains(triage.Choices(), do) {
		return settings.Usage(fmt.Errorf("name the orders and then %s: comanda order decide shop/1001 refund", strings.Join(triage.Choices(), ", ")))
	}
	choice := triage.Choice{Orders: orders, Do: do, Who: who(), Reason: c.Reason, Rules: s.rules(c.fileFlag)}
	carry, preview := choice.Carry, len(orders) > 1 && !c.Yes
	if preview {
		carry = choice.Preview
	}
	var r triage.Report
	err := s.withFile(c.DB, func(db *store.DB) (err error) {
		for i := range orders {
			if err := s.byNumber(db, &orders[i]); err != nil {
				return err
			}
		}
		r, err = carry(s.ctx, db)
		return err
	})
	if err != nil {
		return usageOf(err)
	}
	text := r.Text
	if !preview && len(r.Orders) > 0 {
		text = "done: " + text
	}
	if err := s.told(c.JSON, r, text, func(row func(...string)) {
		for _, o := range r.Orders {
			row("order "+called(o.OrderID, o.Number), o.Amount+" "+o.Currency, o.Cause)
		}
		for _, o := range r.Refused {
			row("left alone", o.OrderID, o.Why)
		}
	}); err != nil {
		return err
	}
	if preview {
		return errPreview
	}
	return leftAlone(len(r.Refused))
}

// rules are those by which a server with these settings classifies orders.
func (s *session) rules(f fileFlag) *classify.Rules {
	settings, _, err := s.asServer(f)
	if err != nil { // told by `comanda config check`
		return nil
	}
	return classify.New(settings.Classify)
}
