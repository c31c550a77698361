package settings

import (
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
)

// settingView is the form of a source, a target or the alerts.
type settingView struct {
	Step    string // the owner's step whose heading replaces the next two, or ""
	Heading string
	Suffix  string // the table's name, unless that is its kind's
	Vendor  string

	Refusal      *refusalView
	Paste        *pasteView
	File         *fileNote // nil if it is managed
	IsByList     bool      // the vendor needs no webhook
	AboutTarget  *page.Sentence
	AboutWebhook *page.Sentence
	Lender       *lenderNote
	KeyHelp      *keyHelp

	Action, Version string
	Sealed          string // the secrets of the last try, or ""
	Fields          []fieldView
	RareFields      []fieldView
	OpensRareFields bool
	WarnsOfReal     bool
	OffersUntested  bool
	IsManaged       bool            // the buttons save; otherwise they show what to paste
	Password        *PasswordPrompt // of this form and the one that removes

	OtherVendor *VendorChoice // nil but for a target that exists
	Removal     string        // what happens without the table; "" for a new one
}

// pasteView tells a person how to change a file that the console may not.
type pasteView struct {
	Path     string
	Edits    []pasteEdit
	IsMasked bool // a line holds a placeholder for a secret
	Files    []pasteFile
}

type pasteEdit struct {
	Text  string
	Lines string // to paste, or ""
}

type pasteFile struct{ Text, Path string }

// lenderNote says that a new target shares the key of a source.
type lenderNote struct {
	Vendor string
	Rights string // what that key must be allowed to do, or ""
}

type keyHelp struct {
	Href               string
	OffersOtherGateway bool
}

func newSettingView(l *page.Language, s settingForm, action string) settingView {
	view := settingView{
		Step:            s.step,
		Heading:         kindLabel(l, s.Kind),
		Vendor:          VendorName(s.Vendor),
		Action:          action,
		Version:         s.Version,
		OpensRareFields: s.Lender != "" && s.refusal != nil,
		WarnsOfReal:     s.isTarget(),
		OffersUntested:  failedTest(s.refusal),
		IsManaged:       s.State == setup.Managed,
	}
	if s.Name != s.Kind {
		view.Suffix = s.Name
	}
	if s.refusal != nil {
		view.Refusal = s.refusalView(l)
	}
	if s.paste != nil {
		view.Paste = newPasteView(l, s.Path, s.paste)
	}
	if !view.IsManaged {
		view.File = newFileNote(l, s.File)
	}
	view.describeVendor(l, s)
	for _, f := range s.Fields {
		if s.isRare(f) {
			view.RareFields = append(view.RareFields, s.fieldView(l, f))
		} else {
			view.Fields = append(view.Fields, s.fieldView(l, f))
		}
	}
	if s.Exists && s.isTarget() {
		view.OtherVendor = NewVendorChoice(l, s.Kind, s.Name, l.Say("settings.connect"))
	}
	if s.Exists {
		view.Removal = l.SayOr("setting.without."+s.Kind, l.Say("setting.without.target"))
	}
	return view
}

// describeVendor adds what stands above the form about the vendor and its key.
func (view *settingView) describeVendor(l *page.Language, s settingForm) {
	switch {
	case s.step != "" && (s.Lists || s.isTarget()): // the step has its own introduction
	case s.Lists:
		view.IsByList = true
	case s.About != "" && s.isTarget():
		view.AboutTarget = new(aboutSentence(l, s.About).Whole())
	case s.About != "":
		view.AboutWebhook = new(aboutSentence(l, s.About))
	}
	if s.Lender != "" {
		view.Lender = &lenderNote{Vendor: view.Vendor, Rights: keyRights(l, s.Kind, s.Vendor)}
	}
	if s.step != "" && s.Vendor != "" {
		view.KeyHelp = &keyHelp{Href: keyHelpPath(l, s.Kind, s.Vendor), OffersOtherGateway: s.step == "gateway"}
	}
}

func (s settingForm) isTarget() bool { return s.Kind != setup.Source && s.Kind != setup.Alert }

func (s settingForm) refusalView(l *page.Language) *refusalView {
	view := newRefusalView(l, s.refusal)
	for _, f := range s.Fields {
		if s.isWrong(f) {
			view.Field = fieldLabel(l, f.Key)
		}
	}
	if failedTest(s.refusal) {
		view.Advice = l.SayOr("setting.mend."+s.Kind, l.Say("setting.mend.target"))
	}
	return view
}

func newPasteView(l *page.Language, path string, paste *setup.Paste) *pasteView {
	view := &pasteView{Path: path, IsMasked: paste.Masked}
	for _, step := range paste.Steps {
		lines := strconv.Itoa(step.From)
		if step.To != step.From {
			lines += "–" + strconv.Itoa(step.To)
		}
		view.Edits = append(view.Edits, pasteEdit{Text: l.Say("setting.step."+step.Do, "Lines", lines), Lines: step.Text})
	}
	for _, file := range paste.Files {
		view.Files = append(view.Files, pasteFile{Text: l.Say("setting.make." + file.Key), Path: file.Path})
	}
	return view
}

// keyRights says what a source's key must be allowed to do for a kind of target, or is "".
func keyRights(l *page.Language, kind, preset string) string {
	switch kind {
	case outbox.LedgerRefund:
		return l.SayOr("setting.rights.refund", "")
	case setup.Effect:
		return ""
	}
	return l.SayOr("setting.rights."+source.PresetName(preset), "")
}

// keyHelpPath is the manual's page on getting a vendor's key.
func keyHelpPath(l *page.Language, kind, preset string) string {
	if kind != setup.Source {
		return manual.Address("gateway#the-presets", l.Code)
	}
	anchor := strings.ReplaceAll(strings.ToLower(VendorName(preset)), " ", "-")
	return manual.Address("connect#"+anchor, l.Code)
}
