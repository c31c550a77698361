package console

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/classify"
	"comanda/handlers/graph"
	"comanda/handlers/setup"
	"comanda/store"
)

// Options configure the console. Only DB is required.
type Options struct {
	DB          *store.DB
	Graph       graph.Graph
	TargetNames []string          // in the order in which they are shown
	LedgerTypes map[string]string // the ledger's effect type for each ticket type
	Settings    []Setting         // as this process was started
	Rules       *classify.Rules   // classify an order that a person accepts; nil means the built-in rules
	Setup       *setup.Editor     // of comanda.toml; nil hides its sources, targets and alerts
	Version     string            // one line
	// Zone is the time zone of the pages; nil means the machine's.
	Zone *time.Location
	// Sample sends a sample order and returns its id; nil hides the button.
	Sample  func(context.Context) (orderID string, err error)
	Backups Backups      // nil hides the button
	Log     *slog.Logger // nil discards
}

// Setting is one setting of the process. For a secret, Value only says that it is set.
type Setting struct {
	Name   string // "--batch"
	Value  string
	Origin string // "default", "--batch" or "COMANDA_BATCH"
}

// Console is the operator's page. Close it before its DB.
type Console struct {
	opt      Options
	gate     *access.Gate
	ready    func() (reasons, warnings []string)
	shown    func() map[string]*language // by code and by region: "es", "es-AR"
	hub      *hub
	truth    truth
	static   map[string]asset
	closed   context.Context
	close    context.CancelFunc
	under    sync.WaitGroup // background goroutines
	mapped   atomic.Bool    // the file has a source; sources are never removed
	isCentre atomic.Bool    // it has a box; boxes are never removed

	flashes flashes

	testedAlert testedAlert
}

// New builds the console. It panics if its own templates or words can't be read.
func New(opt Options) *Console {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	if opt.Zone == nil {
		opt.Zone = time.Local
	}
	c := &Console{opt: opt, static: readStatic(), ready: func() (_, _ []string) { return nil, nil }}
	c.closed, c.close = context.WithCancel(context.Background())
	c.hub = newHub(opt.DB, c.closed)
	c.shown = sync.OnceValue(func() map[string]*language { return readLanguages(opt.Zone, c.static) })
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

// Routes returns the console's pages, the login included. ready returns the reasons and warnings of /readyz; it may be nil.
func (c *Console) Routes(gate *access.Gate, ready func() (reasons, warnings []string)) (all []access.Route) {
	c.gate = gate
	if ready != nil {
		c.ready = ready
	}
	put := func(method, path string, level access.Level, page func(*visit) error) {
		all = append(all, access.Route{Method: method, Path: path, Level: level, Handler: c.page(page), Refused: c.turnAway})
	}
	get := func(path string, page func(*visit) error) { put(http.MethodGet, path, access.View, page) }
	post := func(path string, act func(*visit) error) { put(http.MethodPost, path, access.Operate, act) }

	get("/", c.counter)
	get("/rail", c.rail)
	get("/tickets/:id", c.ticket)
	get("/orders", c.orders)
	get("/orders/:id", c.order)
	get("/orders/:id/receipt", c.receipt)
	get("/attention", c.attention)
	get("/graph", c.graph)
	get("/truth", c.truthPage)
	get("/relay", c.relay)
	get("/search", c.search)
	get("/day", c.day)
	get("/centre", c.centre)
	get("/centre/orders", c.boxOrders)
	get("/manual", c.manualPages)
	get("/manual/:id", c.manualPage)
	get("/sources", c.sources)
	get("/deliveries", c.deliveries)
	get("/deliveries/:id", c.delivery)
	get("/waiting", c.waiting)
	put(http.MethodGet, "/language", access.Open, c.chooseLanguage)

	put(http.MethodGet, "/rail/confirm", access.Operate, c.confirm)
	put(http.MethodGet, "/waiting/confirm", access.Operate, c.confirmChoice)
	put(http.MethodGet, "/attention/confirm", access.Operate, c.confirmSettle)
	post("/rail/confirm", c.toConfirmation)
	post("/rail/undo", c.undoAct)
	post("/rail/act", c.act)
	post("/deliveries/retry", c.retryDeliveries)
	post("/waiting/confirm", c.toConfirmation)
	post("/waiting/act", c.choose)
	post("/waiting/undo", c.undoChoice)
	post("/attention/settle", c.settleItems)
	post("/attention/undo", c.reopenItems)
	put(http.MethodGet, "/refund", access.Operate, c.refundForm)
	post("/refund", c.giveBack)
	post("/refund/paid", c.notePaid)
	post("/refund/undo", c.undoRefund)
	post("/truth", c.askTruth)
	post("/relay", c.setRelay)
	post("/backup", c.backUp)
	post("/targets/:id", c.setTarget)
	post("/sample", c.sendSample)

	get("/customers", c.customers)
	get("/credit/slip", c.paymentSlip)
	get("/customers/:id", c.customer)
	get("/credit/confirm", c.confirmPosting)
	post("/customers", c.saveCustomer)
	post("/credit/mode", c.setBookMode)
	post("/credit/note", c.notePosting)

	put(http.MethodGet, "/login", access.Open, c.loginPage)
	put(http.MethodPost, "/login", access.Open, c.login)
	put(http.MethodPost, "/logout", access.View, c.logout)
	get("/sessions", c.sessions)
	put(http.MethodPost, "/sessions", access.View, c.endSession) // endSession requires the role operate for another account's session

	get("/credit/import", c.importPage)
	post("/credit/import", c.importCredit)
	get("/reconcile", c.reconcilePage)
	post("/reconcile", c.reconcile)

	get("/orders/:id/slip", c.slip)
	get("/settings", c.settings)
	get("/settings/logo", c.logo)
	put(http.MethodGet, "/settings/shop", access.Operate, c.letterhead)
	put(http.MethodGet, "/settings/edit", access.Operate, c.setting)
	post("/settings/shop", c.setLetterhead)
	post("/settings/edit", c.changeSetting)
	post("/settings/test", c.testSetting)
	post("/settings/accounts", c.changeAccount)
	post("/settings/tokens", c.addToken)

	get("/events", c.events)
	put(http.MethodGet, "/static/:id", access.Open, c.file)
	return all
}
