package settings

import (
	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/schema/translate"
)

// option is one choice of a <select>.
type option struct {
	Value, Label string
	IsSelected   bool
}

// PasswordPrompt is the part "passwordprompt". The handler of its form calls Visit.ConfirmPerson.
type PasswordPrompt struct {
	Users []string // to choose from; nil if only one user can confirm
	Whose string   // that one user, unless the visitor is logged in

	NeedsTLS bool // no password is taken from this visitor, so the part says that in place of its field
}

// AskForPassword returns nil if the shop has no user whose password could be asked for.
func AskForPassword(v *page.Visit) (*PasswordPrompt, error) {
	users, err := v.Confirmers()
	if err != nil {
		return nil, err
	}
	switch {
	case len(users) == 0:
		return nil, nil
	case !access.TakesPassword(v.Request()):
		return &PasswordPrompt{NeedsTLS: true}, nil
	case len(users) > 1:
		return &PasswordPrompt{Users: users}, nil
	case access.VisitorOf(v.Context).Account == "":
		return &PasswordPrompt{Whose: users[0]}, nil
	}
	return &PasswordPrompt{}, nil
}

// VendorChoice is the part "vendorchoice", which leads to the form of a source or target with a vendor's preset.
type VendorChoice struct {
	Kind, Name string // of the table; Name is "" for a new one
	KindLabel  string
	Vendors    []vendor
	Button     string
}

// NewVendorChoice offers the vendors of a kind of table.
func NewVendorChoice(l *page.Language, kind, name, button string) *VendorChoice {
	return &VendorChoice{Kind: kind, Name: name, KindLabel: kindLabel(l, kind), Vendors: vendors(kind), Button: button}
}

func kindLabel(l *page.Language, kind string) string { return l.SayOr("settings.kind."+kind, kind) }

// EditPath is the address of the form of a source, a target or the alerts.
func EditPath(kind, name string) string {
	return "/settings/edit?" + string(page.QueryWith("kind", kind, "name", name))
}

// fileNote says where the file of settings is, and whether the console may change it.
type fileNote struct {
	Text, Path string
	IsManaged  bool
}

func newFileNote(l *page.Language, file setup.File) *fileNote {
	return &fileNote{Text: l.Say("settings.file." + file.State), Path: file.Path, IsManaged: file.State == setup.Managed}
}

// refusalView says why a form was not saved.
type refusalView struct {
	Field   string // the label of the faulty field, or ""
	Text    string
	Advice  string // after a failed test, or ""
	Details []page.Sentence
}

func newRefusalView(l *page.Language, why *setup.Refusal) *refusalView {
	return &refusalView{Text: l.Say("setting.refused." + why.Code), Details: refusalSentences(l, why.Says, why.Why)}
}

// failedTest reports whether a form was refused because its connection did not pass the test. why may be nil.
func failedTest(why *setup.Refusal) bool { return why != nil && why.Code == setup.NotAnswered }

func paperOptions(l *page.Language, chosen string) (all []option) {
	for _, paper := range page.Papers {
		all = append(all, option{Value: paper, Label: l.Say("slip.paper." + paper), IsSelected: paper == chosen})
	}
	return all
}

// regionOption is a language as one region writes it.
type regionOption struct {
	option
	Lang string // of its label
}

func regionOptions(site *page.Site, chosen string) (all []regionOption) {
	for _, code := range translate.Languages {
		language := site.Languages()[code].Say("language")
		for _, region := range page.RegionsOf(code) {
			choice := option{Value: region.Tag, Label: language + " (" + region.Name + ")", IsSelected: region.Tag == chosen}
			all = append(all, regionOption{option: choice, Lang: code})
		}
	}
	return all
}
