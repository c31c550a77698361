package winapp

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func newSupervisor(t *testing.T, serve Server) supervisor {
	installed := service{program: filepath.Join(t.TempDir(), "comanda.exe")}
	return supervisor{service: installed, serve: serve, log: io.Discard, report: func(state, uint32) {}}
}

func TestLongStartAndStopAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSupervisor(t, func(ctx context.Context, run Run) (int, error) {
			progress, started := run.Manager.Starting(slog.New(slog.DiscardHandler))
			progress("migrating")
			time.Sleep(5 * time.Minute)
			started()
			run.Ready(testURL)
			done := run.Manager.KeepFed()
			<-ctx.Done()
			done()
			run.Manager.Stopping(5 * time.Minute)
			time.Sleep(5 * time.Minute)
			return 0, nil
		})
		var states []state
		var last uint32
		s.report = func(now state, checkpoint uint32) {
			if slices.Contains(states, now) && checkpoint <= last {
				t.Errorf("checkpoint %d follows %d", checkpoint, last)
			}
			states = append(states, now)
			last = checkpoint
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		code, _ := s.run(ctx)
		equal(t, "exit code", code, 0)
		equal(t, "enough checkpoints", last > 290, true)
		equal(t, "states", fmt.Sprint(slices.Compact(states)), fmt.Sprint([]state{startPending, running, stopPending}))
		equal(t, "address", readAddress(s.service.addressFile()), testURL)
	})
}

func TestOnlyAFailureIsRestarted(t *testing.T) {
	for code, want := range map[int]bool{0: false, exitFailed: true, exitUsage: false, exitConfig: false} {
		_, restart := newSupervisor(t, func(context.Context, Run) (int, error) { return code, nil }).run(t.Context())
		equal(t, fmt.Sprint("restart after ", code), restart, want)
	}
}

func TestHungServerIsRestarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, restart := newSupervisor(t, func(ctx context.Context, run Run) (int, error) {
			run.Ready(testURL)
			<-ctx.Done()
			return 0, nil
		}).run(t.Context())
		equal(t, "restart", restart, true)
		equal(t, "wait", time.Since(began), time.Minute)
	})
}

func TestLogIsBoundedAcrossStarts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	for n := range 8 {
		log := &logFile{path: path, limit: 6}
		fmt.Fprintln(log, n)
		log.finish()
	}
	for file, want := range map[string]string{path + ".1": "3\n4\n5\n", path: "6\n7\n"} {
		text, err := os.ReadFile(file)
		noError(t, err)
		equal(t, file, string(text), want)
	}
}
