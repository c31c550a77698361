package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"comanda/handlers/access"
	"comanda/handlers/setup"
	"comanda/handlers/source"
	"comanda/schema/translate"
	"comanda/store"
)

// settingsSheet is the overview of the settings.
type settingsSheet struct {
	*setup.Overview // nil for the role view
	Shop            store.Letterhead
	Zone            string // "" for the machine's
	NoUnsigned      bool
	Restarts        bool // the server can start anew by itself
	Missing         map[string]bool
}

// vendor is a preset with the name by which a shop knows it.
type vendor struct{ Preset, Name string }

var vendorNames = map[string]string{"woocommerce": "WooCommerce", "mercadopago": "Mercado Pago", "paypal": "PayPal", "rest": "REST API", "n8n": "n8n"}

func vendorName(preset string) string {
	name := setup.VendorOf(preset)
	if known := vendorNames[name]; known != "" || name == "" {
		return known
	}
	return strings.ToUpper(name[:1]) + name[1:]
}

func vendors(kind string) (all []vendor) {
	presets := setup.Presets(kind)
	for _, preset := range presets {
		if preset == source.NewestOf(presets, preset) {
			all = append(all, vendor{preset, vendorName(preset)})
		}
	}
	return all
}

// settings is GET /settings.
func (c *Console) settings(v *visit) error {
	s := settingsSheet{Restarts: c.opt.Restart != nil, Missing: map[string]bool{}, NoUnsigned: c.opt.NoUnsigned}
	if isZone(c.opt.Zone.String()) {
		s.Zone = c.opt.Zone.String()
	}
	err := v.view(func(tx *store.Tx) error {
		missing, err := readMissing(tx, c.opt)
		for _, m := range missing {
			s.Missing[m.Name] = true
		}
		if err == nil {
			s.Shop, err = tx.Letterhead()
		}
		return err
	})
	if err != nil {
		return err
	}
	if c.opt.Setup != nil && access.VisitorOf(v.Context).MayOperate() {
		s.Overview = new(c.opt.Setup.Overview(v.Request().Context()))
	}
	return v.show(http.StatusOK, "settings", sheet{Body: &s})
}

// settingSheet is the form of a source, a target or the alerts.
type settingSheet struct {
	*setup.Form
	Refusal *setup.Refusal
	Paste   *setup.Paste
	Step    string // the owner's step that the form does, or ""
	Wanted  string // the key of a rare field that a link has asked for, or ""
}

// settingField is a field as its template needs it.
type settingField struct {
	setup.Field
	Label   string // the id of its word
	Hint    string
	About   string   // the events of a webhook that is optional
	Where   []string // the ids of the words that may say where the vendor shows its value, the best first
	Managed bool
	Wrong   bool
}

// presetValues are the words for the values that presets need. Any other is shown by its key.
var presetValues = map[string]string{"with.unpaid": "unpaid", "with.currency": "currency", "with.location": "location", "with.merchant": "merchant", "with.prefix": "prefix"}

// Group returns the usual fields, or the rare ones. A rare field that is filled in counts as usual.
func (s settingSheet) Group(rare bool) (all []settingField) {
	for _, f := range s.Fields {
		wrong := s.Refusal != nil && s.Refusal.Key == f.Key
		word := cmp.Or(presetValues[f.Key], f.Key)
		one := settingField{f, "setting.field." + word, "setting.hint." + word, "", whereWords(s.Kind, s.Vendor, f.Key), s.State == setup.Managed, wrong}
		switch {
		case s.Kind == setup.Alert && word == "url":
			one.Hint = "setting.alert_hint"
		case setup.VendorOf(s.Vendor) == "shopify" && word == "url":
			one.Hint = "setting.shopify_hint"
		case s.Kind == setup.Source && word == "url":
			one.Hint = "setting.source_hint"
		case s.Lists && word == "secret":
			one.Hint, one.About = "setting.webhook_hint", s.About
		}
		ownStep := s.Step != "" && f.Key == "limit"
		if f.Key == s.Wanted {
			f.Rare = false
		}
		if rare == ((f.Rare || ownStep) && f.Value == "" && !f.Stored && f.Override.By == "" && !wrong) {
			all = append(all, one)
		}
	}
	return all
}

