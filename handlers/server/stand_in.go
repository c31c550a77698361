package server

import (
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/schema/health"
)

// A stand-in has neither the shop's books nor its tokens, so every read of it would be untrue: no customer would owe
// anything, a sale would be unknown, a token would be wrong. Every address therefore gets 503, except those named here.
// A new route needs no care.

// guardStandIn comes before the gate, which would look for the visitor in the stand-in.
func (s *Server) guardStandIn(next echo.HandlerFunc) echo.HandlerFunc {
	if !s.hasStandIn() {
		return next
	}
	return func(c echo.Context) error {
		r := c.Request()
		_, hasToken := r.Header["Authorization"]
		isHealth := r.URL.Path == "/healthz" || r.URL.Path == "/readyz"
		if isHealth || (!hasToken && s.standInShows(r.URL.Path)) {
			return next(c)
		}
		if r.Header.Get("HX-Request") != "" { // a page that was left open, and still shows the books
			c.Response().Header().Set("HX-Refresh", "true")
		}
		return standInProblem(s.opt.StandIn)
	}
}

func (s *Server) hasStandIn() bool { return s.opt.StandIn != health.Code{} }

// standInShows reports whether a person may ask the stand-in for a path.
func (s *Server) standInShows(path string) bool {
	section, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if s.opt.StandIn == health.BackupOpen { // each page says that it shows a backup, and no program would notice that
		return section != "api" && section != "metrics"
	}
	switch section {
	case "", "restore", "code", "login", "logout", "language", "manual", "static", "events":
		return true
	case "backups":
		return s.opt.BacksUpHeld
	}
	return false
}

func standInProblem(why health.Code) *problem.Problem {
	const nothing = ", so nothing can be read or kept now"
	switch why {
	case health.BackupOpen:
		return problem.NotNow(reasonRestore, 60, "comanda only shows a backup to a person"+nothing, nil)
	case health.FileOnFullDisk:
		return problem.NotNow(reasonDiskFull, 30, "the disk is full"+nothing, nil)
	case health.FileReadOnly:
		return problem.NotNow(reasonDisk, 30, "the disk is read-only"+nothing, nil)
	}
	return problem.NotNow(reasonRestore, 60, "the file is lost or damaged"+nothing+"; the console says what to do", nil)
}
