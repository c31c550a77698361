package access

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/labstack/echo/v4"
)

// Level is the access that a route requires. The zero value is none, and no route may have it.
type Level int

// The levels.
const (
	Open     Level = iota + 1 // no key: health, the pages' own files, the login
	Webhook                   // senders of orders; the handler checks their signatures
	View                      // the role view or operate
	Operate                   // the role operate
	TillView                  // View, or the role cashier
	Till                      // Operate, or the role cashier
	Metrics                   // View, or the role metrics
)

// String is the level's name, as it is shown.
func (d Level) String() string {
	return map[Level]string{Open: "open", Webhook: "webhook", View: "view", Operate: "operate", TillView: "till view", Till: "till", Metrics: "metrics"}[d]
}

// Route is one address of the server with its level.
type Route struct {
	Method  string // "GET" answers HEAD too, as monitors expect; net/http leaves the body out
	Path    string // as echo has it
	Level   Level
	Handler echo.HandlerFunc
	// BeforeCode lets other machines reach an Open route while the shop waits for its one-time code.
	BeforeCode bool
	// Refused answers a refused visitor; nil returns the Refusal to the server.
	Refused func(echo.Context, *Refusal) error

	forLimited bool // see ForLimited
}

// Mount puts the routes up, each behind the check of its level. It panics when one names none.
func (g *Gate) Mount(e *echo.Echo, routes []Route) {
	for _, r := range routes {
		if r.Level.String() == "" {
			panic(fmt.Sprintf("%s %s names no door", r.Method, r.Path))
		}
		methods := []string{r.Method}
		if r.Method == http.MethodGet {
			methods = append(methods, http.MethodHead)
		}
		e.Match(methods, r.Path, g.behind(r))
	}
}

// behind wraps a route's handler in the check of its level.
func (g *Gate) behind(r Route) echo.HandlerFunc {
	return func(c echo.Context) error {
		v, err := g.admit(c.Request(), r)
		c.Set(visitorKey, v)
		var refusal *Refusal
		if errors.As(err, &refusal) && r.Refused != nil {
			return r.Refused(c, refusal)
		}
		if err != nil {
			return err
		}
		request := c.Request()
		c.Set(recheckKey, recheck(func() (Visitor, error) { return g.admit(request, r) }))
		return r.Handler(c)
	}
}

const visitorKey = "comanda.visitor"

// VisitorOf is the visitor of this request, also one whose role was not enough.
func VisitorOf(c echo.Context) Visitor {
	v, _ := c.Get(visitorKey).(Visitor)
	return v
}
