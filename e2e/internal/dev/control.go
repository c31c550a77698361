package dev

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"comanda/relay"
	"comanda/schema/workflow"
)

const (
	// longestWait bounds each request below /dev/. It outlasts one timeout of an effect with the usual settings.
	longestWait = 30 * time.Second
	// mostSlots are as many periodic tickets as that time surely suffices for.
	mostSlots = 2000
)

// refusal is an error with its status.
type refusal struct {
	status int
	error
}

func (f *front) controlRoutes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /dev/advance", f.inTurn(f.advance))
	mux.Handle("POST /dev/drain", f.inTurn(func(ctx context.Context, _ *http.Request) error { return f.current.advance(ctx, 0) }))
	mux.Handle("POST /dev/reset", f.inTurn(f.reset))
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusNotFound, "there are POST /dev/advance?by=30m, POST /dev/drain and POST /dev/reset")
	})
	return http.NewCrossOriginProtection().Handler(mux)
}

// inTurn first takes up the settings, which a test may just have written.
func (f *front) inTurn(do func(context.Context, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), longestWait)
		defer cancel()
		defer context.AfterFunc(f.life, cancel)()
		select {
		case f.turn <- struct{}{}:
			defer func() { <-f.turn }()
		case <-ctx.Done():
			refuse(w, http.StatusConflict, "another request below /dev/ has not ended")
			return
		}
		f.follow(f.readText())
		err := f.life.Err()
		if err == nil {
			err = do(ctx, r)
		}
		if err != nil {
			refused, hasStatus := errors.AsType[refusal](err)
			if !hasStatus {
				refused.status = http.StatusInternalServerError
			}
			refuse(w, refused.status, err.Error())
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(struct { // the client may have gone
			Now           string `json:"now"`
			SettingsError string `json:"settings_error,omitempty"`
		}{f.current.sandbox.Now().UTC().Format(time.RFC3339), f.fault})
	})
}

func refuse(w http.ResponseWriter, status int, detail string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"title": http.StatusText(status), "status": status, "detail": detail}) // the client may have gone
}

func (f *front) advance(ctx context.Context, r *http.Request) error {
	text := r.URL.Query().Get("by")
	by, isValid := workflow.ReadDelay(text)
	if text == "" || !isValid {
		return refusal{http.StatusBadRequest, fmt.Errorf("give a time of at most 3650 days, as in /dev/advance?by=30m or ?by=35d, not %.40q", text)}
	}
	busiest, err := f.current.sandbox.BusiestSchedule(ctx, by, mostSlots)
	if err != nil {
		return err
	}
	if busiest != "" {
		return refusal{http.StatusUnprocessableEntity, fmt.Errorf("the clock was not moved, since the schedules would add more than %d tickets in that time: "+
			"advance by less, or take the periodic ticket %s out of the test's settings", mostSlots, busiest)}
	}
	return f.current.advance(ctx, by)
}

func (s *server) advance(ctx context.Context, by time.Duration) error {
	b := s.sandbox
	began := b.Now()
	_, err := b.Pass(ctx) // it has the first look at a file that has just come
	if err == nil || errors.Is(err, relay.ErrPaused) {
		if err := s.checkAppDB(s.life); err != nil {
			return refusal{http.StatusConflict, err}
		}
		defer b.DB.Jobs().ClockMoved()
		err = b.Advance(ctx, by)
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	why := "the tickets keep adding others, or the time is too long: advance in smaller steps"
	if effects, _ := b.InFlight(); effects != "" { // without them the first reason stands
		why = "a request of " + effects + " is still under way: see whether its service hangs"
	}
	return refusal{http.StatusGatewayTimeout, fmt.Errorf("there is still work after %s, and the clock has moved by %s: %s",
		longestWait, b.Now().Sub(began).Round(time.Second), why)}
}

func (f *front) reset(context.Context, *http.Request) error {
	return f.replace(func(old *server) (*server, error) {
		next, err := f.startFresh(old.settings)
		if err != nil {
			return nil, err
		}
		if err := old.sandbox.close(); err != nil {
			f.log.Warn("the old database stays until the end", "error", err)
		}
		return next, nil
	})
}
