package cli

import (
	"errors"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type orderRefundCmd struct {
	Order    string   `arg:"" name:"order-id" help:"The order's id, or its number at the shop."`
	Amount   string   `arg:"" optional:"" help:"How much goes back, in the order's currency, such as 150.00. Without it, what the articles cost."`
	ID       string   `name:"id" env:"-" placeholder:"ID" help:"Your own id for this refund, such as the till's receipt number. It is required, so that a repeat counts once."`
	Article  []string `env:"-" sep:"none" placeholder:"SKU=N" help:"An article that comes back, and how many. Give it once for each."`
	Shipping bool     `env:"-" help:"Without an amount: give the shipping back too."`
	Restock  bool     `env:"-" help:"Put these articles back into stock."`
	wayFlags
	Reason string `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool   `env:"-" help:"Really do it. Without this flag you see a preview."`
	fileFlag
	jsonFlag
}

// Run gives a part of an order back, or shows what that would do.
func (c *orderRefundCmd) Run(s *session) (err error) {
	n := shop.NewPart{OrderID: c.Order, ID: c.ID, Amount: c.Amount, Shipping: c.Shipping, Restock: c.Restock, Way: c.Way, Reference: c.Reference, Reason: c.Reason, Who: who()}
	if c.ID == "" {
		return settings.Usage(errors.New("name this refund with --id, such as the till's receipt number, so that a repeat counts once"))
	}
	if n.Lines, err = articles(c.Article); err != nil {
		return err
	}
	return s.tellPart(c.DB, &n.OrderID, c.JSON, func(db *store.DB) (acts.PartReport, error) { return acts.GiveBack(s.ctx, db, n, !c.Yes) })
}

type orderUndoCmd struct {
	Order string `arg:"" name:"order-id" help:"The order's id, or its number at the shop."`
	ID    string `arg:"" name:"refund-id" help:"The id of its refund."`
	fileFlag
	jsonFlag
}

// Run undoes a part refund.
func (c *orderUndoCmd) Run(s *session) error {
	return s.tellPart(c.DB, &c.Order, c.JSON, func(db *store.DB) (acts.PartReport, error) { return acts.UndoPart(s.ctx, db, c.Order, c.ID, who()) })
}

// tellPart runs an act on a part refund, and prints its sentence and the order's parts.
func (s *session) tellPart(file string, order *string, asJSON bool, act func(*store.DB) (acts.PartReport, error)) error {
	var r acts.PartReport
	err := s.withOrder(file, order, func(db *store.DB) (err error) {
		r, err = act(db)
		return err
	})
	switch refused := acts.PartRefusal(err); {
	case errors.Is(err, outbox.ErrNotFound):
		return errors.New("there is no such decided order, or it has no refund with this id: see `comanda order show`")
	case refused != nil && refused.Invalid:
		return settings.Usage(refused)
	case err != nil:
		return usageOf(err)
	}
	err = s.told(asJSON, r, r.Text, func(row func(...string)) {
		for _, p := range r.GivenBack.Parts {
			row("refund "+p.ID, p.Amount+" "+r.GivenBack.Currency, p.Status, textOrDash(p.Receipt))
		}
	})
	if err != nil {
		return err
	}
	if !asJSON { // if a copy is a refund of its own, less is left than was said
		s.copies(r.GivenBack.Statement, file)
	}
	if r.Preview && !r.Repeat {
		return errPreview
	}
	return nil
}
