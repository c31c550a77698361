package settings

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// keeperQuestion is the question of who keeps the stock, with what came of the last answer.
type keeperQuestion struct {
	setup.Stock
	step    string // "stock" among the owner's steps, or ""
	chosen  string // the value of the answer that is marked, or ""
	refusal *setup.Refusal
}

// The values of the answers. A source's name has no colon.
const (
	keptHere   = "comanda"
	keptAtShop = "shop:"
)

// keeper is GET /settings/stock.
func (c *Pages) keeper(v *page.Visit) error { return c.showKeeper(v, nil, nil) }

// showKeeper shows the question, with the inputs of a form that was refused, if any.
func (c *Pages) showKeeper(v *page.Visit, why *setup.Refusal, inputs url.Values) (err error) {
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	s := keeperQuestion{step: inStep(v), refusal: why}
	if s.Stock, err = c.Setup.Stock(); err != nil {
		return warnOfSettings(v, err)
	}
	status := http.StatusOK
	switch {
	case why != nil:
		status = http.StatusUnprocessableEntity
		s.chosen = inputs.Get("keeper")
		for i, shop := range s.Shops {
			s.Shops[i].Location = inputs.Get("location-" + shop.Name)
		}
	case s.Keeper != "":
		s.chosen = keptAtShop + s.Keeper
	case s.Warehouse == "" && s.step == "": // the step proposes no answer
		s.chosen = keptHere
	}
	path := v.Request().URL.RequestURI()
	view := newKeeperView(v.Lang, s, path)
	view.Password, err = AskForPassword(v)
	if err != nil {
		return err
	}
	return v.Show(status, "keeper", page.Sheet{Title: v.Lang.Say("step.do.stock"), Path: path, Body: view})
}

// setKeeper is POST /settings/stock with keeper=comanda, or keeper=shop:NAME and perhaps location-NAME.
func (c *Pages) setKeeper(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	err = c.answerKeeper(v, f)
	if why, refused := errors.AsType[*setup.Refusal](err); refused {
		return c.showKeeper(v, why, f)
	}
	return err
}

func (c *Pages) answerKeeper(v *page.Visit, f url.Values) error {
	if err := confirmSetting(v, f); err != nil {
		return err
	}
	if f.Get("keeper") == keptHere {
		return c.keepStockHere(v)
	}
	now, err := c.Setup.Stock()
	if err != nil {
		return err
	}
	for _, shop := range now.Shops {
		if f.Get("keeper") != keptAtShop+shop.Name || !shop.HasKey {
			continue
		}
		answer := setup.StockAnswer{Shop: shop.Name, Location: f.Get("location-" + shop.Name), Untested: f.Has("untested")}
		result, err := c.Setup.KeepStockAt(v.Request().Context(), answer)
		if err != nil {
			return err
		}
		result.Outlook = "stock_at_shop"
		return settingsSaved(v, afterSetting(v), setup.Ref{Kind: "stock"}, result, "Vendor", VendorName(shop.Preset))
	}
	return &setup.Refusal{Code: "keeper"}
}

// keepStockHere disconnects the warehouse, if there is one. The database lets go of it before the file does. So after a
// kill between the two, the next start finds the warehouse in the file and goes on with it.
func (c *Pages) keepStockHere(v *page.Visit) error {
	ctx := context.WithoutCancel(v.Request().Context())
	hasLetGo := false
	result, err := c.Setup.KeepStockHere(ctx, func() error {
		hasLetGo = true
		return c.DB.Update(ctx, func(tx *outbox.Tx) error { return makeStockLocal(tx, v.Who()) })
	})
	why, refused := errors.AsType[*setup.Refusal](err)
	if refused && hasLetGo && c.Restart != nil { // only a start connects the warehouse again
		said := &page.Flash{Text: v.Lang.Say("setting.refused." + why.Code), Warn: true, Notes: refusalLines(v.Lang, why.Says, why.Why)}
		return v.Restart("/settings", said, page.Restart{})
	}
	if err != nil {
		return err
	}
	if result.Saved {
		result.Outlook = "stock_back_here"
		return settingsSaved(v, afterSetting(v), setup.Ref{Kind: "stock"}, result)
	}
	// This answer changes no setting, so the step can't be told from them as done.
	if err := c.DB.Update(ctx, func(tx *outbox.Tx) error { return shop.In(tx).DismissStep("stock", v.Who()) }); err != nil {
		return err
	}
	return v.Done(afterSetting(v), v.Lang.Say("outlook.stock_here"))
}

func makeStockLocal(tx *outbox.Tx, who string) error {
	for _, name := range []string{outbox.LedgerInventory, outbox.LedgerRelease} {
		if _, err := tx.TargetLocal(name, who); err != nil {
			return err
		}
	}
	return shop.In(tx).DismissStep("stock", who)
}
