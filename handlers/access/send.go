package access

import (
	"errors"
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/store"
)

// ShowsToken reports whether a request shows a token of comanda, known here or not. Any other Authorization may be meant
// for a proxy on the way.
func ShowsToken(r *http.Request) bool {
	_, key, _ := strings.Cut(r.Header.Get(echo.HeaderAuthorization), " ")
	return strings.HasPrefix(key, tokenPrefix)
}

// Sends reports whether a request shows a token of the role send, and notes whose it is for VisitorOf. A token of another
// role doesn't count: any visitor can read a page's token, so it must open nothing else.
func (g *Gate) Sends(c echo.Context) (bool, error) {
	r := c.Request()
	keys, given := r.Header[echo.HeaderAuthorization]
	if !given {
		return false, nil
	}
	v, err := g.byToken(r, keys)
	if errors.As(err, new(*Refusal)) {
		return false, nil
	}
	c.Set(visitorKey, v)
	return v.Role == store.RoleSend, err
}

// HoldsRefunds reports whether the real refunds of a request's order must wait because of a token that it shows, also where
// that token opens nothing. One that is not known here may have held them before it was revoked, or lost with a database.
func (g *Gate) HoldsRefunds(r *http.Request) (bool, error) {
	if !ShowsToken(r) {
		return false, nil
	}
	v, err := g.byToken(r, r.Header[echo.HeaderAuthorization])
	if errors.As(err, new(*Refusal)) {
		return true, nil
	}
	return v.HoldRefunds, err
}
