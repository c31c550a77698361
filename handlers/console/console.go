package console

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/classify"
	"comanda/handlers/graph"
	"comanda/handlers/internal/paidrefund"
	"comanda/handlers/internal/recovery"
	"comanda/handlers/internal/uses"
	"comanda/handlers/internal/whole"
	"comanda/handlers/setup"
	"comanda/schema/breakit"
	"comanda/schema/trouble"
	"comanda/store"
)

// Options configure the console. Only DB is required.
type Options struct {
	// Troubles returns the troubles of the server. If it is nil, the pages quote the English sentences that Routes is given.
	Troubles    func() trouble.List
	DB          *store.DB
	Graph       graph.Graph
	TargetNames []string          // in the order in which they are shown
	LedgerTypes map[string]string // the ledger's effect type for each ticket type
	Settings    []Setting         // as this process was started
	Rules       *classify.Rules   // classify an order that a person accepts; nil means the built-in rules
	Setup       *setup.Editor     // of comanda.toml; nil hides its sources, targets and alerts
	Presets     map[string]string // of the sources, as creditlist.Presets returns them
	Listens     string            // HOST:PORT
	CodeFile    string            // access.Setup.File, also where the server does not use one yet
	NoUnsigned  bool              // /webhooks/orders takes no unsigned order
	Version     string            // one line
	// RefundsUnsigned says that an order without a signature can cause a real refund.
	RefundsUnsigned bool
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
	// Missing names the real targets for which the settings have no address. It may be nil.
	Missing func(*store.Tx) ([]string, error)
	// ListFailure returns why the server's last read of a source's list failed, or nil. It may be nil.
	ListFailure func(source string) error
	// Restart has the server start anew once the running requests are answered. With nil, saved settings wait for a
	// restart by hand.
	Restart func(Restart)
	// Recovery restores backups, and needs Restart. With nil, /restore names the command.
	Recovery *recovery.Desk
	Memory   *Memory // of the start before; may be nil
	// Uses are given if DB stands in for a lost file, and so can't tell them. With nil they are read from DB.
	Uses *uses.Set
}

// Setting is one setting of the process. For a secret, Value only says that it is set.
type Setting struct {
	Name   string // "--batch"
	Value  string
	Origin string // "default", "--batch" or "COMANDA_BATCH"
}

// Console is the operator's page. Close it before its DB.
type Console struct {
	opt    Options
	gate   *access.Gate
	ready  func() (reasons, warnings []string)
	shown  func() map[string]*language // by code and by region: "es", "es-AR"
	hub    *hub
	truth  truth
	static map[string]asset
	closed context.Context
	close  context.CancelFunc
	under  sync.WaitGroup           // background goroutines
	uses   atomic.Pointer[uses.Set] // as a page last read them

	testedAlert testedAlert
	uploads     uploads
	beginning   sync.Mutex             // is held while an owner sets the shop up
	shownKey    atomic.Pointer[string] // the public half of a recovery key that is not in force yet
}

// New builds the console. It panics if its own templates or words can't be read.
func New(opt Options) *Console {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	if opt.Memory == nil {
		opt.Memory = new(Memory)
	}
	if opt.Zone == nil {
		opt.Zone = time.Local
	}
	c := &Console{opt: opt, static: staticAssets(), ready: func() (_, _ []string) { return nil, nil }}
	c.closed, c.close = context.WithCancel(context.Background())
	c.uses.Store(cmp.Or(opt.Uses, new(uses.OfSettings(opt.LedgerTypes))))
	c.uploads.reading = make(chan struct{}, 1)
	c.hub = newHub(opt.DB, c.closed)
	c.shown = sync.OnceValue(func() map[string]*language { return languagesIn(opt.Zone) })
	return c
}

// Close ends the streams and waits for the background goroutines.
func (c *Console) Close() error {
	c.close()
	c.hub.close()
	c.under.Wait()
	return nil
}

// EndStreams ends the streams alone, so that a server that is shutting down does not wait for them.
func (c *Console) EndStreams() { c.hub.end() }
