package settings

import (
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/recovery"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// loginTry is the login form, with what came of sending it.
type loginTry struct {
	Next    string // the page to show after the login
	Name    string // as it was typed
	Wrong   string // the id of the last try's error, or ""
	Minutes int64  // until the next try, of "login.wait"
}

// loginView is the login page.
type loginView struct {
	DiskTrouble         string     // "" unless the disk takes no write
	Repaired            string     // "" unless the visitor comes from a repair that has ended the one-time code
	Error               string     // of the last try, or ""
	Unusable            string     // why the users can't be read, or ""
	Form                *loginForm // nil while there is no user
	NeedsTLS            bool       // no password is taken from this visitor, so the page has no form
	IsOptionalAtMachine bool
}

type loginForm struct{ Next, Name string }

func newLoginView(v *page.Visit, s loginTry, hasUsers bool) loginView {
	view := loginView{IsOptionalAtMachine: !v.Site.Gate.LoginRequired()}
	view.NeedsTLS = !access.TakesPassword(v.Request())
	if hold := v.Site.Hold(); hold == string(recovery.DiskFull) || hold == string(recovery.ReadOnly) {
		view.DiskTrouble = v.Lang.Say("hold.is." + hold)
		if !v.Uses.NoShop() {
			view.DiskTrouble += ". " + v.Lang.Say("unusable.till")
		}
	}
	if s.Next == "/restore" && v.Site.Recovery.HasUntoldRepair() {
		view.Repaired = v.Lang.Say("repair.log_in")
	}
	if s.Minutes > 0 {
		view.Error = v.Lang.Say("login.wait", "N", s.Minutes)
	} else if s.Wrong != "" {
		view.Error = v.Lang.Say(s.Wrong)
	}
	if hasUsers {
		view.Form = &loginForm{Next: s.Next, Name: s.Name}
	}
	loss, looking := v.Site.Recovery.State()
	if !hasUsers && loss != nil && !looking { // the stand-in has none of the shop's users
		view.Unusable = v.Lang.Say("login.unusable", "Cause", v.Lang.Say("hold.is."+string(loss.Kind)))
	}
	return view
}

// AskToLogin sends a visitor to the login page. A posted form is not repeated after the login.
func AskToLogin(v *page.Visit) error {
	r := v.Request()
	to := "/login?next=" + url.QueryEscape(r.URL.RequestURI())
	switch {
	case r.Header.Get("HX-Request") != "":
		if here, err := url.Parse(r.Header.Get("HX-Current-URL")); err == nil {
			to = "/login?next=" + url.QueryEscape(page.OwnPath(here.RequestURI()))
		}
		v.Response().Header().Set("HX-Redirect", to)
		return showLogin(v, http.StatusUnauthorized, loginTry{Next: "/", Wrong: "login.needed"})
	case strings.HasPrefix(r.Header.Get("Accept"), page.StreamedType): // an EventSource can't use a login page
		return v.NoContent(http.StatusUnauthorized)
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		return v.Back(to)
	}
	return showLogin(v, http.StatusUnauthorized, loginTry{Next: "/", Wrong: "login.needed"})
}

// loginPage is GET /login?next=/rail.
func (c *Pages) loginPage(v *page.Visit) error {
	return showLogin(v, http.StatusOK, loginTry{Next: page.OwnPath(v.QueryParam("next"))})
}

func showLogin(v *page.Visit, status int, s loginTry) error {
	var hasUsers bool
	err := v.View(func(tx *outbox.Tx) error {
		all, err := login.In(tx).Accounts()
		hasUsers = len(all) > 0
		return err
	})
	if err != nil {
		return err
	}
	if status == http.StatusUnauthorized {
		v.Response().Header().Set("WWW-Authenticate", access.Challenge)
	}
	return v.Show(status, "login", page.Sheet{Path: "/login?next=" + url.QueryEscape(s.Next), Body: newLoginView(v, s, hasUsers)})
}

// login is POST /login.
func (c *Pages) login(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s := loginTry{Next: page.OwnPath(f.Get("next")), Name: f.Get("name")}
	key, err := c.Gate.Login(v.Request(), f.Get("name"), f.Get("password"))
	var wait *access.TooManyTries
	switch {
	case err == nil:
		v.SetCookie(access.Cookie(v.Request(), key))
		return v.Back(landingPage(v, s.Name, s.Next))
	case errors.As(err, &wait):
		s.Wrong, s.Minutes = "login.wait", retryAfter(v, wait)
		return showLogin(v, http.StatusTooManyRequests, s)
	case errors.Is(err, access.ErrBusy):
		v.Response().Header().Set("Retry-After", "5")
		s.Wrong = "login.busy"
		return showLogin(v, http.StatusServiceUnavailable, s)
	case errors.Is(err, access.ErrNeedsTLS):
		return showLogin(v, http.StatusForbidden, s)
	case errors.Is(err, access.ErrWrongLogin):
		s.Wrong = "login.wrong"
		return showLogin(v, http.StatusUnauthorized, s)
	}
	return err
}

// logout is POST /logout.
func (c *Pages) logout(v *page.Visit) error {
	you := access.VisitorOf(v.Context)
	err := c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
		_, err := login.In(tx).EndSession(you.Session, you.Account, v.Who(), "logout")
		return err
	})
	if err != nil {
		return err
	}
	v.SetCookie(access.NoCookie(v.Request()))
	return v.Back("/login")
}

