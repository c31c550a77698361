package server

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/outbox"
)

// leastFree is how many bytes the disk must have free for the server to count as ready, as for doctor.
const leastFree = doctor.LeastFree

// A check of the file waits probeWait for a reader or the writer. Its caller is answered after checkWait even if the check
// hangs.
const (
	probeWait = 2 * time.Second
	checkWait = 3 * time.Second
)

// getHealth is GET /healthz: the process answers.
func (s *Server) getHealth(c echo.Context) error {
	return httpjson.Write(c, http.StatusOK, map[string]bool{"ok": true})
}

type readiness struct {
	Ready    bool     `json:"ready"`
	Reason   string   `json:"reason,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// getReady is GET /readyz: 503 with a reason when an order sent now would likely not be taken or not
// be carried out. A paused relay is ready.
func (s *Server) getReady(c echo.Context) error {
	all := s.Problems()
	reasons, warnings := all.AtLeast(health.Fault).Sentences(), all.Below(health.Fault).Sentences()
	if len(reasons) > 0 {
		c.Response().Header().Set(echo.HeaderRetryAfter, "5")
		return httpjson.Write(c, http.StatusServiceUnavailable, readiness{Reason: strings.Join(reasons, "; "), Warnings: warnings})
	}
	return httpjson.Write(c, http.StatusOK, readiness{Ready: true, Warnings: warnings})
}

// Problems is the troubles of the process, with what a check of the file finds now. It answers even if the file hangs.
func (s *Server) Problems() health.List {
	ofFile := s.fileChecks.ask(s.checkFile, s.opt.DB.Writer) // first: a commit that it tries may put things right
	var known health.List
	if s.opt.Troubles != nil {
		known = s.opt.Troubles()
	}
	return health.Gather(known, ofFile)
}

// checkFile has the reason why no order can be taken, if there is one. It may hang with the disk.
func (s *Server) checkFile() health.List {
	if err := s.opt.DB.Damage(); err != nil {
		return health.List{health.New(health.FileDamaged, "", "Note", err)}
	}
	if err := s.opt.DB.Probe(probeWait); err != nil {
		return s.whyProbeFailed(err)
	}
	if s.diskIsFull() {
		return health.List{health.New(health.DiskFull, "")}
	}
	return nil
}

func (s *Server) whyProbeFailed(err error) health.List {
	switch {
	case errors.Is(err, db.ErrMoved):
		return health.List{health.New(health.FileMoved, "")}
	case errors.Is(err, db.ErrOtherSchema):
		return health.List{health.New(health.FileUpgraded, "")}
	case db.FromServer(err):
		return health.List{problem.ServerFault(err)}
	case errors.As(err, new(outbox.NoAnswer)):
		return s.opt.DB.Writer().TimedOut(probeWait)
	}
	return health.List{health.New(health.CommitFailed, "", "Reason", problem.Of(err).Reason)}
}

// diskIsFull is false for a disk whose space can't be measured.
func (s *Server) diskIsFull() bool {
	if s.opt.DB.Room() != nil {
		return true
	}
	dir := s.opt.DB.Folder()
	if dir == "" {
		return false
	}
	space, err := s.space(dir)
	if err != nil {
		return false
	}
	return space.Free < leastFree
}

// fileChecks runs one check of the file at a time, however many callers ask.
type fileChecks struct {
	wait  time.Duration // checkWait
	mu    sync.Mutex
	under *fileCheck // nil: none
}

// fileCheck is one check, shared by all callers that ask while it runs.
type fileCheck struct {
	began time.Time
	done  chan struct{}
	found health.List // once it is done
}

// ask returns the result of a check. If that takes too long it returns the writer's state instead.
func (l *fileChecks) ask(find func() health.List, writer func() db.WriterState) health.List {
	l.mu.Lock()
	under := l.under
	if under == nil {
		under = &fileCheck{began: time.Now(), done: make(chan struct{})}
		l.under = under
		go func() {
			under.found = find()
			l.mu.Lock()
			l.under = nil
			l.mu.Unlock()
			close(under.done)
		}()
	}
	l.mu.Unlock()
	select {
	case <-under.done:
		return under.found
	case <-time.After(time.Until(under.began.Add(l.wait))):
	}
	return writer().Unanswered(time.Since(under.began))
}
