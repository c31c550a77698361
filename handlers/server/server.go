package server

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/api"
	"comanda/handlers/server/httpserver"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/triage"
	"comanda/handlers/till/printing"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/login"
)

// Options configure a Server. DB is needed, the rest may be zero.
type Options struct {
	DB *store.DB
	// Credit answers check-credit; nil asks the local book.
	Credit triage.CreditSource
	// Rules name an order's category and priority; nil are those that are built in.
	Rules *classify.Rules
	// RunRelay makes one claim, carries it out and settles it; nil answers 404.
	RunRelay func(context.Context) (api.RelayRun, error)
	// Troubles returns the troubles of the process, without asking the file. It may be nil.
	Troubles func() health.List
	// TargetNames are the targets there are, by which /api/targets lists, pauses and resumes them.
	TargetNames []string
	// LedgerTypes maps each ticket type to its effect type in the ledger.
	LedgerTypes map[string]string
	// CheckPayload refuses the payload of a new ticket that its effect could not read; nil takes any object.
	CheckPayload func(effectType, payload string) error
	// Verbatim reports whether an effect takes any JSON value as its payload, to be kept byte for byte; nil means that none does.
	Verbatim func(effectType string) bool
	// Graph is answered by /api/graph as JSON; nil answers 404.
	Graph any
	// Console answers / and the pages below it; nil answers 404 there.
	Console Pages
	// Printing drives the tills' receipt printers; with nil no till has one. The console has it.
	Printing *printing.Spooler
	// Metrics answers /metrics; nil answers 404.
	Metrics http.Handler
	// Observe is called after each answer and must be quick. It may be nil.
	Observe func(Seen)
	// LocalLogin is access.Options.LocalLogin.
	LocalLogin login.LocalLoginSettings
	// Setup is access.Options.Setup. With it the server also answers to any IP address, as behind a forwarded port.
	Setup access.Setup
	// Hosts are the names and addresses under which the server is asked for, beside those of this machine and the
	// address that a connection comes in by. Certified says of others whether its certificate is for them; nil says no.
	Hosts     []string
	Certified func(name string) bool
	// Senders may send orders. Unless one has an empty name, /webhooks/orders asks for no signature.
	Senders []Sender
	// NoUnsigned makes /webhooks/orders refuse the orders that it would take without a signature or a token.
	NoUnsigned bool
	// Insecure makes /webhooks/orders, if it has no secret, take the orders that would need a token. Their real refunds wait.
	Insecure bool
	// NoOrders makes /webhooks/orders refuse every request.
	NoOrders bool
	// StandIn says why DB is served in the place of the shop's own database. It is zero if DB is the shop's. Otherwise all but
	// the health and the console's pages of a recovery get 503.
	StandIn health.Code
	// BacksUpHeld lets the console make backups although DB is held: it stands in for a whole file.
	BacksUpHeld bool
	// AllowOrigins are the pages on other origins that may send orders from a browser, as browsers write an origin:
	// https://till.example.
	AllowOrigins []string
	// Sources are shops' own systems, whose deliveries are kept first and decided by Inbox, and the sources with tickets.
	Sources []*inbox.Source
	// Marks let Inbox find a delivery that ends the process. They may be nil.
	Marks inbox.Marks
	// RefundsBy is triage.Doors.RefundsBy.
	RefundsBy func(ref, gateway string) bool
	// SignatureWindow is how old a signature may be, and how far ahead; 0 leaves its time out.
	SignatureWindow time.Duration
	// SenderRate is how many requests a second each sender may make; 0 is without limit. SenderConcurrency is how
	// many at the same time; 0 means DefaultSenderConcurrency.
	SenderRate        float64
	SenderConcurrency int
	// ClockDoubt says why the wall clock is not to be trusted, as shop.ClockDoubt does; nil trusts it.
	ClockDoubt func(context.Context) string
	// Crash is called at the crash points "triage.before_commit" and "triage.after_commit".
	Crash func(point string)
	Log   *slog.Logger                       // nil discards
	Space func(dir string) (db.Space, error) // how full a directory's disk is; nil asks the disk
	Now   func() time.Time                   // nil means time.Now; dates signatures, measures requests and paces the kept bodies
	// Zone is the time zone of a centre's days; nil means the machine's.
	Zone *time.Location
}

// Pages are the console's routes.
type Pages interface {
	Routes(gate *access.Gate) []access.Route
	// ShowError answers a browser with the page for 404, 500, or the 503 of a file that is held or can't be used.
	ShowError(c echo.Context, status int) error
}

