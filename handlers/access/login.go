package access

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/labstack/echo/v4"

	"comanda/store/login"
	"comanda/store/outbox"
)

// The cost of tries to log in. An address has fewer tries than an account and regains them more slowly, so one address
// can't lock an account out. An attacker with many addresses still has only the account's tries, some 4,300 a day.
const (
	accountTries = 30
	accountEvery = 20 * time.Second
	addressTries = 5
	addressEvery = time.Minute
)

// How many passwords are hashed at the same time, each in 19 MiB; how many tries wait for that, and how long.
const (
	mostHashes  = 2
	mostWaiting = 16
	hashWait    = 5 * time.Second
)

// Why a login fails.
var (
	// ErrWrongLogin: there is no such account, or it has another password.
	ErrWrongLogin = errors.New("the name or the password is wrong")
	// ErrBusy: too many log in at the same time.
	ErrBusy = errors.New("too many log in at the same time")
)

// TooManyTries is returned without checking the password, right or wrong.
type TooManyTries struct{ Wait time.Duration }

func (e *TooManyTries) Error() string { return fmt.Sprintf("too many tries: wait %s", e.Wait) }

// accountName matches the allowed names of accounts and tokens.
var accountName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,39}$`)

// CheckName says what is wrong with the name of an account or a token, "" for nothing.
func CheckName(name string) (fault string) {
	if !accountName.MatchString(name) {
		return "must be 1 to 40 of a-z, 0-9, '.', '_' and '-', and begin with a letter or a digit"
	}
	return ""
}

// Login opens a session if the account's password is right, and returns its key. It returns ErrWrongLogin, *TooManyTries,
// ErrBusy, ErrNeedsTLS, or the store's error.
func (g *Gate) Login(r *http.Request, name, password string) (key string, err error) {
	if !TakesPassword(r) {
		return "", ErrNeedsTLS
	}
	l := g.newLogin(r, name)
	account, err := l.check(password)
	if err != nil {
		return "", err
	}
	before, _, err := g.bySession(r)
	if err != nil {
		return "", err
	}
	return l.begin(account, before)
}

// Confirm checks the password of a visitor who is logged in. It has Login's errors, and shares its limit of tries.
func (g *Gate) Confirm(r *http.Request, name, password string) error {
	if !TakesPassword(r) {
		return ErrNeedsTLS
	}
	l := g.newLogin(r, name)
	if _, err := l.check(password); err != nil {
		return err
	}
	return g.db.Update(l.ctx, func(tx *outbox.Tx) error { return login.In(tx).ForgiveLogin(l.debts) })
}

// check counts the try, and returns the account if the password is its own.
func (l *loginTry) check(password string) (account login.Account, err error) {
	if err := l.mayTry(); err != nil {
		return account, err
	}
	leave, err := l.hashing.enter(l.ctx)
	if err != nil {
		return account, err
	}
	defer leave()
	account, err = l.charge()
	if err != nil {
		return account, err
	}
	right, err := l.verify(account.PasswordHash(), password)
	if err != nil || !right || len(password) > 4*mostPassword {
		return account, errors.Join(err, ErrWrongLogin)
	}
	return account, nil
}

// loginTry is one try.
type loginTry struct {
	*Gate
	ctx            context.Context
	name           string // "" for one that no account can have
	address, agent string
	debts          []login.LoginDebt
}

func (g *Gate) newLogin(r *http.Request, name string) *loginTry {
	l := &loginTry{Gate: g, ctx: r.Context(), name: strings.ToLower(strings.TrimSpace(name)), address: addressOf(r), agent: shortAgent(r.UserAgent())}
	subject := l.name
	if !accountName.MatchString(l.name) {
		l.name, subject = "", "-"
	}
	l.debts = []login.LoginDebt{
		{Kind: "account", Subject: subject, Cost: accountEvery, Limit: accountTries * accountEvery},
		{Kind: "address", Subject: networkOf(l.address), Cost: addressEvery, Limit: addressTries * addressEvery},
	}
	return l
}

// who names a refused visitor in the operator log.
func (l *loginTry) who() string { return "console " + l.address }

// mayTry refuses a try that is over its limit before it waits for the hashing.
func (l *loginTry) mayTry() error {
	var wait time.Duration
	var told bool
	err := l.db.View(l.ctx, func(tx *outbox.Tx) (err error) {
		wait, told, err = login.In(tx).LoginWait(l.debts)
		return err
	})
	if err == nil && wait > 0 && told {
		return &TooManyTries{wait}
	}
	return err
}

// charge charges the try before anything is hashed, so that no later failure gives it back.
func (l *loginTry) charge() (account login.Account, err error) {
	var wait time.Duration
	err = l.db.Update(l.ctx, func(tx *outbox.Tx) (err error) {
		if wait, err = login.In(tx).ChargeLogin(l.debts, l.who()); err != nil || wait > 0 {
			return err
		}
		account, _, err = login.In(tx).Account(l.name)
		return err
	})
	if err == nil && wait > 0 {
		err = &TooManyTries{wait}
	}
	if account.Name == "" {
		account.Password = nobodysHash
	}
	return account, err
}

// begin opens the session, and ends the one that the browser had before.
func (l *loginTry) begin(account login.Account, before Visitor) (key string, err error) {
	key = rand.Text() + rand.Text()
	if account.Limits != nil {
		key = limitedMark + key
	}
	begun := false
	err = l.db.Update(l.ctx, func(tx *outbox.Tx) (err error) {
		begun, err = login.In(tx).BeginSession(login.NewSession{Secret: secretOf(key), Account: account.Name, Password: account.Password,
			Address: l.address, Agent: l.agent, Who: "console as " + account.Name + " from " + l.address})
		if err != nil || !begun {
			return err
		}
		if _, err := login.In(tx).EndSession(before.Session, before.Account, "console "+before.Who, "logout"); err != nil {
			return err
		}
		return login.In(tx).ForgiveLogin(l.debts)
	})
	if err == nil && !begun {
		err = ErrWrongLogin // it was changed meanwhile
	}
	if err != nil {
		return "", err
	}
	return key, nil
}

// CarryOver returns a request's login as a user, for a database that will take the place of the gate's. A visitor who has a
// session as that user keeps its key, and so stays logged in to both; any other is sent a new one.
func CarryOver(c echo.Context, user login.Account) login.NewSession {
	r, v := c.Request(), VisitorOf(c)
	key := sessionKey(r)
	if v.Account != user.Name {
		key = rand.Text() + rand.Text()
		c.SetCookie(Cookie(r, key))
	}
	return login.NewSession{Secret: sha256.Sum256([]byte(key)), Account: user.Name, Password: user.Password,
		Address: addressOf(r), Agent: shortAgent(r.UserAgent()), Who: "console " + v.Who}
}

// shortAgent is the User-Agent, cut for display.
func shortAgent(agent string) string {
	var kept []rune
	for _, r := range agent {
		if len(kept) == 200 {
			break
		}
		if unicode.IsPrint(r) && r != unicode.ReplacementChar {
			kept = append(kept, r)
		}
	}
	return string(kept)
}

// hashing lets in so many at the same time, and so many wait.
type hashing struct {
	slots   chan struct{}
	waiting *atomic.Int64
}

func newHashing() hashing {
	return hashing{slots: make(chan struct{}, mostHashes), waiting: &atomic.Int64{}}
}

func (h hashing) enter(ctx context.Context) (leave func(), err error) {
	defer h.waiting.Add(-1)
	if h.waiting.Add(1) > mostWaiting {
		return nil, ErrBusy
	}
	wait := time.NewTimer(hashWait)
	defer wait.Stop()
	select {
	case h.slots <- struct{}{}:
		return func() { <-h.slots }, nil
	case <-wait.C:
		return nil, ErrBusy
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Hash is HashPassword within the gate's bound on memory. It returns ErrBusy and ErrNeedsTLS as Login does.
func (g *Gate) Hash(r *http.Request, password string) (string, error) {
	if !TakesPassword(r) {
		return "", ErrNeedsTLS
	}
	leave, err := g.hashing.enter(r.Context())
	if err != nil {
		return "", err
	}
	defer leave()
	return HashPassword(password), nil
}

// NewToken makes a token and the hash that the file keeps.
func NewToken() (token string, secret [32]byte) {
	token = tokenPrefix + rand.Text() + rand.Text()
	return token, sha256.Sum256([]byte(token))
}
