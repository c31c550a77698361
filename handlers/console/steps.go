package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/manual"
	"comanda/handlers/setup"
	"comanda/handlers/source"
	"comanda/store"
)

// steps are the owner's steps after the account, in their order. No step is noted as done: what is left follows from the shop
// as it is, so a kill, a second browser or a change under Settings can't make the list wrong.
var steps = []string{"articles", "shop", "gateway", "stock", "limit", "trial", "backups", "alerts"}

// stepPath leads to a step if that is left, and otherwise to the next one that is.
func stepPath(step string) string { return "/welcome/" + step }

// stepAfter is where a step leads that is left for later.
func stepAfter(step string) string {
	if i := slices.Index(steps, step) + 1; i < len(steps) {
		return stepPath(steps[i])
	}
	return "/"
}

// inStep is the step to which this request belongs, or "".
func (v *visit) inStep() string {
	if step := v.QueryParam("step"); slices.Contains(steps, step) {
		return step
	}
	return ""
}

// afterSetting is where a form of the settings leads.
func (v *visit) afterSetting() string {
	if step := v.inStep(); step != "" {
		return stepPath(step)
	}
	return "/settings"
}

// stepsLeft lists the steps that are neither done nor dismissed. A shop that was not set up here has none.
func (c *Console) stepsLeft(tx *store.Tx) (left []string, err error) {
	chosen, err := tx.SetUp()
	if err != nil || chosen.Way == "" {
		return nil, err
	}
	sells, err := tx.ArticlesCurrency()
	if err != nil {
		return nil, err
	}
	open := map[string]bool{"articles": chosen.Way == atCounter && sells == ""}
	if open["backups"], err = c.opt.lacksBackup(tx); err != nil {
		return nil, err
	}
	if c.opt.Setup != nil {
		now := c.opt.Setup.Running()
		gateway := slices.IndexFunc(now.Targets, func(t setup.Entry) bool { return t.Kind == store.LedgerRefund && t.Host != "" })
		open["shop"] = chosen.Way == online && now.Sources == nil
		open["gateway"] = gateway < 0 && now.Sources != nil
		hasWarehouse := slices.ContainsFunc(now.Targets, func(t setup.Entry) bool { return t.Kind == store.LedgerInventory && t.Host != "" })
		open["stock"] = !hasWarehouse && slices.ContainsFunc(now.Sources, func(s setup.Entry) bool { return setup.KeepsStock(s.Preset) })
		open["limit"] = gateway >= 0 && !slices.ContainsFunc(now.Targets, func(t setup.Entry) bool { return t.Limited })
		open["trial"] = slices.ContainsFunc(now.Sources, func(s setup.Entry) bool { return s.Trial })
		open["alerts"] = now.Alerts.Host == ""
	}
	return slices.DeleteFunc(slices.Clone(steps), func(step string) bool { return !open[step] || slices.Contains(chosen.Dismissed, step) }), nil
}

// stepSheet is the page of a step that has no form elsewhere.
type stepSheet struct {
	Step             string
	Vendors          []vendor      // to choose from
	Sources          []setup.Entry // of the step trial
	Amount, Currency string        // of the step limit
	Wrong            string        // the id of the last try's fault, or ""
}

// step is GET /welcome/gateway.
func (c *Console) step(v *visit) error {
	from := slices.Index(steps, v.id())
	if from < 0 {
		return store.ErrNotFound
	}
	var s stepSheet
	var left []string
	err := v.view(func(tx *store.Tx) (err error) {
		if left, err = c.stepsLeft(tx); err == nil {
			s.Currency, err = usualCurrency(tx)
		}
		return err
	})
	if err != nil {
		return err
	}
	next := slices.IndexFunc(left, func(step string) bool { return slices.Index(steps, step) >= from })
	if next < 0 {
		return v.back("/")
	}
	if s.Step = left[next]; s.Step != v.id() {
		return v.back(stepPath(s.Step))
	}
	return c.showStep(v, s)
}

// showStep shows a step's page, or leads to the form that does its work.
func (c *Console) showStep(v *visit, s stepSheet) error {
	form := func(kind, preset string) error {
		return v.back("/settings/edit?" + url.Values{"kind": {kind}, "name": {kind}, "preset": {preset}, "step": {s.Step}}.Encode())
	}
	switch s.Step {
	case "articles":
		return v.back("/article?back=" + tillPath)
	case "stock":
		return v.back("/settings/stock?step=stock")
	case "alerts":
		return form(setup.Alert, "")
	case "shop":
		s.Vendors = slices.DeleteFunc(vendors(setup.Source), func(one vendor) bool {
			preset, _ := source.Preset(one.Preset) // it is one of the list
			return !preset.HasList()
		})
	case "gateway":
		s.Vendors = vendors(store.LedgerRefund)
		for _, shop := range c.opt.Setup.Running().Sources {
			fits := slices.IndexFunc(s.Vendors, func(one vendor) bool { return setup.VendorOf(one.Preset) == setup.VendorOf(shop.Preset) })
			if fits >= 0 && !v.QueryParams().Has("other") {
				return form(store.LedgerRefund, s.Vendors[fits].Preset)
			}
		}
	case "trial":
		s.Sources = c.opt.Setup.Running().Sources
	}
	status := http.StatusOK
	if s.Wrong != "" {
		status = http.StatusUnprocessableEntity
	}
	return v.show(status, "step", sheet{Title: v.lang.say("step.do." + s.Step), Path: stepPath(s.Step), Body: s})
}

// KeyHelp is the manual's page on getting a vendor's key.
func (s settingSheet) KeyHelp(lang string) string {
	if s.Kind != setup.Source {
		return manual.Address("gateway#the-presets", lang)
	}
	return manual.Address("connect#"+strings.ReplaceAll(strings.ToLower(vendorName(s.Vendor)), " ", "-"), lang)
}

// setLimit is POST /settings/limit?step=limit, with an amount and a currency.
func (c *Console) setLimit(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if c.opt.Setup == nil {
		return store.ErrNotFound
	}
	s := stepSheet{Step: "limit", Amount: f.Get("amount"), Currency: strings.ToUpper(strings.TrimSpace(f.Get("currency")))}
	most, err := v.lang.typedMoney(s.Amount, s.Currency)
	if err != nil || most.Sign() <= 0 {
		s.Wrong = "step.bad_limit"
		return c.showStep(v, s)
	}
	var result setup.Result
	if err = v.confirmSetting(f); err == nil {
		result, err = c.opt.Setup.LimitADay(v.Request().Context(), most.String(), s.Currency)
	}
	if err != nil {
		return v.warnOfSettings(err)
	}
	return v.settingsSaved(v.afterSetting(), setup.Ref{Kind: store.LedgerRefund}, result, "Sum", v.lang.amount(most.String(), s.Currency))
}

// dismissStep is POST /settings/dismiss?step=alerts.
func (c *Console) dismissStep(v *visit) error {
	if v.inStep() == "" {
		return store.ErrNotFound
	}
	if err := c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error { return tx.DismissStep(v.inStep(), v.who()) }); err != nil {
		return err
	}
	return v.done("/", v.lang.say("step.dismissed"))
}
