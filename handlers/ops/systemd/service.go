// Package systemd tells the service manager that started this process how the process fares.
package systemd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"comanda/handlers/text/terminal"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/views"
	"comanda/store/wake"
)

// Service tells the service manager that started this process how it fares, if there is one that asked
// (https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html). A nil Service does nothing.
type Service struct {
	watched time.Duration // how long it waits for food; 0 when it does not watch this process
	turn    chan struct{} // held while a state is sent
	notify  func(state string)
}

// NewService checks whether a service manager asked this process to be told, in the variables that it sets for that.
func NewService() *Service {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return nil
	}
	watched, err := daemon.SdWatchdogEnabled(false)
	if err != nil { // an unreadable interval counts as none
		watched = 0
	}
	notify := func(state string) { _, _ = daemon.SdNotify(false, state) }
	return &Service{watched: watched, turn: make(chan struct{}, 1), notify: notify}
}

// States of a process, as a service manager knows them.
const (
	ServiceReady    = daemon.SdNotifyReady
	ServiceContent  = daemon.SdNotifyWatchdog
	ServiceStopping = daemon.SdNotifyStopping
)

// tellFor bounds a message to a service manager that does not listen.
const tellFor = time.Second

// Tell sends a state. A lost one is sent again, or does not matter.
func (s *Service) Tell(state string) {
	if s == nil {
		return
	}
	late := time.After(tellFor)
	select {
	case s.turn <- struct{}{}:
	case <-late:
		return
	}
	told := make(chan struct{})
	go func() {
		defer close(told)
		s.notify(state)
		<-s.turn
	}()
	select {
	case <-told:
	case <-late:
	}
}

// Feed returns the function that keeps the service manager's watchdog quiet, to be called while all is well. It is nil
// without a watchdog.
func (s *Service) Feed() func() {
	if s == nil || s.watched == 0 {
		return nil
	}
	return func() { s.Tell(ServiceContent) }
}

// Every is how often the service manager wants to be fed: a third of the time that it is ready to wait.
func (s *Service) Every() time.Duration {
	if s == nil || s.watched == 0 {
		return time.Second
	}
	return max(time.Millisecond, s.watched/3)
}

// statusAfter is how soon after a change a service manager hears how it stands with the rail.
const statusAfter = 3 * time.Second

// Report tells the service manager in one line how the process fares, whenever that has changed, until ctx ends.
func (s *Service) Report(ctx context.Context, line func(context.Context) string) {
	if s != nil {
		s.report(ctx, statusAfter, line)
	}
}

func (s *Service) report(ctx context.Context, after time.Duration, line func(context.Context) string) {
	last := ""
	wake.From(ctx).Run(ctx, wake.Job{Own: after, Others: after, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		if now := line(ctx); now != last && ctx.Err() == nil {
			s.Tell("STATUS=" + terminal.Visible(now, true))
			last = now
		}
		return wake.Poll(time.Minute) // ages grow without a commit
	}})
}

// ServiceLine is one line about the faults among the troubles of a process, and about the rail:
// "3 tickets under way, the oldest for 2 min; refund is offline".
func ServiceLine(ctx context.Context, db *store.DB, troubles health.List) string {
	wrong := troubles.AtLeast(health.Fault).Sentences()
	words := wrong
	ctx, cancel := context.WithTimeout(ctx, time.Second) // of the wait for a reader
	defer cancel()
	err := db.View(ctx, func(tx *outbox.Tx) error {
		rail, err := railLine(tx)
		words = append(words[:len(wrong):len(wrong)], rail...)
		return err
	})
	if err != nil && len(wrong) == 0 {
		words = []string{"the file can't be read at the moment"}
	}
	return strings.Join(words, "; ")
}

func railLine(tx *outbox.Tx) ([]string, error) {
	counts, err := views.In(tx).Counts()
	if err != nil {
		return nil, err
	}
	oldest, err := views.In(tx).OldestPending()
	if err != nil {
		return nil, err
	}
	paused, err := tx.Paused()
	if err != nil {
		return nil, err
	}
	accepted, err := tx.CountAtTarget()
	if err != nil {
		return nil, err
	}
	words := []string{waitingLine(counts.Waiting(), oldest)}
	if accepted > 0 {
		words = append(words, fmt.Sprintf("%d pending at the service", accepted))
	}
	if n := counts.Dead + counts.Review; n > 0 {
		words = append(words, fmt.Sprintf("%s for a person", tickets(n)))
	}
	if paused {
		words = append(words, cmp.Or(tx.Grounded(), "the relay is paused"))
	}
	ofTargets, err := views.In(tx).TargetTroubles()
	return append(words, targetWords(ofTargets)...), err
}

// targetStates has one word for each trouble of a target.
var targetStates = map[health.Code]string{
	health.TargetRefuses: "paused", health.TargetPaused: "paused", health.FamilyPaused: "paused",
	health.TargetOffline: "offline", health.TargetHeld: "held",
}

// targetWords tells the first trouble of each target.
func targetWords(troubles health.List) (words []string) {
	told := map[string]bool{}
	for _, t := range troubles {
		betweenHolds := t.Code == health.TargetHeld && t.Number("Until") == 0
		if told[t.Subject] || betweenHolds {
			continue
		}
		told[t.Subject] = true
		words = append(words, t.Subject+" is "+cmp.Or(targetStates[t.Code], "in trouble"))
	}
	return words
}

// waitingLine tells the age in steps so wide that the line of a rail that moves stays the same.
func waitingLine(n, oldestMS int64) string {
	age := time.Duration(oldestMS) * time.Millisecond
	switch {
	case n == 0:
		return "nothing waits"
	case age < time.Minute:
		return tickets(n) + " under way"
	case age < 2*time.Hour:
		return fmt.Sprintf("%s under way, the oldest for %d min", tickets(n), age/time.Minute)
	}
	return fmt.Sprintf("%s under way, the oldest for %d h", tickets(n), age/time.Hour)
}

func tickets(n int64) string {
	if n == 1 {
		return "1 ticket"
	}
	return fmt.Sprintf("%d tickets", n)
}
