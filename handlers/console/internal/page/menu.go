package page

import (
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/shop/uses"
)

// menuLink is a link of the menu.
type menuLink struct {
	Name   string // its word is nav.NAME
	Path   string
	Here   bool // the page is this one, or lies under it
	Hidden bool // until live.js learns that something needs a person
}

// menu is the links of the header, and those under More.
type menu struct{ Main, More []menuLink }

// section is a part of the console that the menu may name.
type section struct {
	path  string
	pages []string // the beginnings of its templates' names
	above string   // the section that stands for it while it is not in the menu
}

var sections = map[string]section{
	"counter":   {path: "/", pages: []string{"counter", "welcome"}},
	"till":      {path: TillPath, pages: []string{"till"}},
	"articles":  {path: "/articles", pages: []string{"article"}},
	"customers": {path: "/customers", pages: []string{"customer"}},
	"orders":    {path: "/orders", pages: []string{"orders"}, above: "reports"},
	"rail":      {path: "/rail", pages: []string{"rail", "ticket", "found"}, above: "technical"},
	"runs":      {path: "/runs", pages: []string{"run"}},
	"trends":    {path: "/trends", pages: []string{"trend"}, above: "technical"},
	"attention": {path: "/attention", pages: []string{"attention"}},
	"day":       {path: "/day", pages: []string{"day"}, above: "reports"},
	"reports":   {path: "/reports", pages: []string{"reports"}},
	"centre":    {path: "/centre", pages: []string{"centre", "box_orders"}},
	"reconcile": {path: "/reconcile", pages: []string{"reconcile"}},
	"sources":   {path: "/sources", pages: []string{"sources", "deliver"}},
	"settings":  {path: "/settings", pages: []string{"setting", "letterhead", "printers", "keeper", "network"}},
	"backups":   {path: BackupsPath, pages: []string{"backups", "offsite"}},
	"manual":    {path: "/manual", pages: []string{"manual"}},
	"technical": {path: "/technical", pages: []string{"technical"}},
	"relay":     {path: "/relay", pages: []string{"relay"}, above: "technical"},
	"graph":     {path: "/graph", pages: []string{"graph"}, above: "technical"},
	"truth":     {path: "/truth", pages: []string{"truth"}, above: "technical"},
	"sessions":  {path: "/sessions", pages: []string{"sessions"}, above: "technical"},
}

// MenuOf names the sections of a box with these uses. A section that it leaves out keeps its address.
func MenuOf(u uses.Set) (main, more []string) {
	hasShop := !u.NoShop()
	hasWorkflows := len(u.Workflows) > 0
	takesOrders := u.WebShop || u.Lesson()
	for _, place := range []struct {
		name           string
		inMain, inMore bool // the second counts if the first is false
	}{
		{"counter", true, false},
		{"till", u.Counter, hasShop},
		{"articles", u.Counter, hasShop},
		{"customers", u.Counter, hasShop},
		{"orders", takesOrders, false},
		{"rail", u.Outbox, false},
		{"runs", hasWorkflows && u.Outbox, hasWorkflows},
		{"trends", u.NoShop(), u.Outbox || hasWorkflows},
		{"attention", true, false},
		{"day", u.Lesson(), false},
		{"reports", u.Counter || u.WebShop, hasShop},
		{"centre", false, u.HasBoxes},
		{"reconcile", false, takesOrders},
		{"sources", false, takesOrders && u.HasSources},
		{"settings", false, true},
		{"backups", false, true},
		{"manual", false, true},
		{"technical", false, true},
	} {
		if place.inMain {
			main = append(main, place.name)
		} else if place.inMore {
			more = append(more, place.name)
		}
	}
	return main, more
}

// sectionOf is the section of a template, or "".
func sectionOf(page string) string {
	for name, s := range sections {
		if slices.ContainsFunc(s.pages, func(beginning string) bool { return strings.HasPrefix(page, beginning) }) {
			return name
		}
	}
	return ""
}

func menuLinks(names []string, here string) (all []menuLink) {
	for _, name := range names {
		all = append(all, menuLink{Name: name, Path: sections[name].path, Here: name == here})
	}
	return all
}

// Menu is the menu of a visitor who may see all pages.
func (s Sheet) Menu() menu {
	here := sectionOf(s.Page)
	main, more := MenuOf(s.Uses)
	if s.hasTicketSources && !slices.Contains(more, "sources") {
		more = slices.Insert(more, slices.Index(more, "settings"), "sources")
	}
	if !slices.Contains(main, here) && !slices.Contains(more, here) {
		here = sections[here].above
	}
	m := menu{menuLinks(main, here), menuLinks(more, here)}
	onlyCounter := s.Uses.Counter && !s.Uses.WebShop && !s.Uses.Outbox
	m.Main[slices.Index(main, "attention")].Hidden = onlyCounter && s.Needs == "" && here != "attention"
	// The sums of sales count orders only in a shop with articles, so another's reports begin with the day.
	reports := slices.Index(main, "reports")
	if reports >= 0 && !s.Uses.Counter && !s.Uses.Sells {
		m.Main[reports].Path = sections["day"].path
	}
	return m
}

// technical is GET /technical: the pages for the person who looks after the box.
func (c *Site) technical(v *Visit) error {
	var rows []technicalRow
	for _, name := range []string{"rail", "trends", "relay", "graph", "truth", "sessions"} {
		rows = append(rows, technicalRow{Href: sections[name].path, Label: v.Lang.Say("nav." + name), About: v.Lang.Say("technical.of." + name)})
	}
	return v.Show(http.StatusOK, "technical", Sheet{Body: rows})
}

type technicalRow struct {
	Href  string
	Label string
	About string
}
