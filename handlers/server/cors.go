package server

import (
	"net/http"
	"slices"

	"github.com/labstack/echo/v4"
)

// corsMaxAge is how many seconds a browser remembers a preflight's answer; Chromium keeps none longer.
const corsMaxAge = "7200"

// allowOrigins lets the pages of Options.AllowOrigins send orders and read the answer. It stands before all that may
// refuse an order, so that a page can read the refusal too.
//
// Access-Control-Allow-Credentials is never sent: no cookie opens a webhook address. Access-Control-Allow-Private-Network
// isn't either: no browser waits for it. Private Network Access was given up, and Local Network Access, which took its
// place, asks the person at the browser: https://developer.chrome.com/blog/local-network-access
func (s *Server) allowOrigins(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		r, h := c.Request(), c.Response().Header()
		if len(s.opt.AllowOrigins) == 0 || !s.takesTills(echo.GetPath(r)) {
			return next(c)
		}
		h.Add(echo.HeaderVary, echo.HeaderOrigin)
		if !s.fromTill(r) {
			return next(c)
		}
		h.Set(echo.HeaderAccessControlAllowOrigin, r.Header.Get(echo.HeaderOrigin))
		if r.Method != http.MethodOptions || r.Header.Get(echo.HeaderAccessControlRequestMethod) == "" {
			h.Set(echo.HeaderAccessControlExposeHeaders, "Retry-After, X-Request-Id")
			return next(c)
		}
		h.Set(echo.HeaderAccessControlAllowMethods, http.MethodPost)
		h.Set(echo.HeaderAccessControlAllowHeaders, "Authorization, Content-Type")
		h.Set(echo.HeaderAccessControlMaxAge, corsMaxAge)
		return c.NoContent(http.StatusNoContent)
	}
}

// forTills reports whether a page may send orders to an address: a source of comanda.toml has a key of its own.
func (g *intake) forTills() bool { return g.sender.Signed == nil }

func (s *Server) takesTills(path string) bool {
	return slices.ContainsFunc(s.intakes, func(g *intake) bool { return g.forTills() && g.path() == path })
}

// fromTill reports whether a request comes from a page of Options.AllowOrigins. No other page can say so of itself.
func (s *Server) fromTill(r *http.Request) bool {
	return slices.Contains(s.opt.AllowOrigins, r.Header.Get(echo.HeaderOrigin))
}
