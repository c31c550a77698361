package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/settings"
	"comanda/handlers/shop/report"
	"comanda/store/centre"
	"comanda/store/outbox"
	"comanda/store/views"
)

type centreAddCmd struct {
	Name string `arg:"" help:"The box's name, such as norte. The ids of its orders begin with it."`
	fileFlag
	jsonFlag
}

func (c *centreAddCmd) Run(s *session) error {
	if fault := access.CheckName(c.Name); fault != "" {
		return settings.Usage(fmt.Errorf("NAME %s", fault))
	}
	token, secret := access.NewToken()
	file, err := s.makeOrUpdate(c.DB, func(tx *outbox.Tx) error {
		added, err := centre.In(tx).AddBox(c.Name, secret, who())
		if err == nil && !added {
			err = fmt.Errorf("the box %[1]s has a token already: give another name, or end that token first with `comanda centre revoke %[1]s`", c.Name)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(map[string]string{"name": c.Name, "token": token})
	}
	s.printf("%s\n", token)
	fmt.Fprintf(s.program.Stderr, "Keep it now: it is not shown again. It goes into the token-file of the box's [centre].\n%s\n", file)
	return nil
}

type centreRevokeCmd struct {
	Name string `arg:"" help:"The box's name."`
	fileFlag
	jsonFlag
}

func (c *centreRevokeCmd) Run(s *session) error {
	err := s.update(c.DB, func(tx *outbox.Tx) error {
		revoked, err := centre.In(tx).RevokeBox(c.Name, who())
		if err == nil && !revoked {
			err = fmt.Errorf("there is no box %s: `comanda centre boxes` lists them", c.Name)
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.told(c.JSON, map[string]string{"revoked": c.Name}, "the box "+c.Name+" is let in no more, and its orders stay", func(func(...string)) {})
}

type centreBoxesCmd struct {
	fileFlag
	jsonFlag
}

func (c *centreBoxesCmd) Run(s *session) error {
	return list[centre.Box]{
		read: func(tx *outbox.Tx) ([]centre.Box, error) { return centre.In(tx).Boxes() },
		none: "there is no box: `comanda centre add NAME` lets one report",
		head: []string{"box", "last heard at", "note"},
		row:  func(b centre.Box) []string { return []string{b.Name, instantOr(b.HeardAt, "never"), boxNote(b)} },
	}.print(s, c.DB, c.JSON)
}

// boxNote says why a box's figures may be incomplete.
func boxNote(b centre.Box) string {
	switch {
	case b.Revoked:
		return "revoked"
	case b.Silent:
		return "silent: its newer orders are missing"
	case b.Unsent > 0:
		return plural(int(b.Unsent), "order") + " still to come"
	}
	return ""
}

type centreOrdersCmd struct {
	ID    string `arg:"" optional:"" help:"An order's id, with or without its box."`
	Box   string `env:"-" placeholder:"NAME" help:"Only the orders of this box."`
	State string `env:"-" placeholder:"STATE" help:"Only the orders in this state, such as refunded or needs_you."`
	After string `env:"-" placeholder:"ID" help:"Continue the list after this order."`
	Limit int    `env:"-" default:"50" placeholder:"N" help:"How many orders, 1 to 10000."`
	fileFlag
	jsonFlag
}

func (c *centreOrdersCmd) Run(s *session) error {
	if c.State != "" && !slices.Contains(views.OrderStates, c.State) {
		return settings.Usage(errors.New("--state must be one of " + strings.Join(views.OrderStates, ", ")))
	}
	if c.Limit < 1 || c.Limit > 10000 {
		return settings.Usage(errors.New("--limit must be between 1 and 10000"))
	}
	return list[centre.BoxOrder]{
		read: func(tx *outbox.Tx) ([]centre.BoxOrder, error) {
			return centre.In(tx).BoxOrders(centre.BoxFilter{Box: c.Box, State: c.State, ID: c.ID, After: c.After, Limit: c.Limit})
		},
		none: "no box has reported such an order: `comanda centre boxes` says when each was heard",
		head: []string{"order", "decided at", "amount", "state", "outcomes"},
		row: func(o centre.BoxOrder) []string {
			return []string{o.OrderID, instant(o.DecidedAt), o.Amount + " " + o.Currency, o.State, boxOutcomes(o)}
		},
	}.print(s, c.DB, c.JSON)
}

func boxOutcomes(o centre.BoxOrder) string {
	var all []string
	add := func(so bool, text string) {
		if so {
			all = append(all, text)
		}
	}
	add(o.AtTill, "sold at the till")
	add(o.TakenBack, "taken back")
	for _, r := range o.Refunds {
		outcome := r.Outcome
		if outcome == "failed" { // a box also reports a held refund as failed
			outcome = "failed or held"
		}
		add(true, r.Amount+" "+outcome)
		add(r.Outside, "made outside comanda")
		add(r.FailedAt > 0, "failed later at "+instant(r.FailedAt))
		add(r.LostAtBox, "unknown to the restored box")
	}
	if o.Cancelled != nil {
		add(true, o.Cancelled.Amount+" cancelled")
	}
	add(o.ByHand, "settled by hand")
	return strings.Join(all, ", ")
}

type centreReportCmd struct {
	Period string `arg:"" enum:"day,week,month" help:"day, week or month."`
	Date   string `arg:"" optional:"" help:"A date in it, such as 2026-11-30, or yesterday; today if not given."`
	Zone   string `placeholder:"ZONE" help:"The shop's time zone. Give a name such as America/Mexico_City. Without this flag it is the machine's."`
	fileFlag
	jsonFlag
}

func (c *centreReportCmd) Run(s *session) error {
	zone, err := settings.ReadZone(c.Zone)
	if err != nil {
		return err
	}
	period, err := report.PeriodOf(c.Period, c.Date, s.now().In(cmp.Or(zone, time.Local)))
	if err != nil {
		return settings.Usage(err)
	}
	var r report.Chain
	if err := s.view(c.DB, "", func(tx *outbox.Tx) (err error) { r, err = report.ReadChain(tx, period); return err }); err != nil {
		return err
	}
	text := fmt.Sprintf("%s to %s (%s)", r.FirstDay(), r.LastDay(), r.From.Format("MST"))
	err = s.told(c.JSON, r, text, func(row func(...string)) {
		cell := func(t views.Tally) string { return fmt.Sprintf("%s (%d)", t.Amount, t.N) }
		row("CURRENCY", "BOX", "SOLD", "RETURNED", "WAITING", "FAILED", "NET", "CANCELLED")
		for _, t := range r.Totals {
			row(t.Currency, cmp.Or(t.Box, "(all)"), cell(t.Sold), cell(t.Returned), cell(t.Waiting), cell(t.Failed), t.Net, cell(t.Cancelled))
		}
	})
	for _, t := range r.Totals {
		if t.Failed.N > 0 && !c.JSON {
			s.printf(failedColumnNote)
			break
		}
	}
	for _, b := range r.Boxes {
		if note := boxNote(b); note != "" && !b.Revoked && !c.JSON {
			s.printf("%s, %s\n", b.Name, note)
		}
	}
	return err
}

type centreResendCmd struct {
	fileFlag
	jsonFlag
}

func (c *centreResendCmd) Run(s *session) error {
	if err := s.update(c.DB, func(tx *outbox.Tx) error { return centre.In(tx).ForwardPast(who()) }); err != nil {
		return err
	}
	return s.told(c.JSON, map[string]bool{"resending": true}, "the running comanda reports all orders again: `comanda doctor` says how many are left", func(func(...string)) {})
}