// accessLists is what the page of sessions reads.
type accessLists struct {
	sessions []login.Session // the visitor's own; all for the role operate
	accounts []login.Account
	tokens   []login.Token

	localLogin login.LocalLogin
}

// sessions is GET /sessions.
func (c *Pages) sessions(v *page.Visit) error {
	you := access.VisitorOf(v.Context)
	var s accessLists
	err := v.View(func(tx *outbox.Tx) error {
		all, err := login.In(tx).Sessions()
		if err != nil {
			return err
		}
		s.sessions = nil
		for _, one := range all {
			if you.MayOperate() || one.Account == you.Account {
				s.sessions = append(s.sessions, one)
			}
		}
		if !you.MayOperate() {
			return nil
		}
		if s.accounts, err = login.In(tx).Accounts(); err != nil {
			return err
		}
		return tx.Together(db.Into(&s.tokens, login.In(tx).Tokens), db.Into(&s.localLogin, login.In(tx).LocalLogin))
	})
	if err != nil {
		return err
	}
	var password *PasswordPrompt
	if you.MayOperate() {
		password, err = AskForPassword(v)
		if err != nil {
			return err
		}
	}
	return v.Show(http.StatusOK, "sessions", page.Sheet{Body: newSessionsView(v, s, password)})
}

// endSession is POST /sessions: it ends a session by id or a token by name. The role view may only end its own sessions.
func (c *Pages) endSession(v *page.Visit) error {
	you := access.VisitorOf(v.Context)
	of := you.Account
	if you.MayOperate() {
		of = "" // any account
	} else if of == "" {
		return page.Refusal{Status: http.StatusForbidden, Word: "error.forbidden"}
	}
	f, err := v.Form()
	if err != nil {
		return err
	}
	token := f.Get("token")
	id, noID := strconv.ParseInt(f.Get("id"), 10, 64)
	if noID != nil && token == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	if token != "" && !you.MayOperate() {
		return page.Refusal{Status: http.StatusForbidden, Word: "error.forbidden"}
	}
	notes, err := changeAccess(v, func(tx *outbox.Tx) (err error) {
		if token != "" {
			_, err = login.In(tx).RevokeToken(token, v.Who())
		} else {
			_, err = login.In(tx).EndSession(id, of, v.Who(), "session ended")
		}
		return err
	})
	if err != nil {
		return err
	}
	isOwnSession := token == "" && id == you.Session
	return v.Tell("/sessions", &page.Flash{Text: v.Lang.Say("result.access"), Notes: notes, EndsLogin: isOwnSession})
}

// landingPage is the page to show a user after the login. The browser may have been on an owner's page when a cashier logs in.
func landingPage(v *page.Visit, name, next string) string {
	var user login.Account
	_ = v.View(func(tx *outbox.Tx) (err error) { // on an error the gate still decides about next
		user, _, err = login.In(tx).Account(strings.ToLower(strings.TrimSpace(name)))
		return err
	})
	if user.Role == login.RoleCashier && !strings.HasPrefix(next, page.TillPath) {
		return page.TillPath
	}
	return next
}
