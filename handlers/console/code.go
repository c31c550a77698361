package console

import (
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/internal/recovery"
)

const codePath = "/code"

func (c *Console) boxRoutes() []access.Route {
	return []access.Route{
		beforeCode(c.route(http.MethodGet, codePath, access.Open, c.codePage)),
		beforeCode(c.route(http.MethodPost, codePath, access.Open, c.giveCode)),
		c.get(networkPath, c.network),
		c.post(networkPath, c.openToNetwork),
	}
}

// beforeCode marks a route that the page of the one-time code needs.
func beforeCode(r access.Route) access.Route {
	r.BeforeCode = true
	return r
}

// codeSheet is the form for the one-time code.
type codeSheet struct {
	Typed    string
	Wrong    bool
	Minutes  int64          // until the next try
	NotEmpty bool           // no code works, and there is no user either
	Loss     *recovery.Loss // why a shop that was set up asks for a code, or nil
	TakesKey bool           // the recovery key does as well
	ByKey    bool           // the last try was one
	TypedKey string         // of that try, so that one wrong character can be mended
}

func (c *Console) newCodeSheet() codeSheet {
	loss, _ := c.opt.Recovery.State()
	return codeSheet{Loss: loss, TakesKey: c.opt.Recovery.TakesKey()}
}

func (v *visit) showCode(status int, s codeSheet) error {
	page := sheet{Title: v.lang.say("code.title"), Path: codePath, Body: s}
	if s.Loss != nil {
		page.Title = v.lang.say("hold.is." + string(s.Loss.Kind))
	}
	return v.show(status, "code", page)
}

// codePage is GET /code.
func (c *Console) codePage(v *visit) error {
	_, err := c.gate.Code(v.Request().Context())
	switch {
	case access.VisitorOf(v.Context).ByCode, errors.Is(err, access.ErrNoCode), errors.Is(err, access.ErrCodeUsed):
		return v.back("/")
	case err != nil && !errors.Is(err, access.ErrNotEmpty):
		return err
	}
	s := c.newCodeSheet()
	s.NotEmpty = err != nil
	return v.showCode(http.StatusOK, s)
}

// tryCode tries the code of a form, or its recovery key, and returns the key of the visitor's cookie.
func (v *visit) tryCode(s *codeSheet) (key string, err error) {
	c, r := v.console, v.Request()
	s.ByKey = s.TakesKey && strings.HasPrefix(r.Header.Get("Content-Type"), "multipart/")
	if s.ByKey {
		text := v.recoveryKey()
		s.TypedKey = r.PostForm.Get("key")
		return c.gate.GiveProof(r, func() bool { return c.opt.Recovery.IsOwnersKey(text) })
	}
	f, err := v.form()
	if err != nil {
		return "", err
	}
	s.Typed = f.Get("code")
	return c.gate.GiveCode(r, s.Typed)
}

// giveCode is POST /code.
func (c *Console) giveCode(v *visit) error {
	s, status := c.newCodeSheet(), http.StatusForbidden
	key, err := v.tryCode(&s)
	var wait *access.TooManyTries
	switch {
	case err == nil:
		v.SetCookie(access.Cookie(v.Request(), key))
		return v.back("/")
	case errors.Is(err, access.ErrNoCode):
		return v.back("/")
	case errors.Is(err, access.ErrCodeUsed):
		return v.showLogin(http.StatusUnauthorized, loginSheet{Next: "/", Wrong: "code.used"})
	case errors.Is(err, access.ErrNotEmpty):
		s.NotEmpty = true
	case errors.Is(err, access.ErrWrongCode):
		s.Wrong = true
	case errors.As(err, &wait):
		s.Minutes, status = v.retryAfter(wait), http.StatusTooManyRequests
	default:
		return err
	}
	return v.showCode(status, s)
}

// retryAfter sets the header, and returns the wait in minutes.
func (v *visit) retryAfter(wait *access.TooManyTries) int64 {
	seconds := math.Ceil(wait.Wait.Seconds())
	v.Response().Header().Set("Retry-After", strconv.Itoa(int(seconds)))
	return int64(math.Ceil(seconds / 60))
}
