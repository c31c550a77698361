package server

import (
	"net/http"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/shop/triage"
)

// Seen describes an answered request for the metrics. No field holds a sender's own text, so the number of label values is
// bounded.
type Seen struct {
	Method string // GET, HEAD, POST, PUT, or "other"
	Route  string // as it is written in the route table, or "none"
	Status int
	Took   time.Duration // from the request's headers to its last byte
	// Accept is the outcome of an event: accepted, duplicate, already_decided, refused (the sender's fault), not_now (send it
	// again) or failed (a defect); "" for any other request.
	Accept string
}

func seen(c echo.Context, took time.Duration) Seen {
	s := Seen{Method: c.Request().Method, Route: c.Path(), Status: c.Response().Status, Took: took}
	switch s.Method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut:
	default:
		s.Method = "other"
	}
	if s.Route == "" {
		s.Route = "none"
	}
	if s.Method == http.MethodPost && strings.HasPrefix(c.Request().URL.Path, "/webhooks/") {
		s.Accept = acceptOf(c, s.Status)
	}
	return s
}

func acceptOf(c echo.Context, status int) string {
	a, answered := c.Get(keyAnswer).(triage.Answer)
	switch {
	case answered:
		return a.Status
	case status == http.StatusServiceUnavailable:
		return "not_now"
	case status >= http.StatusInternalServerError:
		return "failed"
	}
	return "refused"
}
