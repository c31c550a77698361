package page

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/shop/uses"
	"comanda/store"
	"comanda/store/outbox"
)

// Options are what any page may need. console.Options documents those of the same name.
type Options struct {
	Library     *Library
	DB          *store.DB
	Log         *slog.Logger
	Zone        *time.Location
	TargetNames []string
	LedgerTypes map[string]string
	Version     string
	Restart     func(Restart)
	Recovery    *recovery.Desk
	Memory      *Memory
	Uses        *uses.Set
	IsDemo      bool // the shop is the sample of `comanda demo`

	ShopSources, TicketSources []string
}

// Site is one running console, as its topics see it. Close it before its DB.
type Site struct {
	Options

	// The console sets these before the first request.
	Gate       *access.Gate
	AskToLogin func(*Visit) error               // responds to a visitor without a login
	CountNeeds func(*outbox.Tx) (string, error) // returns the menu's badge: how many items need a person, or ""

	Languages  func() map[string]*Language // by code and by region: "es", "es-AR"
	UploadTurn chan struct{}               // is full while an upload is being read
	Hub        *Hub

	startedAt   int64                    // Unix milliseconds
	uses        atomic.Pointer[uses.Set] // as a page last read them
	hasReadUses atomic.Bool
	uploads     atomic.Int32 // requests that hold an uploaded file
	closed      context.Context
	close       context.CancelFunc
	background  sync.WaitGroup
}

// NewSite needs all options but Restart, Recovery and Uses.
func NewSite(opt Options) *Site {
	c := &Site{Options: opt, startedAt: opt.DB.Now().UnixMilli()}
	c.closed, c.close = context.WithCancel(context.Background())
	c.uses.Store(cmp.Or(opt.Uses, new(uses.OfSettings(opt.LedgerTypes))))
	c.UploadTurn = make(chan struct{}, 1)
	c.Hub = NewHub(opt.DB, c.closed)
	c.Languages = sync.OnceValue(func() map[string]*Language { return opt.Library.LanguagesIn(opt.Zone) })
	return c
}

// Go runs work in the background. Close cancels its context and waits for it.
func (c *Site) Go(work func(context.Context)) {
	c.background.Go(func() { work(c.closed) })
}

// Wait returns when no background work is running.
func (c *Site) Wait() { c.background.Wait() }

// Close ends the event streams and the background work.
func (c *Site) Close() {
	c.close()
	c.Hub.Close()
	c.Wait()
}

// EndStreams ends the event streams alone.
func (c *Site) EndStreams() { c.Hub.End() }

// Setting is one setting of the process. For a secret, Value only says that it is set.
type Setting struct {
	Name   string // "--batch"
	Value  string
	Origin string // "default", "--batch" or "COMANDA_BATCH"
}

// Hold says why this server sends nothing, as the end of a message's id; "" if it may send.
func (c *Site) Hold() string {
	loss, looking := c.Recovery.State()
	ground := c.DB.Grounding().Ground
	switch {
	case looking:
		return "looks"
	case loss != nil:
		return string(loss.Kind)
	case ground == outbox.GroundHeld:
		return "held"
	case ground == outbox.GroundForeign:
		return "foreign"
	case ground == outbox.GroundUnconfirmedCopy:
		return "copy"
	}
	return ""
}

// Route makes a route of a page, for visitors of an access level.
func (c *Site) Route(method, path string, level access.Level, page func(*Visit) error) access.Route {
	return access.Route{Method: method, Path: path, Level: level, Handler: c.handler(page), Refused: c.turnAway}
}

// Get is the route of a page that the role view may see.
func (c *Site) Get(path string, page func(*Visit) error) access.Route {
	return c.Route(http.MethodGet, path, access.View, page)
}

// Form is the route of a page that asks before an act, and so needs the role operate.
func (c *Site) Form(path string, page func(*Visit) error) access.Route {
	return c.Route(http.MethodGet, path, access.Operate, page)
}

// Post is the route of an act, which needs the role operate.
func (c *Site) Post(path string, act func(*Visit) error) access.Route {
	return c.Route(http.MethodPost, path, access.Operate, act)
}

// Routes are the pages that belong to no topic.
func (c *Site) Routes() []access.Route {
	return []access.Route{
		c.Get("/technical", c.technical),
		c.Get("/manual", c.manualPages),
		c.Get("/manual/:id", c.manualPage),
		c.Route(http.MethodGet, "/manual/"+tillManual, access.TillView, func(v *Visit) error { return v.showManual(tillManual) }),
		c.Get("/events", c.events),
		access.ForLimited(c.Route(http.MethodGet, "/login/current", access.TillView, currentLogin)),
		BeforeCode(c.Route(http.MethodGet, "/static/:id", access.Open, c.file)),
		BeforeCode(c.Route(http.MethodGet, "/language", access.Open, c.chooseLanguage)),
	}
}
