package server

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/triage"
	"comanda/schema/translate"
)

const (
	keyRequestID = "comanda.request_id"
	keyAnswer    = "comanda.answer"
	keyArrival   = "comanda.arrival"
)

// requestID returns the id that observe gave to the request.
func requestID(c echo.Context) string {
	id, _ := c.Get(keyRequestID).(string)
	return id
}

// chooseRequestID takes the sender's id if it is one that can stand in a log and a header, else makes
// one.
func chooseRequestID(sent string) string {
	const longest = 100
	if sent == "" || len(sent) > longest || strings.ContainsFunc(sent, notInRequestID) {
		return rand.Text()
	}
	return sent
}

func notInRequestID(r rune) bool {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		return false
	}
	return !strings.ContainsRune("-_.:/+=", r)
}

// observe names the request, writes its error if there is one, and logs one line.
func (s *Server) observe(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		begun := s.opt.Now()
		id := chooseRequestID(c.Request().Header.Get(echo.HeaderXRequestID))
		c.Set(keyRequestID, id)
		h := c.Response().Header()
		h.Set(echo.HeaderXRequestID, id)
		h.Set(echo.HeaderXContentTypeOptions, "nosniff")
		h.Set(echo.HeaderCacheControl, "no-store")
		h.Set(echo.HeaderReferrerPolicy, "no-referrer")
		var p *problem.Problem
		if err := next(c); err != nil {
			p = s.whereOrdersGo(c.Request(), problem.Of(err))
			c.Error(p) // through echo's hook to problem.Write
		}
		took := s.opt.Now().Sub(begun)
		s.opt.Observe(seen(c, took))
		s.logRequest(c, p, took)
		return nil
	}
}

// logRequest writes the one line of a request. Its fields are the same for every request of a kind.
func (s *Server) logRequest(c echo.Context, p *problem.Problem, took time.Duration) {
	r := c.Request()
	fields := []slog.Attr{
		slog.String("request_id", requestID(c)),
		slog.String("method", r.Method),
		slog.String("path", shorten(r.URL.EscapedPath())),
		slog.Int("status", c.Response().Status),
		slog.Int64("bytes", c.Response().Size),
		slog.Float64("ms", float64(took.Microseconds())/1000),
		slog.String("remote", r.RemoteAddr),
	}
	if who := access.VisitorOf(c).Who; who != "" {
		fields = append(fields, slog.String("who", who))
	}
	if from, found := c.Get(keyArrival).(triage.Arrival); found {
		fields = append(fields, arrivalFields(from)...)
	}
	if a, found := c.Get(keyAnswer).(triage.Answer); found {
		fields = append(fields, slog.String("result", a.Status), slog.String("event_id", a.EventID), slog.String("order_id", a.OrderID))
	}
	if p != nil {
		fields = append(fields, slog.String("problem", p.Name), slog.String("error", translate.Text(p)))
	}
	s.opt.Log.LogAttrs(context.WithoutCancel(r.Context()), level(r, c.Response().Status), "request", fields...)
}

// level is Error for defects alone. A client that went away is not one, and health checks are noise.
func level(r *http.Request, status int) slog.Level {
	switch {
	case status >= 500 && r.Context().Err() != nil:
		return slog.LevelInfo
	case status == http.StatusServiceUnavailable:
		return slog.LevelWarn
	case status >= 500:
		return slog.LevelError
	case isProbe(r):
		return slog.LevelDebug
	}
	return slog.LevelInfo
}

// isProbe reports whether a request is a health check, or the demo's page "Break it" asking for its counts.
func isProbe(r *http.Request) bool {
	if r.URL.Path == "/break" {
		return r.Method == http.MethodGet
	}
	return r.URL.Path == "/healthz" || r.URL.Path == "/readyz" || r.URL.Path == "/metrics" || r.URL.Path == "/login/current"
}

func shorten(s string) string {
	const longest = 300
	if len(s) <= longest {
		return s
	}
	return s[:longest] + "…"
}

// guard turns a panic into a problem. The panic's text goes only to the log.
func (s *Server) guard(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) (err error) {
		defer func() {
			if p := recover(); p != nil {
				if p == http.ErrAbortHandler { //nolint:errorlint // net/http's own sentinel is panicked as it is
					panic(p)
				}
				err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
			}
		}()
		return next(c)
	}
}

// limit refuses requests beyond maxInFlight. Health checks always get through.
func (s *Server) limit(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		defer s.inFlight.Add(-1)
		inFlight := s.inFlight.Add(1)
		isFull := inFlight > maxInFlight && inFlight-int64(s.api.Waiters.Len()) > maxInFlight // those have a limit of their own
		if isFull && !isProbe(c.Request()) {
			return problem.NotNow("busy", 1, "too many requests at once; nothing was kept", nil)
		}
		return next(c)
	}
}
