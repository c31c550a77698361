// Package settings has the login, the set-up of a new shop, the settings, and the users and tokens.
package settings

import (
	"embed"
	"html/template"
	"net/http"
	"sync"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/paidrefund"
	"comanda/store/outbox"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "settings", Files: files, Funcs: funcs}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	Settings    []page.Setting
	Setup       *setup.Editor
	Listens     string
	NoUnsigned  bool
	NoOrders    bool
	PaidRefunds []paidrefund.Rule
	Missing     func(*outbox.Tx) ([]string, error)
	LacksBackup func(*outbox.Tx) (bool, error)

	sealer      sealer
	testedAlert testedAlert
	beginning   sync.Mutex // is held while an owner sets the shop up
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Route(http.MethodGet, "/login", access.Open, c.loginPage),
		c.Route(http.MethodPost, "/login", access.Open, c.login),
		access.ForLimited(c.Route(http.MethodPost, "/logout", access.TillView, c.logout)),
		c.Get("/sessions", c.sessions),
		c.Route(http.MethodPost, "/sessions", access.View, c.endSession), // endSession requires the role operate for another account's session
		c.Form(cashiersPath, c.cashiers),
		c.Post(cashiersPath, c.changeCashier),
		c.Post(cashiersPath+"/pin", c.setPIN),
		c.Post(cashiersPath+"/rights", c.setRights),

		page.BeforeCode(c.Route(http.MethodGet, page.CodePath, access.Open, c.codePage)),
		page.BeforeCode(c.Route(http.MethodPost, page.CodePath, access.Open, c.giveCode)),
		page.BeforeCode(c.Route(http.MethodGet, access.FirstUserPath, access.Open, c.firstUserForm)),
		page.BeforeCode(c.Route(http.MethodPost, access.FirstUserPath, access.Open, c.addFirstUser)),
		c.Get(networkPath, c.network),
		c.Post(networkPath, c.openToNetwork),
		c.Get("/welcome", c.welcome),
		c.Form("/welcome/account", c.ownerForm),
		c.Post("/welcome/account", c.addOwner),
		c.Form("/welcome/:id", c.step),

		c.Get("/settings", c.settings),
		c.Route(http.MethodGet, "/settings/logo", access.TillView, c.logo),
		c.Form("/settings/shop", c.letterhead),
		c.Post("/settings/shop", c.setLetterhead),
		c.Form("/settings/edit", c.setting),
		c.Post("/settings/edit", c.changeSetting),
		c.Form("/settings/stock", c.keeper),
		c.Post("/settings/stock", c.setKeeper),
		c.Post("/settings/live", c.endTrial),
		c.Post("/settings/refunds", c.confirmRefunds),
		c.Post("/settings/apply", c.applySettings),
		c.Post("/settings/test", c.testSetting),
		c.Post("/settings/accounts", c.changeAccount),
		c.Post("/settings/tokens", c.addToken),
		c.Post("/settings/local-login", c.chooseLocalLogin),
		c.Post("/settings/limit", c.setLimit),
		c.Post("/settings/zone", c.setZone),
		c.Post("/settings/dismiss", c.dismissStep),
	}
}

// funcs build the views of the parts that the first page shows.
func funcs(l *page.Language) template.FuncMap {
	return template.FuncMap{
		"leftSteps": func(steps []string) []leftStep { return newLeftSteps(l, steps) },
		"paidRefundCards": func(open []PaidRefund, mayOperate bool) []paidRefundCard {
			return newPaidRefundCards(l, open, mayOperate)
		},
	}
}
