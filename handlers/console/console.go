package console

import (
	"slices"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/articles"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/customers"
	"comanda/handlers/console/internal/home"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/reports"
	"comanda/handlers/console/internal/runs"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/console/internal/tickets"
	"comanda/handlers/console/internal/till"
	"comanda/handlers/console/internal/trends"
	"comanda/handlers/till/printing"
)

var library = page.NewLibrary(
	settings.Topic, articles.Topic, customers.Topic, reports.Topic, till.Topic,
	orders.Topic, backup.Topic, runs.Topic, trends.Topic, tickets.Topic, home.Topic,
)

// Console serves the operator's web pages. Close it before its DB.
type Console struct {
	site      *page.Site
	settings  *settings.Pages
	articles  *articles.Pages
	customers *customers.Pages
	reports   *reports.Pages
	till      *till.Pages
	orders    *orders.Pages
	backup    *backup.Pages
	runs      *runs.Pages
	trends    *trends.Pages
	tickets   *tickets.Pages
	home      *home.Pages
}

// New builds the console, and gives each topic the options that it needs.
func New(opt Options) *Console {
	opt = opt.withDefaults()
	site := page.NewSite(page.Options{
		Library:     library,
		DB:          opt.DB,
		Log:         opt.Log,
		Zone:        opt.Zone,
		TargetNames: opt.TargetNames,
		LedgerTypes: opt.LedgerTypes,
		Version:     opt.Version,
		Restart:     opt.Restart,
		Recovery:    opt.Recovery,
		Memory:      opt.Memory,
		Uses:        opt.Uses,
		IsDemo:      opt.Sample != nil,

		ShopSources:   opt.ShopSources,
		TicketSources: opt.TicketSources,
	})
	c := &Console{site: site}
	c.settings = &settings.Pages{
		Site:        site,
		Settings:    opt.Settings,
		Setup:       opt.Setup,
		Listens:     opt.Listens,
		NoUnsigned:  opt.NoUnsigned,
		NoOrders:    opt.NoOrders,
		PaidRefunds: opt.PaidRefunds,
		Missing:     opt.Missing,
	}
	c.articles = &articles.Pages{Site: site}
	c.customers = &customers.Pages{Site: site, Presets: opt.Presets}
	c.reports = &reports.Pages{Site: site}
	c.till = &till.Pages{Site: site}
	c.till.Printing = printing.New(printing.Options{DB: opt.DB, Papers: c.till.Document, Network: opt.PrinterNetwork, Log: opt.Log})
	c.orders = &orders.Pages{Site: site, Rules: opt.Rules, Setup: opt.Setup, ListFailure: opt.ListFailure}
	c.backup = &backup.Pages{Site: site, Backups: opt.Backups, Keeper: opt.Keeper, ReadAccountChange: c.settings.ReadAccountChange}
	c.backup.Offsite = opt.Offsite
	c.backup.Setup = opt.Setup
	c.runs = &runs.Pages{Site: site}
	c.trends = &trends.Pages{Site: site}
	c.tickets = &tickets.Pages{Site: site, Graph: opt.Graph, Settings: opt.Settings, Backups: opt.Backups, Sample: opt.Sample}
	c.home = &home.Pages{
		Site:          site,
		SettingsPages: c.settings,
		BackupPages:   c.backup,
		Troubles:      opt.Troubles,
		Graph:         opt.Graph,
		Setup:         opt.Setup,
		Keeper:        opt.Keeper,
		NoUnsigned:    opt.NoUnsigned,
		Break:         opt.Break,
	}

	// These are set here because an import would make a cycle: each is called by a package that its own package imports.
	site.AskToLogin = settings.AskToLogin
	site.CountNeeds = home.CountNeeds
	c.settings.LacksBackup = c.backup.LacksBackup
	return c
}

// Routes returns the console's pages, the login included.
func (c *Console) Routes(gate *access.Gate) []access.Route {
	c.site.Gate = gate
	return slices.Concat(
		c.site.Routes(), c.settings.Routes(), c.articles.Routes(), c.customers.Routes(), c.reports.Routes(), c.till.Routes(),
		c.orders.Routes(), c.backup.Routes(), c.runs.Routes(), c.trends.Routes(), c.tickets.Routes(), c.home.Routes(),
	)
}

// ShowError answers with the page for an unknown address, a change to a held file, a file that can't be used, or a defect.
func (c *Console) ShowError(e echo.Context, status int) error { return c.site.ShowError(e, status) }

// Printing returns the spooler of the tills' receipt printers, for server.Options. The console owns it, since it has the
// texts of the papers.
func (c *Console) Printing() *printing.Spooler { return c.till.Printing }

// Close ends the print jobs, a download from a bucket and the event streams, and waits for the background goroutines.
func (c *Console) Close() error {
	c.till.Printing.Close()
	c.backup.Close()
	c.site.Close()
	return nil
}

// EndStreams ends only the event streams, so that a server that is shutting down does not wait for them.
func (c *Console) EndStreams() { c.site.EndStreams() }
