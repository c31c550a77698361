// Package httpserver has the limits of comanda's HTTP servers, also for those that answer before a database is open.
package httpserver

import (
	"log/slog"
	"net/http"
	"time"
)

// New returns a server with every limit set. ReadTimeout bounds the handlers too: when it runs out the request's context
// ends, so it is longer than a slow credit check and a busy file together.
func New(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       60 * time.Second,
		WriteTimeout:      90 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelWarn),
	}
}
