package page

import (
	"fmt"
	"net/url"
	"slices"
)

// htmxConfig lets htmx load nothing foreign and evaluate nothing, as the Content-Security-Policy demands.
const htmxConfig = `{"includeIndicatorStyles":false,"allowEval":false,"selfRequestsOnly":true,"timeout":10000,` +
	`"historyCacheSize":0,"allowScriptTags":false}`

// layoutView is what surrounds every page.
type layoutView struct {
	Sheet

	HTMXConfig     string
	ClockLayout    string
	RefreshTrigger string // of a live page, for htmx
	ReloadEvery    int    // seconds, for a browser without scripts; 0 for never
	Login          string // see loginOf; "" on a page that is open to all
	ReloadAt       string // the address to load in place of a form's response; "" for any other page

	IsViewOnly      bool
	HasWholeConsole bool // the visitor is logged in and is neither a cashier nor limited, and the books can be shown
	HomeHref        string
	MainMenu        []menuItem
	MoreMenu        []menuItem
	Seller          string // on the till's pages: the user in whose name it books

	HoldText      string // why the server sends nothing, or ""
	OffersRestore bool
	HasDemoBar    bool

	HelpHref      string
	LanguageLinks []languageLink
	RegionName    string
	Regions       []selectOption
	LoggedInAs    string // "" without an account
}

type menuItem struct {
	Label     string
	Href      string
	IsCurrent bool
	IsHidden  bool
	HasBadge  bool
}

type languageLink struct {
	Code      string
	Name      string
	Href      string
	IsCurrent bool
}

func (l *Language) layoutOf(s Sheet) layoutView {
	hasRole := s.You.Role != ""
	isConfined := s.You.IsCashier() || s.You.IsLimited()
	view := layoutView{
		Sheet:           s,
		HTMXConfig:      htmxConfig,
		ClockLayout:     l.Region.seconds(),
		RefreshTrigger:  "refresh, sse:changed",
		Login:           s.login,
		IsViewOnly:      !s.You.MaySell() && !s.You.IsLimited(),
		HasWholeConsole: hasRole && !isConfined && !s.IsShut,
		HomeHref:        "/",
		OffersRestore:   s.You.MayOperate(),
		LanguageLinks:   languageLinks(s),
		RegionName:      l.Region.Name,
		Regions:         l.regionOptions(),
	}
	if s.Live && s.Every > 0 {
		view.RefreshTrigger += fmt.Sprintf(", every %ds", s.Every)
		view.ReloadEvery = s.Every
	}
	if s.answersForm {
		view.ReloadAt = s.Path
	}
	if s.You.IsCashier() {
		view.HomeHref = TillPath
		view.MainMenu = []menuItem{{Label: l.Say("nav.till"), Href: TillPath, IsCurrent: s.In("till")}}
	}
	if s.You.IsLimited() {
		view.MainMenu = []menuItem{{Label: l.Say("nav.runs"), Href: runsPath, IsCurrent: s.In("runs")}}
	}
	if view.HasWholeConsole {
		menu := s.Menu()
		view.MainMenu = l.menuItems(menu.Main)
		view.MoreMenu = l.menuItems(menu.More)
	}

	// These pages say the same as the bar themselves.
	explainsHold := slices.Contains([]string{"counter", "restore", "repairing", "disk", "unusable"}, s.Page)
	explainsDemo := s.Page == "demo" || s.Page == "break"
	if s.Hold != "" && hasRole && !explainsHold {
		view.HoldText = l.Say("hold.is." + s.Hold)
	}
	if s.Damage != "" && hasRole && !explainsHold {
		view.HoldText = l.Say("damage.is." + s.Damage)
	}
	view.HasDemoBar = s.Demo && !explainsDemo

	if hasRole && !s.You.IsLimited() {
		view.HelpHref = s.Help()
	}
	if s.You.MaySell() && isTillScreen(s.Page) {
		view.Seller = s.You.Account
	}
	if s.You.Account != "" {
		view.LoggedInAs = l.Say("you.are", "Name", s.You.Account, "Role", l.Say("role."+s.You.Role))
	}
	return view
}

// isTillScreen reports whether a template is one of those that run the till's scripts.
func isTillScreen(name string) bool {
	return slices.Contains([]string{"till", "till_return", "till_drawer", "till_receive"}, name)
}

func (l *Language) menuItems(links []menuLink) (items []menuItem) {
	for _, link := range links {
		items = append(items, menuItem{
			Label:     l.Say("nav." + link.Name),
			Href:      link.Path,
			IsCurrent: link.Here,
			IsHidden:  link.Hidden,
			HasBadge:  link.Name == "attention",
		})
	}
	return items
}

func languageLinks(s Sheet) (links []languageLink) {
	for _, other := range s.Languages {
		query := url.Values{"code": {other.Code}, "from": {s.Path}}
		links = append(links, languageLink{
			Code:      other.Code,
			Name:      other.Name,
			Href:      "/language?" + query.Encode(),
			IsCurrent: other.Code == s.Lang,
		})
	}
	return links
}

func (l *Language) regionOptions() (options []selectOption) {
	for _, r := range RegionsOf(l.Code) {
		options = append(options, selectOption{Value: r.Tag, Label: r.Name, IsSelected: r.Tag == l.Region.Tag})
	}
	return options
}