func (o Options) withDefaults() Options {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Observe == nil {
		o.Observe = func(Seen) {}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Space == nil {
		o.Space = db.SpaceUnder
	}
	if o.SenderConcurrency == 0 {
		o.SenderConcurrency = DefaultSenderConcurrency
	}
	if o.ClockDoubt == nil {
		o.ClockDoubt = func(context.Context) string { return "" }
	}
	if !slices.ContainsFunc(o.Senders, func(s Sender) bool { return s.Name == "" }) {
		o.Senders = append([]Sender{{}}, o.Senders...)
	}
	return o
}

// maxInFlight bounds the requests that are answered at once. Package httpserver has the other limits.
const maxInFlight = 1024

// Server answers comanda's HTTP requests. It is an http.Handler.
type Server struct {
	opt        Options
	director   triage.Director
	refused    *keeper
	copies     *copies
	gate       *access.Gate
	hosts      hosts
	echo       *echo.Echo
	webhooks   *echo.Echo // the senders' addresses alone
	intakes    []*intake
	inbox      *inbox.Inbox
	api        *api.Service
	turns      turns
	inFlight   atomic.Int64
	fileChecks fileChecks
	bodyBytes  atomic.Int64 // of requests under way, see bounded
	space      func(dir string) (db.Space, error)
}

// New builds a server. Close it after its last request and before opt.DB.
func New(opt Options) *Server {
	opt = opt.withDefaults()
	s := &Server{
		opt:        opt,
		director:   triage.Director{DB: opt.DB, Credit: opt.Credit, Rules: opt.Rules, Crash: opt.Crash, Doors: doorsOf(opt)},
		refused:    newKeeper(opt.DB, opt.Log, opt.Now),
		copies:     &copies{db: opt.DB, log: opt.Log},
		gate:       access.New(access.Options{DB: opt.DB, Log: opt.Log, LocalLogin: opt.LocalLogin, AllowOrigins: opt.AllowOrigins, Setup: opt.Setup}),
		hosts:      newHosts(opt),
		intakes:    newIntakes(opt),
		turns:      newTurns(),
		fileChecks: fileChecks{wait: checkWait},
		space:      opt.Space,
	}
	s.inbox = inbox.New(inbox.Options{Director: &s.director, Sources: opt.Sources, Marks: opt.Marks, Log: opt.Log, Now: opt.Now,
		Verbatim: opt.Verbatim})
	s.api = &api.Service{
		DB:           opt.DB,
		Director:     &s.director,
		Gate:         s.gate,
		Inbox:        s.inbox,
		Printing:     opt.Printing,
		Rules:        opt.Rules,
		RunRelay:     opt.RunRelay,
		TargetNames:  opt.TargetNames,
		LedgerTypes:  opt.LedgerTypes,
		Waiters:      store.RunWaiters{Max: api.MaxWaiters},
		CheckPayload: opt.CheckPayload,
		Verbatim:     opt.Verbatim,
		Graph:        opt.Graph,
		ClockDoubt:   opt.ClockDoubt,
		Now:          opt.Now,
		Zone:         opt.Zone,
	}
	s.echo, s.webhooks = s.newEcho(s.knownHost), s.newEcho(s.noBrowser)
	s.mount()
	return s
}

func (s *Server) newEcho(meant echo.MiddlewareFunc) *echo.Echo {
	e := echo.New()
	e.HTTPErrorHandler = s.echoError
	e.Pre(linger, s.observe, s.guard, s.allowOrigins, s.limit, meant, s.guardStandIn, s.onlyRestore, s.boundBodies)
	return e
}

// Inbox decides the deliveries of Options.Sources. The caller starts and runs it.
func (s *Server) Inbox() *inbox.Inbox { return s.inbox }

// Gate checks the server's visitors.
func (s *Server) Gate() *access.Gate { return s.gate }

// ServeHTTP answers one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.echo.ServeHTTP(w, r) }

// HTTPServer returns an http.Server around s with every limit set. The caller listens, serves and
// shuts it down.
func (s *Server) HTTPServer() *http.Server { return httpserver.New(s, s.opt.Log) }

// WebhookServer is HTTPServer for the senders' addresses alone: everything else is 404, the health of the
// appliance and the console too. A tunnel or a proxy that ends at it brings nothing else along.
func (s *Server) WebhookServer() *http.Server { return httpserver.New(s.webhooks, s.opt.Log) }

// EndWaits has the requests that wait for a run respond at once, so that they don't hold up a shutdown.
func (s *Server) EndWaits() { s.api.Waiters.Close() }

// Close waits until the refused bodies that were taken are kept. It does not close the DB.
func (s *Server) Close() error {
	s.refused.close()
	s.copies.close()
	s.gate.Close()
	return nil
}

// echoError takes the place of echo's own handler, which tells wrapped errors and Go's names.
func (s *Server) echoError(err error, c echo.Context) {
	p, r := problem.Of(err), c.Request()
	browser := c.Echo() == s.echo && strings.HasPrefix(r.Header.Get("Accept"), "text/html") && !strings.HasPrefix(r.URL.Path, "/api/") && !strings.HasPrefix(r.URL.Path, "/webhook")
	blamesFile := !p.MaybeKept && (p.Reason == reasonRestore || p.Reason == reasonDisk || p.Reason == reasonDiskFull)
	hasPage := (p.Status == http.StatusNotFound && r.Method == http.MethodGet) || p.Status == http.StatusInternalServerError || blamesFile
	if browser && hasPage && s.opt.Console != nil && !c.Response().Committed && s.opt.Console.ShowError(c, p.Status) == nil {
		return
	}
	_ = problem.Write(c, p, requestID(c)) // fails only when the client is gone
}