// Rights are the ids of the words that may say what a borrowed key must be allowed to do.
func (s settingSheet) Rights() []string {
	if s.Kind == store.LedgerRefund {
		return []string{"setting.rights.refund"}
	}
	if s.Kind == setup.Effect {
		return nil
	}
	return stockRights(s.Vendor)
}

func settingRef(q url.Values) setup.Ref {
	return setup.Ref{Kind: q.Get("kind"), Name: q.Get("name"), Preset: q.Get("preset")}
}

// setting is GET /settings/edit?kind=refund&name=refund&preset=stripe@1.
func (c *Console) setting(v *visit) error {
	return c.showSetting(v, http.StatusOK, settingSheet{}, nil)
}

// showSetting shows the form that the address names, with the inputs of a form that was sent, if any.
func (c *Console) showSetting(v *visit, status int, s settingSheet, inputs url.Values) (err error) {
	if c.opt.Setup == nil {
		return store.ErrNotFound
	}
	if s.Form, err = c.opt.Setup.Form(settingRef(v.QueryParams())); err != nil {
		return v.warnOfSettings(err)
	}
	s.Wanted = v.QueryParam("show")
	s.Step = v.inStep()
	if inputs != nil {
		s.Refill(inputs)
	} else if s.Step == "alerts" { // the step suggests ntfy
		s.Refill(url.Values{"format": {"text"}})
	}
	title := v.lang.sayOr("settings.kind."+s.Kind, s.Kind)
	return v.show(status, "setting", sheet{Title: title, Path: v.Request().URL.RequestURI(), Body: s})
}

// warnOfSettings shows a *setup.Refusal above the overview or the step whose form was sent, and returns any other error.
func (v *visit) warnOfSettings(err error) error {
	path := "/settings"
	if v.Request().Method == http.MethodPost { // a step may lead straight back to a form that can't be shown
		path = v.afterSetting()
	}
	if why, refused := errors.AsType[*setup.Refusal](err); refused {
		return v.tell(path, &flash{Text: v.lang.say("setting.refused." + why.Code), Warn: true, Notes: v.lang.refusalLines(why.Says, why.Why)})
	}
	return err
}

// changeSetting is POST /settings/edit, with the query of its GET.
func (c *Console) changeSetting(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if c.opt.Setup == nil {
		return store.ErrNotFound
	}
	ref := settingRef(v.QueryParams())
	result, err := c.applySetting(v, ref, f)
	if f.Has("remove") {
		f = nil
	}
	why, refused := errors.AsType[*setup.Refusal](err)
	switch {
	case errors.Is(err, setup.ErrChanged): // the old inputs would undo the other change
		return c.showSetting(v, http.StatusConflict, settingSheet{Refusal: why}, nil)
	case refused:
		return c.showSetting(v, http.StatusUnprocessableEntity, settingSheet{Refusal: why}, f)
	case err != nil:
		return err
	case result.Paste != nil:
		return c.showSetting(v, http.StatusOK, settingSheet{Paste: result.Paste}, f)
	}
	return v.settingsSaved(v.afterSetting(), ref, result)
}

// applySetting saves a form. All but the alerts may move money, so saving them needs a password.
func (c *Console) applySetting(v *visit, ref setup.Ref, f url.Values) (setup.Result, error) {
	if form, err := c.opt.Setup.Form(ref); err == nil && form.State == setup.Managed && ref.Kind != setup.Alert {
		if err := v.confirmSetting(f); err != nil {
			return setup.Result{}, err
		}
	}
	change := setup.Change{Ref: ref, Version: f.Get("version"), Inputs: maps.Clone(f), Remove: f.Has("remove"),
		Untested: f.Has("untested"), Alert: v.lang.say("settings.alert_text")}
	change.Inputs.Del("yours")
	return c.opt.Setup.Apply(v.Request().Context(), change)
}

