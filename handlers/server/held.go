package server

import (
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
)

// The reasons of a 503 for which a browser gets a page.
const (
	reasonRestore  = "restore"
	reasonDisk     = "disk"
	reasonDiskFull = "disk-full"
)

// onlyRestore lets a held file be read, and refuses every change but those that end the hold. It comes before the routes,
// so that a source whose settings are not in force gets 503 too, and its sender tries again.
func (s *Server) onlyRestore(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		switch r := c.Request(); {
		case r.Method == http.MethodGet, r.Method == http.MethodHead, !s.opt.DB.Held():
		case r.URL.Path == "/login", r.URL.Path == "/logout", r.URL.Path == "/code", strings.HasPrefix(r.URL.Path+"/", "/restore/"):
		case s.opt.BacksUpHeld && strings.HasPrefix(r.URL.Path, "/backups/"):
		default:
			return problem.NotNow(reasonRestore, 60, "comanda waits for a person to finish a restore; nothing was kept", nil)
		}
		return next(c)
	}
}
