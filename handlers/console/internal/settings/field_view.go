package settings

import (
	"cmp"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/source"
)

// fieldView is one field of a settingView. The first of its controls that is set is shown, and a text input if none is.
type fieldView struct {
	Key, Label string
	IsRequired bool
	IsWrong    bool

	Credit   *creditQuestion
	Override *overrideView
	Checkbox *checkboxView
	Options  []option
	IsSecret bool

	Value, Placeholder string // of the text input
	IsAddress          bool
	AsksForClientID    bool // a second input comes before it

	Hint         string
	AboutWebhook *page.Sentence // the events of a webhook that is optional
	IsStored     bool           // an empty input keeps its secret
	IsTyped      bool           // an empty input keeps the secret of the last try
}

// overrideView stands in place of a field that a flag or a variable decides.
type overrideView struct {
	By, Value string
	IsSecret  bool // so Value is not shown
}

type checkboxView struct {
	IsChecked bool
	IsNewFile bool // it asks whether the secret gets a new file, which a person has to make
}

// presetValues are the words for the values that presets need. Any other is shown by its key.
var presetValues = map[string]string{
	"with.unpaid":   "unpaid",
	"with.currency": "currency",
	"with.location": "location",
	"with.merchant": "merchant",
	"with.prefix":   "prefix",
}

func fieldWord(key string) string { return cmp.Or(presetValues[key], key) }

func fieldLabel(l *page.Language, key string) string {
	return l.SayOr("setting.field."+fieldWord(key), key)
}

func (s settingForm) isWrong(f setup.Field) bool { return s.refusal != nil && s.refusal.Key == f.Key }

// isRare reports whether a field is folded away. A rare field that is filled in or wrong counts as usual.
func (s settingForm) isRare(f setup.Field) bool {
	isFilled := f.Value != "" || f.Stored || s.secrets.Has(f.Key) || f.Override.By != ""
	if isFilled || s.isWrong(f) {
		return false
	}
	hasOwnStep := s.step != "" && f.Key == "limit"
	return hasOwnStep || (f.Rare && f.Key != s.wanted)
}

func (s settingForm) fieldView(l *page.Language, f setup.Field) fieldView {
	view := fieldView{
		Key:             f.Key,
		Label:           fieldLabel(l, f.Key),
		IsRequired:      f.Required && !s.secrets.Has(f.Key),
		IsWrong:         s.isWrong(f),
		AsksForClientID: f.Key == "client",
		IsStored:        f.Stored,
		IsTyped:         s.secrets.Has(f.Key),
	}
	switch {
	case f.Key == "unknown":
		view.Credit = s.creditQuestion(l, f)
	case f.Override.By != "":
		view.Override = &overrideView{By: f.Override.By, Value: f.Override.Value, IsSecret: f.Type == "secret"}
	case f.Type == "switch":
		view.Checkbox = &checkboxView{IsChecked: f.Value == "true"}
	case f.Type == "secret" && s.State != setup.Managed:
		view.Checkbox = &checkboxView{IsChecked: f.Required || f.Value == "true", IsNewFile: true}
	case f.Type == "secret":
		view.IsSecret = true
	case f.Type == "choice":
		view.Options = choiceOptions(l, f)
	default:
		view.Value = f.Value
		view.Placeholder = f.Default
		view.IsAddress = f.Type == "address"
	}
	hint := l.SayOr(s.hintID(f.Key), "")
	view.Hint = cmp.Or(WhereText(l, WhereWords(s.Kind, s.Vendor, f.Key)), hint)
	if s.isOptionalWebhook(f.Key) && s.About != "" {
		view.Hint = strings.TrimSpace(hint + " " + view.Hint)
		view.AboutWebhook = new(aboutSentence(l, s.About))
	}
	return view
}

// isOptionalWebhook reports whether a field is the secret of a webhook that the source can do without.
func (s settingForm) isOptionalWebhook(key string) bool { return s.Lists && key == "secret" }

func (s settingForm) hintID(key string) string {
	switch {
	case key == "url" && s.Kind == setup.Alert:
		return "setting.alert_hint"
	case key == "url" && source.PresetName(s.Vendor) == "shopify":
		return "setting.shopify_hint"
	case key == "url" && s.Kind == setup.Source:
		return "setting.source_hint"
	case s.isOptionalWebhook(key):
		return "setting.webhook_hint"
	}
	return "setting.hint." + fieldWord(key)
}

func choiceOptions(l *page.Language, f setup.Field) (all []option) {
	if f.Value == "" {
		all = append(all, option{Label: "…"})
	}
	for _, choice := range f.Choices {
		all = append(all, option{Value: choice, Label: l.Say("setting.choice." + choice), IsSelected: choice == f.Value})
	}
	return all
}

// creditQuestion is the field by which a source's form asks about orders that are not paid. The answers that also refund
// paid orders stand apart.
type creditQuestion struct {
	Unpaid, Lesson []creditAnswer
	IsRequired     bool
	RefundsPaid    bool // one of Lesson is chosen
	IsUnset        bool // the source has no line on credit, and so refunds paid orders
}

type creditAnswer struct {
	Value, Label         string
	IsChosen, IsRequired bool
}

// unpaidAnswers has the words of the choices that refund no paid order, by setup.Form.Unpaid.
var unpaidAnswers = map[string]map[string]string{
	"waits":    {"paid": "setting.choice.paid.waits", "trust": "setting.choice.trust.waits"},
	"declined": {"paid": "setting.choice.paid.declined", "trust": "setting.choice.trust.declined"},
	"never":    {"paid": "setting.choice.paid.never"},
}

// creditQuestion sorts the choices of the field unknown.
func (s settingForm) creditQuestion(l *page.Language, f setup.Field) *creditQuestion {
	q := &creditQuestion{IsRequired: f.Required, IsUnset: s.Exists && f.Value == ""}
	for _, choice := range f.Choices {
		answer := creditAnswer{Value: choice, IsChosen: choice == f.Value, IsRequired: f.Required}
		if setup.RefundsPaid(choice) {
			answer.Label = l.Say("setting.choice." + choice)
			q.Lesson = append(q.Lesson, answer)
			q.RefundsPaid = q.RefundsPaid || answer.IsChosen
			continue
		}
		answer.Label = l.Say(unpaidAnswers[s.Unpaid][choice])
		q.Unpaid = append(q.Unpaid, answer)
	}
	return q
}
