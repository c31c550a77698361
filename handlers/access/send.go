package access

import (
	"errors"
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/store/login"
)

// sendersKeys are a request's Authorization headers. A token that is the password of Basic counts as a bearer token, for a
// sender that can only be given an address.
func sendersKeys(r *http.Request) []string {
	if _, password, _ := r.BasicAuth(); strings.HasPrefix(password, tokenPrefix) {
		return []string{"Bearer " + password}
	}
	return r.Header[echo.HeaderAuthorization]
}

// SendToken is what the token of a request means for its order.
type SendToken struct {
	Sends        bool // it has the role send. No other role counts: a sender's token may be public, so it must open nothing else.
	HoldsRefunds bool // also if it is not known here: it may have held them before it was revoked, or lost with a database
}

// SendToken looks up the token that a request shows, and notes whose it is for VisitorOf. An Authorization without a token
// of comanda may be meant for a proxy on the way, and means nothing.
func (g *Gate) SendToken(c echo.Context) (SendToken, error) {
	keys := sendersKeys(c.Request())
	if len(keys) == 0 {
		return SendToken{}, nil
	}
	if _, key, _ := strings.Cut(keys[0], " "); !strings.HasPrefix(key, tokenPrefix) {
		return SendToken{}, nil
	}
	v, err := g.byToken(c.Request(), keys)
	if errors.As(err, new(*Refusal)) {
		return SendToken{HoldsRefunds: true}, nil
	}
	c.Set(visitorKey, v)
	return SendToken{Sends: v.Role == login.RoleSend, HoldsRefunds: v.HoldRefunds}, err
}
