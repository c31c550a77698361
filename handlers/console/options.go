package console

import (
	"context"
	"log/slog"
	"time"

	"comanda/handlers/acts/graph"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/paidrefund"
	"comanda/handlers/shop/uses"
	"comanda/handlers/till/printing"
	"comanda/schema/breakit"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/outbox"
)

// Options configure the console. Only DB is required.
type Options struct {
	// Troubles returns the troubles of the server. It may be nil.
	Troubles    func() health.List
	DB          *store.DB
	Graph       graph.Graph
	TargetNames []string          // in the order in which they are shown
	LedgerTypes map[string]string // the ledger's effect type for each ticket type
	Settings    []Setting         // as this process was started
	Rules       *classify.Rules   // classify an order that a person accepts; nil means the built-in rules
	Setup       *setup.Editor     // of comanda.toml; nil hides its sources, targets and alerts
	Presets     map[string]string // of the sources, as creditlist.Presets returns them
	Listens     string            // HOST:PORT
	NoUnsigned  bool              // /webhooks/orders takes no unsigned order
	NoOrders    bool              // /webhooks/orders takes no order at all
	Version     string            // one line
	// PaidRefunds are the ways in which the settings refund a paid order for a credit limit.
	PaidRefunds []paidrefund.Rule
	// Zone is the time zone of the pages; nil means the machine's.
	Zone *time.Location
	// Sample sends a sample order and returns its id. Only the demo has it: nil hides the button and the page /demo.
	Sample  func(context.Context) (orderID string, err error)
	Break   breakit.Game  // of the demo; with nil there is no page /break
	Backups Backups       // nil hides the button
	Keeper  *whole.Keeper // of whole backups; nil on PostgreSQL
	Log     *slog.Logger  // nil discards
	// Offsite uploads the whole backups to a bucket. With nil there are no pages of buckets. It needs Keeper.
	Offsite *offsite.Uploader
	// Missing names the real targets for which the settings have no address. It may be nil.
	Missing func(*outbox.Tx) ([]string, error)
	// ShopSources and TicketSources name the sources of the settings: those with orders, and those with tickets.
	ShopSources, TicketSources []string
	// ListFailure returns why the server's last read of a source's list failed, or nil. It may be nil.
	ListFailure func(source string) error
	// PrinterNetwork is the way to receipt printers on the network. The zero value reaches none.
	PrinterNetwork printing.Network
	// Restart has the server start anew once the running requests are answered. With nil, saved settings wait for a
	// restart by hand.
	Restart func(Restart)
	// Recovery restores backups, and needs Restart. With nil, /restore names the command.
	Recovery *recovery.Desk
	Memory   *Memory // of the start before; may be nil
	// Uses are given if DB stands in for a lost file, and so can't tell them. With nil they are read from DB.
	Uses *uses.Set
}

type (
	// Setting is one setting of the process. For a secret, Value only says that it is set.
	Setting = page.Setting
	// Restart is a change that takes effect by starting the server anew, within the same process.
	Restart = page.Restart
	// Memory is what a console hands on to that of the next start. The zero value is empty.
	Memory = page.Memory
	// Backups makes plain backups on request.
	Backups = backup.Backups
)

func (opt Options) withDefaults() Options {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	if opt.Memory == nil {
		opt.Memory = new(Memory)
	}
	if opt.Zone == nil {
		opt.Zone = time.Local
	}
	return opt
}
