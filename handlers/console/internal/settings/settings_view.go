package settings

import (
	"cmp"
	"runtime"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/store/outbox"
)

// settingsView is the overview of the settings.
type settingsView struct {
	Problems       []page.Sentence // of the next start
	OffersRestart  bool            // the file has changed, and a button applies it
	RestartCommand string          // in place of that button, or ""
	Warnings       []page.Sentence

	Letterhead *letterheadCard // nil without a shop, where a card on effects takes its place
	File       *fileNote       // nil unless the visitor may operate
	Sources    *sourcesCard    // nil, like the next two, without a shop or a readable file
	Keeper     *keeperCard
	Targets    *targetsCard
	FoldsWeb   bool       // a counter uses none of those three, so they stand behind one line
	Alerts     *entryView // nil without a readable file
	Zone       *zoneForm  // nil unless the file is managed

	LinksToAccess bool
	Password      *PasswordPrompt // of the forms that restart and that end a trial
}

type letterheadCard struct {
	Name      string
	HasLogo   bool
	MayChange bool
}

// entryView is a source, a target or the alerts.
type entryView struct {
	Name       string
	Heading    string // its kind
	Suffix     string // its name, unless that is its kind's
	Vendor     string
	IsOnTrial  bool
	IsPending  bool     // it takes effect after a restart
	Host       string   // "" without an address
	Overrides  []string // the flags and variables that take precedence over the file
	ChangeHref string
}

type sourcesCard struct {
	Rows          []sourceRow
	TakesUnsigned bool     // without a source, orders come to /webhooks/orders
	Overrides     []string // the flags that give further sources
	Add           *VendorChoice
}

type sourceRow struct {
	entryView
	WebhookPath string // "" if its orders are fetched from a list
	MayEndTrial bool
}

type keeperCard struct{ Keeper string }

type targetsCard struct {
	Rows       []targetRow
	AddGateway *VendorChoice // nil until the file has a first one
}

type targetRow struct {
	entryView
	Connect   *VendorChoice // nil if it has an address
	IsMissing bool          // it was real before a restore, so its tickets wait
}

type zoneForm struct {
	Zone string // "" for the machine's
}

func (c *Pages) newSettingsView(v *page.Visit, s currentSettings) settingsView {
	l := v.Lang
	mayOperate := access.VisitorOf(v.Context).MayOperate()
	hasShop := !v.Uses.NoShop()
	view := settingsView{LinksToAccess: mayOperate}
	if hasShop {
		view.Letterhead = &letterheadCard{Name: s.shop.Name, HasLogo: len(s.shop.Logo) > 0, MayChange: mayOperate}
	}
	o := s.overview
	if o == nil {
		return view
	}
	switch {
	case len(o.Problems) > 0:
		view.Problems = refusalSentences(l, o.Problems, o.Why)
	case o.Pending && c.Restart != nil:
		view.OffersRestart = true
	case o.Pending:
		view.RestartCommand = restartCommand()
	}
	view.Warnings = refusalSentences(l, o.Warnings, nil)
	view.File = newFileNote(l, o.File)
	if o.State == setup.Unreadable {
		return view
	}
	if hasShop {
		view.Sources = newSourcesCard(l, o, !c.NoUnsigned)
		view.Keeper = newKeeperCard(o.Targets)
		view.Targets = newTargetsCard(l, o.Targets, s.missing)
		view.FoldsWeb = v.Uses.Counter && !v.Uses.WebShop && !hasConnection(o, s.missing)
	}
	view.Alerts = new(newEntryView(l, o.Alerts))
	if o.State == setup.Managed {
		view.Zone = &zoneForm{}
		if isZone(c.Zone.String()) {
			view.Zone.Zone = c.Zone.String()
		}
	}
	return view
}

// hasConnection reports whether the settings name a source of orders, a gateway or a warehouse, or did before a restore.
func hasConnection(o *setup.Overview, missing []MissingTarget) bool {
	hasTarget := slices.ContainsFunc(o.Targets, func(e setup.Entry) bool { return e.Host != "" || len(e.Overrides) > 0 })
	return hasTarget || len(o.Sources) > 0 || len(o.Senders) > 0 || len(missing) > 0
}

func (view settingsView) needsPassword() bool {
	if view.OffersRestart {
		return true
	}
	return view.Sources != nil && slices.ContainsFunc(view.Sources.Rows, func(r sourceRow) bool { return r.MayEndTrial })
}

func restartCommand() string {
	if runtime.GOOS == "windows" {
		return "Restart-Service comanda"
	}
	return "sudo systemctl restart comanda"
}

func newEntryView(l *page.Language, e setup.Entry) entryView {
	entry := entryView{
		Name:       e.Name,
		Heading:    kindLabel(l, e.Kind),
		Vendor:     VendorName(e.Preset),
		IsOnTrial:  e.Trial,
		IsPending:  e.Pending,
		Host:       e.Host,
		Overrides:  overrideNames(e.Overrides),
		ChangeHref: EditPath(e.Kind, e.Name),
	}
	if e.Name != e.Kind {
		entry.Suffix = e.Name
	}
	return entry
}

func overrideNames(overrides []setup.Override) (names []string) {
	for _, o := range overrides {
		names = append(names, o.By)
	}
	return names
}

func newSourcesCard(l *page.Language, o *setup.Overview, takesUnsigned bool) *sourcesCard {
	card := &sourcesCard{
		TakesUnsigned: takesUnsigned,
		Overrides:     overrideNames(o.Senders),
		Add:           NewVendorChoice(l, setup.Source, "", l.Say("settings.add_source")),
	}
	for _, e := range o.Sources {
		row := sourceRow{entryView: newEntryView(l, e), MayEndTrial: e.Trial && o.State == setup.Managed}
		if !e.ByList {
			row.WebhookPath = "/webhooks/" + e.Name + "/orders"
		}
		card.Rows = append(card.Rows, row)
	}
	return card
}

func newKeeperCard(targets []setup.Entry) *keeperCard {
	card := &keeperCard{Keeper: "comanda"}
	for _, e := range targets {
		if e.Kind == outbox.LedgerInventory && e.Host != "" {
			card.Keeper = cmp.Or(VendorName(e.Preset), e.Host)
		}
	}
	return card
}

func newTargetsCard(l *page.Language, targets []setup.Entry, missing []MissingTarget) *targetsCard {
	card := &targetsCard{}
	hasGateway := false
	for _, e := range targets {
		row := targetRow{entryView: newEntryView(l, e)}
		if e.Host == "" {
			row.Connect = NewVendorChoice(l, e.Kind, e.Name, l.Say("settings.connect"))
			row.IsMissing = slices.ContainsFunc(missing, func(m MissingTarget) bool { return m.Name == e.Name })
		} else if e.Kind == outbox.LedgerRefund && len(e.Overrides) == 0 {
			hasGateway = true
		}
		card.Rows = append(card.Rows, row)
	}
	if hasGateway {
		card.AddGateway = NewVendorChoice(l, outbox.LedgerRefund, "", l.Say("settings.add_gateway"))
	}
	return card
}