// confirmSetting is confirmPerson with a wrong password as a *setup.Refusal.
func (v *visit) confirmSetting(f url.Values) error {
	_, err := v.confirmPerson(f)
	switch {
	case errors.Is(err, accessFault("access.not_yours")):
		return &setup.Refusal{Code: "password"}
	case errors.As(err, new(accessFault)):
		return &setup.Refusal{Code: "wait"}
	}
	return err
}

// settingsSaved puts a saved change into effect, and leads to a page that says what now happens by itself. pairs fill that
// sentence's placeholders.
func (v *visit) settingsSaved(path string, ref setup.Ref, result setup.Result, pairs ...any) error {
	if !result.Saved {
		return v.done(path, v.lang.say("settings.unchanged"))
	}
	if result.Summary != "" {
		v.logOutside("settings changed", strings.TrimSpace("["+ref.Kind+"] "+ref.Name), result.Summary)
	}
	if v.console.opt.Restart == nil {
		return v.done(path, v.lang.say("settings.saved"))
	}
	said := &flash{Text: v.lang.say("settings.in_effect")}
	if result.Tested {
		said.Text = v.lang.say("settings.passed")
	}
	if outlook := v.lang.sayOr("outlook."+result.Outlook, "", pairs...); outlook != "" {
		said.Notes = []string{outlook}
	}
	return v.restart(path, said, Restart{Undo: result.Undo})
}

// endTrial is POST /settings/live with source=NAME.
func (c *Console) endTrial(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if c.opt.Setup == nil {
		return store.ErrNotFound
	}
	var result setup.Result
	ref := setup.Ref{Kind: setup.Source, Name: f.Get("source")}
	if err = v.confirmSetting(f); err == nil {
		result, err = c.opt.Setup.EndTrial(v.Request().Context(), ref.Name)
	}
	if err != nil {
		return v.warnOfSettings(err)
	}
	return v.settingsSaved(v.afterSetting(), ref, result)
}

// applySettings is POST /settings/apply. It starts anew with a file that a person has changed.
func (c *Console) applySettings(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if c.opt.Setup == nil || c.opt.Restart == nil {
		return store.ErrNotFound
	}
	if err := v.confirmSetting(f); err != nil {
		return v.warnOfSettings(err)
	}
	v.logOutside("settings applied", "", "")
	return v.restart("/settings", &flash{Text: v.lang.say("settings.applied")}, Restart{})
}

// logOutside logs an act outside the database. The act stands even if the operator log can't be written.
func (v *visit) logOutside(action, subject, detail string) {
	opt, who := v.console.opt, v.who()
	err := opt.DB.Update(context.WithoutCancel(v.Request().Context()), func(tx *store.Tx) error { return tx.Log(who, action, subject, detail) })
	if err != nil {
		opt.Log.Warn("an act is missing from the operator log", "who", who, "action", action, "subject", subject, "detail", detail, "error", err)
	}
}

// testSetting is POST /settings/test with target=NAME or alert=TIME.
func (c *Console) testSetting(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	if c.opt.Setup == nil {
		return store.ErrNotFound
	}
	ctx := translate.WithLanguage(v.Request().Context(), v.lang.code)
	if f.Has("alert") {
		return c.testAlert(ctx, v, f.Get("alert"))
	}
	says, err := c.opt.Setup.Try(ctx, f.Get("target"))
	if err != nil {
		return v.warnOfSettings(err)
	}
	v.logOutside("settings tested", f.Get("target"), "")
	return v.tell("/settings", &flash{Text: v.lang.say("settings.tested"), Notes: []string{says}})
}

// testAlert sends one alert for each showing of the button.
func (c *Console) testAlert(ctx context.Context, v *visit, shown string) error {
	c.testedAlert.Lock()
	defer c.testedAlert.Unlock()
	if shown == "" || shown != c.testedAlert.shown {
		if err := c.opt.Setup.Alert(ctx, v.lang.say("settings.alert_text")); err != nil {
			return v.warnOfSettings(err)
		}
		c.testedAlert.shown = shown
		v.logOutside("settings tested", setup.Alert, "")
	}
	return v.done("/settings", v.lang.say("settings.alerted"))
}

// testedAlert remembers the form of the last test alert, by the time at which its page was shown.
type testedAlert struct {
	sync.Mutex
	shown string
}
