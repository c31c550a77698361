package systemd

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// Long work at a start is told again every progressEvery, and each time the service manager is asked to wait moreTime.
const (
	progressEvery = 2 * time.Second
	moreTime      = 90 * time.Second
)

// Starting returns the function that tells the log and the service manager of long work at a start, such as a migration.
// The latest work is told again and again until done is called.
func (s *Service) Starting(log *slog.Logger) (progress func(doing string), done func()) {
	return s.starting(log, progressEvery)
}

func (s *Service) starting(log *slog.Logger, every time.Duration) (progress func(string), done func()) {
	began, work := time.Now(), make(chan string)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		var doing string
		for again := (<-chan time.Time)(nil); ; again = time.After(every) {
			select {
			case doing = <-work:
			case <-again:
			case <-ctx.Done():
				return
			}
			log.Info(doing, "elapsed", time.Since(began).Round(time.Millisecond))
			s.Tell(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d\nSTATUS=%s", moreTime.Microseconds(), doing))
		}
	})
	progress = func(doing string) {
		select {
		case work <- doing:
		case <-ctx.Done():
		}
	}
	return progress, func() { cancel(); running.Wait() }
}

// KeepFed feeds the manager's watchdog until done is called. It is for the time between two starts in one process.
func (s *Service) KeepFed() (done func()) {
	feed := s.Feed()
	if feed == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for ctx.Err() == nil {
			feed()
			select {
			case <-time.After(s.Every()):
			case <-ctx.Done():
			}
		}
	}()
	return cancel
}

// Stopping tells the service manager that the process stops, and asks it to allow for a wait beside the usual time. A
// manager whose own timeout is longer keeps that.
func (s *Service) Stopping(wait time.Duration) {
	s.Tell(ServiceStopping)
	s.Tell(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", (wait + moreTime).Microseconds()))
}
