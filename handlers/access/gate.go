package access

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"comanda/store"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Options configure a Gate. DB is needed.
type Options struct {
	DB  *store.DB
	Log *slog.Logger // nil discards
	// LocalLogin decides, together with the database, whether this machine needs a login too.
	LocalLogin login.LocalLoginSettings
	// AllowOrigins are the origins of other pages that may use routes of the level Webhook, and no others.
	AllowOrigins []string
	// Setup, if it has a file, closes a shop without an account to other machines until one gives its code.
	Setup Setup
}

// Gate checks visitors against the levels of routes. Close it before its DB.
type Gate struct {
	db           *store.DB
	log          *slog.Logger
	localLogin   login.LocalLoginSettings
	wasExempt    atomic.Bool // this machine needed no login when the database was last read
	allowOrigins []string
	crossOrigin  *http.CrossOriginProtection
	hashing      hashing
	verify       func(phc, password string) (bool, error)
	uses         uses
	setup        setupState
	firstUser    firstUserLink
}

// New builds a gate.
func New(opt Options) *Gate {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	g := &Gate{db: opt.DB, log: opt.Log, localLogin: opt.LocalLogin, allowOrigins: opt.AllowOrigins, crossOrigin: http.NewCrossOriginProtection(), hashing: newHashing(), verify: verifyPassword}
	g.setup.Setup = opt.Setup
	if opt.DB != nil {
		g.LoginRequired() // the first answer, in case the database can't be read at the first request
	}
	return g
}

// Close waits for the writes in the background.
func (g *Gate) Close() { g.uses.under.Wait() }

// Visitor is the person or program behind a request.
type Visitor struct {
	Who     string // for the operator log: "127.0.0.1" at this machine, else "as ana from 192.168.1.7" or "token p from 192.168.1.7"
	Role    string // such as login.RoleView; "" on a route that asks for no key
	Account string // whose session it is, or ""
	Session int64  // or 0
	ByCode  bool   // gave the one-time code, and may operate until the shop has an account

	HoldRefunds bool // its token was made so that the real refunds of its orders wait for a person

	Limits *login.Limits // nil unless the role is limited
}

// MayOperate reports whether the visitor may change something.
func (v Visitor) MayOperate() bool { return v.Role == login.RoleOperate }

// IsCashier reports whether the visitor may use the till and nothing else.
func (v Visitor) IsCashier() bool { return v.Role == login.RoleCashier }

// MaySell reports whether the visitor may act at the till.
func (v Visitor) MaySell() bool { return v.MayOperate() || v.IsCashier() }

// SeesCosts reports whether the visitor may learn what articles cost, and so the profit.
func (v Visitor) SeesCosts() bool { return v.Role == login.RoleOperate || v.Role == login.RoleView }

// Name is the name that the visitor's acts at the till bear: the user's, "token NAME", or "" at this machine without a login.
func (v Visitor) Name() string {
	if v.ByToken() {
		return v.Who[:strings.LastIndex(v.Who, " from ")]
	}
	return v.Account
}

// ByToken reports whether the visitor came in with a token.
func (v Visitor) ByToken() bool { return strings.HasPrefix(v.Who, "token ") }

// Refusal says why a visitor is not let in.
type Refusal struct {
	Status int    // 401 or 403; 503 for NotSetUp
	Name   string // of the problem
	Detail string
}

func (r *Refusal) Error() string { return r.Name + ": " + r.Detail }

// The names of the problems with which a visitor is refused.
const (
	LoginRequired = "login-required"
	Forbidden     = "forbidden"
	CrossOrigin   = "cross-origin"
)

// Challenge is the WWW-Authenticate value of a 401, as RFC 9110 requires.
const Challenge = `Bearer realm="comanda"`

// The gate's refusals. A handler that needs more than its route's level returns LowRole too.
var (
	noKey         = &Refusal{Status: http.StatusUnauthorized, Name: LoginRequired, Detail: "log in at /login as a user of `comanda passwd`, or send a token of `comanda token add` as Authorization: Bearer"}
	wrongKey      = &Refusal{Status: http.StatusUnauthorized, Name: LoginRequired, Detail: "the Authorization header holds no token that is known here: `comanda token add` makes one"}
	LowRole       = &Refusal{Status: http.StatusForbidden, Name: Forbidden, Detail: "this takes the role operate, and yours is view"}
	sendsOnly     = &Refusal{Status: http.StatusForbidden, Name: Forbidden, Detail: "this token may send orders and nothing else"}
	metricsOnly   = &Refusal{Status: http.StatusForbidden, Name: Forbidden, Detail: "this token may read /metrics and nothing else"}
	tillOnly      = &Refusal{Status: http.StatusForbidden, Name: Forbidden, Detail: "a cashier may use the till and nothing else"}
	foreignOrigin = &Refusal{Status: http.StatusForbidden, Name: CrossOrigin, Detail: "a page of another origin may not change anything here"}
)

