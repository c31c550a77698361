package handlers

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/store"
)

// leastFree is how many bytes the disk must have free for the server to count as ready, as for doctor.
const leastFree = store.LeastFree

// A check of the file waits probeWait for a reader or the writer. Its caller is answered after checkWait even if the check
// hangs.
const (
	probeWait = 2 * time.Second
	checkWait = 3 * time.Second
)

// getHealth is GET /healthz: the process answers.
func (s *Server) getHealth(c echo.Context) error {
	return writeJSON(c, http.StatusOK, map[string]bool{"ok": true})
}

type readiness struct {
	Ready    bool     `json:"ready"`
	Reason   string   `json:"reason,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// getReady is GET /readyz: 503 with a reason when an order sent now would likely not be taken or not
// be carried out. A paused relay is ready.
func (s *Server) getReady(c echo.Context) error {
	reasons, warnings := s.notReady()
	if len(reasons) > 0 {
		c.Response().Header().Set(echo.HeaderRetryAfter, "5")
		return writeJSON(c, http.StatusServiceUnavailable, readiness{Reason: strings.Join(reasons, "; "), Warnings: warnings})
	}
	return writeJSON(c, http.StatusOK, readiness{Ready: true, Warnings: warnings})
}

// notReady returns the reasons why the server is not ready, and warnings. It answers even if the file hangs.
func (s *Server) notReady() (reasons, warnings []string) {
	reason := s.fileChecks.ask(s.checkFile, s.opt.DB.Writer) // first: a commit that it tries may put things right
	if s.opt.Watch != nil {
		reasons, warnings = s.opt.Watch()
	}
	if reason != "" && !slices.Contains(reasons, reason) {
		reasons = append(reasons, reason)
	}
	return reasons, warnings
}

// checkFile says why no order can be taken, or "". It may hang with the disk.
func (s *Server) checkFile() string {
	if err := s.opt.DB.Damage(); err != nil {
		return err.Error()
	}
	err := s.opt.DB.Probe(probeWait)
	switch {
	case errors.Is(err, store.ErrMoved):
		return "the file, its -wal or its -shm was removed, moved or replaced; stop the server and put it back"
	case errors.Is(err, store.ErrOtherSchema):
		return "another comanda has brought the file up to date; stop this server and start that one"
	case store.FromServer(err):
		return serverFault(err)
	case errors.As(err, new(store.NoAnswer)):
		return err.Error()
	case err != nil:
		if p := problemOf(err); p.Reason != "" {
			return "the last commit failed: " + p.Reason
		}
		return "the last commit failed; the log says why"
	case s.opt.DB.Room() != nil:
		return "the disk is full"
	}
	if dir := s.opt.DB.Folder(); dir != "" {
		if space, err := s.space(dir); err == nil && space.Free < leastFree {
			return "the disk is full"
		}
	}
	return ""
}

// fileChecks runs one check of the file at a time, however many callers ask.
type fileChecks struct {
	wait  time.Duration // checkWait
	mu    sync.Mutex
	under *fileCheck // nil: none
}

// fileCheck is one check, shared by all callers that ask while it runs.
type fileCheck struct {
	began  time.Time
	done   chan struct{}
	reason string // once it is done
}

// ask returns the result of a check. If that takes too long it returns the writer's state instead.
func (l *fileChecks) ask(find func() string, writer func() store.WriterState) string {
	l.mu.Lock()
	under := l.under
	if under == nil {
		under = &fileCheck{began: time.Now(), done: make(chan struct{})}
		l.under = under
		go func() {
			under.reason = find()
			l.mu.Lock()
			l.under = nil
			l.mu.Unlock()
			close(under.done)
		}()
	}
	l.mu.Unlock()
	select {
	case <-under.done:
		return under.reason
	case <-time.After(time.Until(under.began.Add(l.wait))):
	}
	return writer().Silence(time.Since(under.began))
}
