package settings

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// inStep is the step to which this request belongs, or "".
func inStep(v *page.Visit) string {
	if step := v.QueryParam("step"); slices.Contains(page.SetUpSteps, step) {
		return step
	}
	return ""
}

// afterSetting is where a form of the settings leads.
func afterSetting(v *page.Visit) string {
	if step := inStep(v); step != "" {
		return page.StepPath(step)
	}
	return "/settings"
}

// StepsLeft lists the steps that are neither done nor dismissed. A shop that was not set up here has none.
func (c *Pages) StepsLeft(tx *outbox.Tx) (left []string, err error) {
	chosen, err := shop.In(tx).SetUp()
	if err != nil || chosen.Way == "" {
		return nil, err
	}
	sells, err := stock.In(tx).ArticlesCurrency()
	if err != nil {
		return nil, err
	}
	open := map[string]bool{"articles": chosen.Way == AtCounter && sells == ""}
	if open["backups"], err = c.LacksBackup(tx); err != nil {
		return nil, err
	}
	if c.Setup != nil {
		now := c.Setup.Running()
		gateway := slices.IndexFunc(now.Targets, func(t setup.Entry) bool { return t.Kind == outbox.LedgerRefund && t.Host != "" })
		open["shop"] = chosen.Way == Online && now.Sources == nil
		open["gateway"] = gateway < 0 && now.Sources != nil
		hasWarehouse := slices.ContainsFunc(now.Targets, func(t setup.Entry) bool { return t.Kind == outbox.LedgerInventory && t.Host != "" })
		open["stock"] = !hasWarehouse && slices.ContainsFunc(now.Sources, func(s setup.Entry) bool { return setup.KeepsStock(s.Preset) })
		open["limit"] = gateway >= 0 && !slices.ContainsFunc(now.Targets, func(t setup.Entry) bool { return t.Limited })
		open["trial"] = slices.ContainsFunc(now.Sources, func(s setup.Entry) bool { return s.Trial })
		open["alerts"] = now.Alerts.Host == ""
	}
	return slices.DeleteFunc(slices.Clone(page.SetUpSteps), func(step string) bool { return !open[step] || slices.Contains(chosen.Dismissed, step) }), nil
}

// step is GET /welcome/gateway.
func (c *Pages) step(v *page.Visit) error {
	from := slices.Index(page.SetUpSteps, v.ID())
	if from < 0 {
		return outbox.ErrNotFound
	}
	var limit limitForm
	var left []string
	err := v.View(func(tx *outbox.Tx) (err error) {
		if left, err = c.StepsLeft(tx); err == nil {
			limit.Currency, err = page.UsualCurrency(tx)
		}
		return err
	})
	if err != nil {
		return err
	}
	next := slices.IndexFunc(left, func(step string) bool { return slices.Index(page.SetUpSteps, step) >= from })
	if next < 0 {
		return v.Back("/")
	}
	if left[next] != v.ID() {
		return v.Back(page.StepPath(left[next]))
	}
	return c.beginStep(v, left[next], limit)
}

// beginStep shows a step's page, or leads to the form that does its work.
func (c *Pages) beginStep(v *page.Visit, step string, limit limitForm) error {
	view := stepView{Step: step}
	switch step {
	case "articles":
		return v.Back("/article?back=" + page.TillPath)
	case "stock":
		return v.Back("/settings/stock?step=stock")
	case "alerts":
		return v.Back(stepFormPath(step, setup.Alert, ""))
	case "shop":
		view.Vendors = shopLinks()
		view.LinksToOtherShop = true
	case "gateway":
		preset := gatewayOfShop(c.Setup.Running().Sources)
		if preset != "" && !v.QueryParams().Has("other") {
			return v.Back(stepFormPath(step, outbox.LedgerRefund, preset))
		}
		view.Vendors = gatewayLinks()
	case "limit":
		view.Limit = &limit
	case "trial":
		view.Trial = newTrialForm(c.Setup.Running().Sources)
	case "backups":
		view.LinksToBackups = true
	}
	return showStep(v, http.StatusOK, view)
}

// stepFormPath is the address of the form of the settings that does a step.
func stepFormPath(step, kind, preset string) string {
	return "/settings/edit?" + url.Values{"kind": {kind}, "name": {kind}, "preset": {preset}, "step": {step}}.Encode()
}

func showStep(v *page.Visit, status int, view stepView) (err error) {
	if view.Limit != nil || view.Trial != nil {
		view.Password, err = AskForPassword(v)
		if err != nil {
			return err
		}
	}
	return v.Show(status, "step", page.Sheet{Title: v.Lang.Say("step.do." + view.Step), Path: page.StepPath(view.Step), Body: view})
}

// setLimit is POST /settings/limit?step=limit, with an amount and a currency.
func (c *Pages) setLimit(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	s := limitForm{Amount: f.Get("amount"), Currency: strings.ToUpper(strings.TrimSpace(f.Get("currency")))}
	most, err := v.Lang.ReadMoney(s.Amount, s.Currency)
	if err != nil || most.Sign() <= 0 {
		problem := page.QuestionOr(err, v.Lang.Say("step.bad_limit"))
		return showStep(v, http.StatusUnprocessableEntity, stepView{Step: "limit", Error: problem, Limit: &s})
	}
	var result setup.Result
	if err = confirmSetting(v, f); err == nil {
		result, err = c.Setup.LimitADay(v.Request().Context(), most.String(), s.Currency)
	}
	if err != nil {
		return warnOfSettings(v, err)
	}
	return settingsSaved(v, afterSetting(v), setup.Ref{Kind: outbox.LedgerRefund}, result, "Sum", v.Lang.Amount(most.String(), s.Currency))
}

// dismissStep is POST /settings/dismiss?step=alerts.
func (c *Pages) dismissStep(v *page.Visit) error {
	if inStep(v) == "" {
		return outbox.ErrNotFound
	}
	if err := c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return shop.In(tx).DismissStep(inStep(v), v.Who()) }); err != nil {
		return err
	}
	return v.Done("/", v.Lang.Say("step.dismissed"))
}
