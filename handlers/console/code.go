package console

import (
	"errors"
	"math"
	"net/http"
	"strconv"

	"comanda/handlers/access"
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
	Minutes  int64 // until the next try
	NotEmpty bool  // no code works, and there is no user either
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
	return v.show(http.StatusOK, "code", sheet{Body: codeSheet{NotEmpty: err != nil}})
}

// giveCode is POST /code.
func (c *Console) giveCode(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	s, status := codeSheet{Typed: f.Get("code")}, http.StatusForbidden
	key, err := c.gate.GiveCode(v.Request(), s.Typed)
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
	return v.show(status, "code", sheet{Path: codePath, Body: s})
}

// retryAfter sets the header, and returns the wait in minutes.
func (v *visit) retryAfter(wait *access.TooManyTries) int64 {
	seconds := math.Ceil(wait.Wait.Seconds())
	v.Response().Header().Set("Retry-After", strconv.Itoa(int(seconds)))
	return int64(math.Ceil(seconds / 60))
}
