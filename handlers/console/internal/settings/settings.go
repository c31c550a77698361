package settings

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/source"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// vendor is a preset with the name by which a shop knows it.
type vendor struct{ Preset, Name string }

var vendorNames = map[string]string{"woocommerce": "WooCommerce", "mercadopago": "Mercado Pago", "paypal": "PayPal", "rest": "REST API", "n8n": "n8n"}

// VendorName is the name by which a shop knows the vendor of a preset; "" without a preset.
func VendorName(preset string) string {
	name := source.PresetName(preset)
	if known := vendorNames[name]; known != "" || name == "" {
		return known
	}
	return strings.ToUpper(name[:1]) + name[1:]
}

func vendors(kind string) (all []vendor) {
	for _, preset := range setup.Presets(kind) {
		all = append(all, vendor{preset, VendorName(preset)})
	}
	return all
}

// currentSettings is what the overview reads.
type currentSettings struct {
	overview *setup.Overview // nil unless the visitor may operate
	shop     shop.Letterhead
	missing  []MissingTarget
}

// settings is GET /settings.
func (c *Pages) settings(v *page.Visit) error {
	var s currentSettings
	err := v.View(func(tx *outbox.Tx) (err error) {
		s.missing, err = c.ReadMissing(tx)
		if err != nil {
			return err
		}
		s.shop, err = shop.In(tx).Letterhead()
		return err
	})
	if err != nil {
		return err
	}
	if c.Setup != nil && access.VisitorOf(v.Context).MayOperate() {
		s.overview = new(c.Setup.Overview(v.Request().Context()))
	}
	view := c.newSettingsView(v, s)
	if view.needsPassword() {
		view.Password, err = AskForPassword(v)
		if err != nil {
			return err
		}
	}
	return v.Show(http.StatusOK, "settings", page.Sheet{Body: view})
}

// settingForm is the form of a source, a target or the alerts, with what came of sending it.
type settingForm struct {
	*setup.Form
	refusal *setup.Refusal
	paste   *setup.Paste
	secrets url.Values // that were typed, and are not saved yet
	step    string     // the owner's step that the form does, or ""
	wanted  string     // the key of a rare field that a link has asked for, or ""
}

func settingRef(q url.Values) setup.Ref {
	return setup.Ref{Kind: q.Get("kind"), Name: q.Get("name"), Preset: q.Get("preset")}
}

// setting is GET /settings/edit?kind=refund&name=refund&preset=stripe.
func (c *Pages) setting(v *page.Visit) error {
	return c.showSetting(v, http.StatusOK, settingForm{}, nil)
}

// showSetting shows the form that the address names, with the inputs of a form that was sent, if any.
func (c *Pages) showSetting(v *page.Visit, status int, s settingForm, inputs url.Values) (err error) {
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	if s.Form, err = c.Setup.Form(settingRef(v.QueryParams())); err != nil {
		return warnOfSettings(v, err)
	}
	s.wanted = v.QueryParam("show")
	s.step = inStep(v)
	if inputs != nil {
		s.secrets = s.Refill(inputs)
	} else if s.step == "alerts" { // the step suggests ntfy
		s.Refill(url.Values{"format": {"text"}})
	}
	path := v.Request().URL.RequestURI()
	view := newSettingView(v.Lang, s, path)
	view.Sealed = c.sealer.seal(s.secrets, path)
	if needsPassword(s.Form) {
		view.Password, err = AskForPassword(v)
		if err != nil {
			return err
		}
	}
	return v.Show(status, "setting", page.Sheet{Title: view.Heading, Path: path, Body: view})
}

// needsPassword reports whether saving a form needs one. All but the alerts may move money.
func needsPassword(form *setup.Form) bool {
	return form.State == setup.Managed && form.Kind != setup.Alert
}

// warnOfSettings shows a *setup.Refusal above the overview or the step whose form was sent, and returns any other error.
func warnOfSettings(v *page.Visit, err error) error {
	path := "/settings"
	if v.Request().Method == http.MethodPost { // a step may lead straight back to a form that can't be shown
		path = afterSetting(v)
	}
	if why, refused := errors.AsType[*setup.Refusal](err); refused {
		return v.Tell(path, &page.Flash{Text: v.Lang.Say("setting.refused." + why.Code), Warn: true, Notes: refusalLines(v.Lang, why.Says, why.Why)})
	}
	return err
}

// changeSetting is POST /settings/edit, with the query of its GET.
func (c *Pages) changeSetting(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	secrets, err := c.sealer.open(f.Get("sealed"), v.Request().URL.RequestURI())
	if err != nil {
		return c.showSetting(v, http.StatusConflict, settingForm{refusal: &setup.Refusal{Code: "restarted"}}, nil)
	}
	if why, hasMoved := errors.AsType[*setup.Refusal](setup.AddSecrets(f, secrets)); hasMoved {
		return c.showSetting(v, http.StatusUnprocessableEntity, settingForm{refusal: why}, f)
	}
	ref := settingRef(v.QueryParams())
	result, err := c.applySetting(v, ref, f)
	if f.Has("remove") {
		f = nil
	}
	why, refused := errors.AsType[*setup.Refusal](err)
	switch {
	case errors.Is(err, setup.ErrChanged): // the old inputs would undo the other change
		return c.showSetting(v, http.StatusConflict, settingForm{refusal: why}, nil)
	case refused:
		return c.showSetting(v, http.StatusUnprocessableEntity, settingForm{refusal: why}, f)
	case err != nil:
		return err
	case result.Paste != nil:
		return c.showSetting(v, http.StatusOK, settingForm{paste: result.Paste}, f)
	}
	return settingsSaved(v, afterSetting(v), ref, result)
}

