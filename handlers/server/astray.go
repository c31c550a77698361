package server

import (
	"net/http"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
)

// getProblem is GET /problems/NAME, the type of an error answer: it leads to the manual's word on it.
func (s *Server) getProblem(c echo.Context) error {
	name := c.Param("id")
	if problem.Titles[name] == "" {
		return problem.NotFound("there is no such problem")
	}
	return c.Redirect(http.StatusSeeOther, "/manual/orders#error-answers")
}

// guesses are the wrong paths to which people send their first order.
var guesses = []string{"", "/order", "/orders", "/webhook", "/webhooks", "/api", "/api/orders", "/api/order"}

// whereOrdersGo adds the right path to the answer for an order that was sent to a wrong one.
func (s *Server) whereOrdersGo(r *http.Request, p *problem.Problem) *problem.Problem {
	if r.Method != http.MethodPost || (p.Name != "not-found" && p.Name != "method-not-allowed") {
		return p
	}
	path, address := strings.TrimRight(r.URL.Path, "/"), ""
	if slices.Contains(guesses, path) {
		address = "/webhooks/orders"
	}
	for _, g := range s.intakes {
		if g.source != nil && g.source.AddsTickets() {
			continue
		}
		if path == g.path() || (path+"/orders" == g.path() && path != "/webhooks") {
			address = g.path()
		}
	}
	isClosed := address == "/webhooks/orders" && s.opt.NoOrders
	if address == "" || isClosed {
		return p
	}
	told := *p
	told.Detail = "orders go to POST " + address
	return &told
}
