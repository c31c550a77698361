package api

import (
	"errors"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/views"
)

// ErrPaused is returned by Service.RunRelay while the relay is paused.
var ErrPaused = errors.New("the relay is paused")

// RelayRun counts the tickets of one run of the relay.
type RelayRun struct {
	Claimed int `json:"claimed"`
	Done    int `json:"done"`
	Retried int `json:"retried"`
	Dead    int `json:"dead"`
	Review  int `json:"review"`
	Offline int `json:"offline"`
}

// TargetState tells where an effect goes ("lab", "real") and how it fares ("up", "paused", "offline", "held").
type TargetState struct {
	Mode  string `json:"mode"`
	State string `json:"state"`
}

// runRelay is POST /api/relay/run: one claim, carried out and settled before the answer. Only the
// relay knows how long that takes, so the server's own time-outs do not apply.
func (s *Service) runRelay(c echo.Context) error {
	if s.RunRelay == nil {
		return problem.NotFound("this server has no relay")
	}
	conn := http.NewResponseController(c.Response())
	_ = conn.SetReadDeadline(time.Time{}) // unsupported only outside a real server
	_ = conn.SetWriteDeadline(time.Time{})
	run, err := s.RunRelay(c.Request().Context())
	if errors.Is(err, ErrPaused) {
		paused := &problem.Problem{Status: http.StatusConflict, Name: "conflict", State: "paused",
			Detail: "the relay is paused; POST /api/relay/resume lets it go on"}
		return problem.WithCause(paused, err)
	}
	return ok(c, run, err)
}

// pauseRelay is POST /api/relay/pause: no relay of this file claims any more.
func (s *Service) pauseRelay(c echo.Context) error { return s.setPaused(c, true) }

// resumeRelay is POST /api/relay/resume.
func (s *Service) resumeRelay(c echo.Context) error { return s.setPaused(c, false) }

func (s *Service) setPaused(c echo.Context, paused bool) error {
	if s.DB.IsGrounded() && !paused {
		why := s.DB.Grounded()
		return problem.NotNow("disk", 30, why, nil)
	}
	err := s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) error { return tx.Pause(paused, who(c)) })
	return ok(c, map[string]bool{"paused": paused}, err)
}

// who names the author of an act in the operator log.
func who(c echo.Context) string { return "api " + access.VisitorOf(c).Who }

// stats is the state of the file and the relay at one moment.
type stats struct {
	Outbox           views.Counts           `json:"outbox"`
	OldestPendingMS  int64                  `json:"oldest_pending_ms"`
	AtTarget         int64                  `json:"pending_at_target"`
	Scheduled        int64                  `json:"scheduled"`
	DuplicateEffects int64                  `json:"duplicate_effects"`
	DatabaseBytes    int64                  `json:"database_bytes"`
	WALBytes         int64                  `json:"wal_bytes"`
	Relay            relayStats             `json:"relay"`
	Targets          map[string]TargetState `json:"targets"`
}

type relayStats struct {
	Paused        bool   `json:"paused"`
	LastPassMSAgo *int64 `json:"last_pass_ms_ago"` // null when there was no pass yet
}

// getStats is GET /api/stats, read from the file in one transaction at each call.
func (s *Service) getStats(c echo.Context) error {
	st, err := s.DB.Views.Stats(c.Request().Context(), s.TargetNames...)
	targets := map[string]TargetState{}
	for _, t := range st.Targets {
		targets[t.Name] = TargetState{Mode: t.Mode, State: t.State(st.At)}
	}
	return ok(c, stats{
		Outbox:           st.Outbox,
		OldestPendingMS:  st.OldestPendingMS,
		AtTarget:         st.AtTarget,
		Scheduled:        st.Outbox.Scheduled,
		DuplicateEffects: st.DuplicateEffects,
		DatabaseBytes:    st.DatabaseBytes,
		WALBytes:         st.WALBytes,
		Relay:            relayStats{Paused: st.Paused, LastPassMSAgo: st.LastPassMSAgo},
		Targets:          targets,
	}, err)
}