// applySetting saves a form.
func (c *Pages) applySetting(v *page.Visit, ref setup.Ref, f url.Values) (setup.Result, error) {
	if form, err := c.Setup.Form(ref); err == nil && needsPassword(form) {
		if err := confirmSetting(v, f); err != nil {
			return setup.Result{}, err
		}
		if err := refuseLockOut(v, form, f); err != nil {
			return setup.Result{}, err
		}
	}
	change := setup.Change{Ref: ref, Version: f.Get("version"), Inputs: maps.Clone(f), Remove: f.Has("remove"),
		Untested: f.Has("untested"), Alert: v.Lang.Say("settings.alert_text")}
	change.Inputs.Del("yours")
	return c.Setup.Apply(v.Request().Context(), change)
}

// confirmSetting is ConfirmPerson with a wrong password as a *setup.Refusal.
func confirmSetting(v *page.Visit, f url.Values) error {
	_, err := v.ConfirmPerson(f)
	switch {
	case errors.Is(err, page.AccessFault("access.not_yours")):
		return &setup.Refusal{Code: "password"}
	case errors.Is(err, page.NeedsTLS):
		return &setup.Refusal{Code: "needs_tls"}
	case errors.As(err, new(page.AccessFault)):
		return &setup.Refusal{Code: "wait"}
	}
	return err
}

// settingsSaved puts a saved change into effect, and leads to a page that says what now happens by itself. pairs fill that
// sentence's placeholders.
func settingsSaved(v *page.Visit, path string, ref setup.Ref, result setup.Result, pairs ...any) error {
	if !result.Saved {
		return v.Done(path, v.Lang.Say("settings.unchanged"))
	}
	if result.Summary != "" {
		logOutside(v, "settings changed", strings.TrimSpace("["+ref.Kind+"] "+ref.Name), result.Summary)
	}
	if v.Site.Restart == nil {
		return v.Done(path, v.Lang.Say("settings.saved"))
	}
	said := &page.Flash{Text: v.Lang.Say("settings.in_effect")}
	if result.Tested {
		said.Text = v.Lang.Say("settings.passed")
	}
	if outlook := v.Lang.SayOr("outlook."+result.Outlook, "", pairs...); outlook != "" {
		said.Notes = []string{outlook}
	}
	return v.Restart(path, said, page.Restart{Undo: result.Undo})
}

// endTrial is POST /settings/live with source=NAME.
func (c *Pages) endTrial(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	var result setup.Result
	ref := setup.Ref{Kind: setup.Source, Name: f.Get("source")}
	if err = confirmSetting(v, f); err == nil {
		result, err = c.Setup.EndTrial(v.Request().Context(), ref.Name)
	}
	if err != nil {
		return warnOfSettings(v, err)
	}
	return settingsSaved(v, afterSetting(v), ref, result)
}

// applySettings is POST /settings/apply. It starts anew with a file that a person has changed.
func (c *Pages) applySettings(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil || c.Restart == nil {
		return outbox.ErrNotFound
	}
	if err := confirmSetting(v, f); err != nil {
		return warnOfSettings(v, err)
	}
	logOutside(v, "settings applied", "", "")
	return v.Restart("/settings", &page.Flash{Text: v.Lang.Say("settings.applied")}, page.Restart{})
}

// logOutside logs an act outside the database. The act stands even if the operator log can't be written.
func logOutside(v *page.Visit, action, subject, detail string) {
	who := v.Who()
	err := v.Site.DB.Update(context.WithoutCancel(v.Request().Context()), func(tx *outbox.Tx) error { return tx.Log(who, action, subject, detail) })
	if err != nil {
		v.Site.Log.Warn("an act is missing from the operator log", "who", who, "action", action, "subject", subject, "detail", detail, "error", err)
	}
}

// testSetting is POST /settings/test with target=NAME or alert=TIME.
func (c *Pages) testSetting(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	if c.Setup == nil {
		return outbox.ErrNotFound
	}
	ctx := translate.WithLanguage(v.Request().Context(), v.Lang.Code)
	if f.Has("alert") {
		return c.testAlert(ctx, v, f.Get("alert"))
	}
	says, err := c.Setup.Try(ctx, f.Get("target"))
	if err != nil {
		return warnOfSettings(v, err)
	}
	logOutside(v, "settings tested", f.Get("target"), "")
	return v.Tell("/settings", &page.Flash{Text: v.Lang.Say("settings.tested"), Notes: []string{says}})
}

// testAlert sends one alert for each showing of the button.
func (c *Pages) testAlert(ctx context.Context, v *page.Visit, shown string) error {
	c.testedAlert.Lock()
	defer c.testedAlert.Unlock()
	if shown == "" || shown != c.testedAlert.shown {
		if err := c.Setup.Alert(ctx, v.Lang.Say("settings.alert_text")); err != nil {
			return warnOfSettings(v, err)
		}
		c.testedAlert.shown = shown
		logOutside(v, "settings tested", setup.Alert, "")
	}
	return v.Done("/settings", v.Lang.Say("settings.alerted"))
}

// testedAlert remembers the form of the last test alert, by the time at which its page was shown.
type testedAlert struct {
	sync.Mutex
	shown string
}
