package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"comanda/store"
)

func TestLongStartKeepsAskingForTime(t *testing.T) {
	socket := manager(t, "", "")
	var log bytes.Buffer
	progress, done := NewService().starting(slog.New(slog.NewTextHandler(&log, nil)), 5*time.Millisecond)
	progress("step 2 of 3")
	for range 3 {
		if got := heard(t, socket); got != "EXTEND_TIMEOUT_USEC=90000000\nSTATUS=step 2 of 3" {
			t.Errorf("heard %q", got)
		}
	}
	done()
	progress("after the start")
	if strings.Count(log.String(), "step 2 of 3") < 3 || strings.Contains(log.String(), "after the start") {
		t.Error(log.String())
	}
}

func TestStoppedStartHasNotFailed(t *testing.T) {
	stopped, stop := context.WithCancel(t.Context())
	stop()
	for _, c := range []struct {
		ctx  context.Context
		err  error
		want int
	}{{stopped, context.Canceled, 0}, {stopped, store.ErrBusy, 0}, {stopped, store.ErrMoved, 1}, {t.Context(), store.ErrBusy, 1}} {
		err := fmt.Errorf("open: %w", c.err)
		p := Program{Stdout: io.Discard, Stderr: io.Discard,
			Serve: func(context.Context, ServeConfig) error { return err }, Relay: func(context.Context, RelayConfig) error { return err }}
		for _, command := range []string{"serve", "relay"} {
			if got := Run(c.ctx, []string{command}, p); got != c.want {
				t.Errorf("%s, %v: exit code %d, want %d", command, err, got, c.want)
			}
		}
	}
}