// admit returns the visitor, a *Refusal, or the store's error. With LowRole it returns the visitor too.
func (g *Gate) admit(r *http.Request, route Route) (Visitor, error) {
	d := route.Level
	if g.crossOrigin.Check(r) != nil && !(d == Webhook && slices.Contains(g.allowOrigins, r.Header.Get("Origin"))) {
		return Visitor{}, foreignOrigin
	}
	if v, err := g.beforeAccount(r, route); err != nil || v.ByCode || d < View {
		return v, err
	}
	v, err := g.identify(r)
	if v.IsCashier() || v.IsLimited() {
		g.wasExempt.Store(false)
	}
	switch {
	case err != nil:
		return v, err
	case v.IsLimited() && route.forLimited:
		return v, nil
	case v.IsLimited():
		return v, v.OverLimits()
	case v.Role == login.RoleSend:
		return v, sendsOnly
	case v.Role == login.RoleMetrics && d != Metrics:
		return v, metricsOnly
	case v.IsCashier() && d != TillView && d != Till:
		return v, tillOnly
	case d == Operate && !v.MayOperate(), d == Till && !v.MaySell():
		return v, LowRole
	}
	return v, nil
}

// identify finds the visitor: by the token, which decides alone if there is one, then by the session, then by the peer's
// address. An Authorization of another scheme is a proxy's, so it spoils no session, and its request is not this machine's own.
func (g *Gate) identify(r *http.Request) (Visitor, error) {
	keys, hasAuthorization := r.Header["Authorization"]
	if slices.ContainsFunc(keys, isBearer) {
		return g.byToken(r, keys)
	}
	v, found, err := g.bySession(r)
	switch {
	case err != nil:
		return Visitor{}, err
	case found:
		return v, nil
	case hasAuthorization:
		return Visitor{}, wrongKey
	case g.NeedsNoLogin(r):
		return Visitor{Who: peerOf(r), Role: login.RoleOperate}, nil
	}
	return Visitor{}, noKey
}

// NeedsNoLogin reports whether a request is this machine's own while localhost is open. A request with an Authorization
// header never is.
func (g *Gate) NeedsNoLogin(r *http.Request) bool {
	_, hasAuthorization := r.Header["Authorization"]
	return !hasAuthorization && exempt(r) && !g.LoginRequired()
}

func isBearer(authorization string) bool {
	scheme, _, _ := strings.Cut(authorization, " ")
	return strings.EqualFold(scheme, "Bearer")
}

// tokenPrefix begins every token, so that a leaked one is recognised.
const tokenPrefix = "comanda_"

func (g *Gate) byToken(r *http.Request, keys []string) (Visitor, error) {
	_, key, _ := strings.Cut(keys[0], " ")
	if len(keys) != 1 || !isBearer(keys[0]) || !strings.HasPrefix(key, tokenPrefix) {
		return Visitor{}, wrongKey
	}
	var token login.Token
	var found bool
	err := g.db.View(r.Context(), func(tx *outbox.Tx) (err error) {
		token, found, err = login.In(tx).Token(secretOf(key))
		return err
	})
	if err != nil {
		return Visitor{}, err
	}
	hasLostLimits := isLimitedKey(key) && token.Limits == nil // as by a restore with an older program
	if !found || hasLostLimits {
		return Visitor{}, wrongKey
	}
	if token.Stale {
		g.uses.note(g.db, "token "+token.Name, func(tx *outbox.Tx) error { return login.In(tx).UseToken(token.Name) })
	}
	who := "token " + token.Name + " from " + addressOf(r)
	return Visitor{Who: who, Role: token.Role, HoldRefunds: token.HoldRefunds, Limits: token.Limits}, nil
}

func (g *Gate) bySession(r *http.Request) (Visitor, bool, error) {
	key := sessionKey(r)
	if key == "" {
		return Visitor{}, false, nil
	}
	var s login.Session
	var found bool
	err := g.db.View(r.Context(), func(tx *outbox.Tx) (err error) {
		s, found, err = login.In(tx).Session(secretOf(key))
		return err
	})
	if err != nil || !found {
		return Visitor{}, false, err
	}
	if s.Stale && !byItself(r) {
		g.uses.note(g.db, "session", func(tx *outbox.Tx) error { return login.In(tx).UseSession(s.ID) })
	}
	who := "as " + s.Account + " from " + addressOf(r)
	return Visitor{Who: who, Role: s.Role, Account: s.Account, Session: s.ID, Limits: s.Limits}, true, nil
}

// byItself reports whether a page refreshes itself. That is no use of the session, or an open page would keep it for ever.
func byItself(r *http.Request) bool {
	return r.Header.Get("HX-Request") != "" || strings.HasPrefix(r.Header.Get("Accept"), "text/event-stream")
}

// uses of sessions and tokens are noted in the background, so that no visitor waits for the write.
type uses struct {
	mu    sync.Mutex
	busy  map[string]bool
	under sync.WaitGroup
}

func (u *uses) note(db *store.DB, name string, use func(*outbox.Tx) error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.busy[name] {
		return
	}
	if u.busy == nil {
		u.busy = map[string]bool{}
	}
	u.busy[name] = true
	u.under.Go(func() {
		_ = db.Update(context.Background(), use) // the next use tries again
		u.mu.Lock()
		defer u.mu.Unlock()
		delete(u.busy, name)
	})
}
