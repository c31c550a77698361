package printing

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"comanda/handlers/till/escpos"
)

// A printer answers a status query ahead of its buffer, and so calls itself ready while the roll has yet to end. A job therefore
// sends two escpos.Markers. The first finds out whether the printer answers them, and the second follows the paper.

// markerSupport is what a printer's last finished paper has shown.
type markerSupport int

const (
	unknownSupport markerSupport = iota
	answersMarkers
	ignoresMarkers
)

// markers are the answers to those of one job.
type markers struct {
	probedAt time.Time
	answers  int
	status   escpos.Status
}

func (m *markers) support() markerSupport {
	if m.answers > 0 {
		return answersMarkers
	}
	return ignoresMarkers
}

func (m *markers) note(received []byte) {
	for _, b := range received {
		if escpos.IsMarkerAnswer(b) {
			m.answers++
			m.status.ReadMarker(b)
		}
	}
}

// probeMarkers sends the first. Neither the drawer nor the paper waits for its answer.
func (s *session) probeMarkers() error {
	s.markers = markers{probedAt: time.Now()}
	return s.write([]byte(escpos.Marker), time.Now().Add(s.timeouts.probe))
}

// print delivers a paper, and returns the best evidence that the printer gives of its end.
func (s *session) print(paper []byte) error {
	deadline := time.Now().Add(s.timeouts.transfer)
	if s.isSilent && s.markers.answers == 0 {
		return s.deliver(paper, deadline)
	}
	if err := s.open(deadline); err != nil {
		return err
	}
	if err := s.write(append(paper, escpos.Marker...), deadline); err != nil {
		return err
	}
	if s.isSilent {
		err := s.awaitMarkers(2, deadline.Add(timeToPrint(paper)))
		return cmp.Or(err, faultOf(s.markers.status))
	}
	if _, err := s.ask(escpos.AskOnline, deadline); err != nil { // it has taken all
		return err
	}
	silence := s.awaitMarkers(1, s.firstMarkerDue(deadline))
	if silence == nil {
		return s.awaitPrinted(deadline.Add(timeToPrint(paper)))
	}
	fault := s.paperFault(s.timeouts.answer)
	if fault != nil {
		return fault
	}
	if s.support != answersMarkers {
		return nil
	}
	s.support = unknownSupport // it is stuck, or another printer has taken its address: the next paper finds out
	return silence
}

// firstMarkerDue is when silence comes to mean that the printer is stuck or knows no markers.
func (s *session) firstMarkerDue(endOfTransfer time.Time) time.Time {
	switch s.support {
	case answersMarkers: // it may still be printing what a new roll has released
		return endOfTransfer
	case ignoresMarkers:
		return s.markers.probedAt.Add(s.timeouts.answer)
	}
	return s.markers.probedAt.Add(10 * s.timeouts.answer) // only its first paper waits so long
}

// timeToPrint allows for a long paper on a slow printer.
func timeToPrint(paper []byte) time.Duration {
	const perLine = 100 * time.Millisecond
	return min(perLine*time.Duration(bytes.Count(paper, []byte("\n"))), time.Minute)
}

// statusEvery is how often a printer is asked, while it prints, whether it has stopped.
const statusEvery = 100 * time.Millisecond

func (s *session) awaitPrinted(deadline time.Time) error {
	for time.Now().Before(deadline) {
		err := s.awaitMarkers(2, time.Now().Add(statusEvery))
		if err == nil { // a cheap printer goes on without paper
			return cmp.Or(faultOf(s.markers.status), s.paperFault(s.timeouts.answer))
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		if err := s.paperFault(time.Until(deadline)); err != nil {
			return err
		}
	}
	return Stalled
}

// awaitMarkers reads until so many of the job's markers are answered.
func (s *session) awaitMarkers(n int, deadline time.Time) error {
	err := s.link.SetDeadline(deadline)
	for err == nil && s.markers.answers < n {
		_, err = s.read()
	}
	if s.markers.answers < n {
		return fmt.Errorf("%w: %w", Stalled, err)
	}
	return nil
}

// paperFault asks whether the paper is out or the cover open. Being offline says nothing, since some printers are while they cut.
func (s *session) paperFault(patience time.Duration) error {
	status, _ := s.askStatus(patience) // silence names no fault
	status.IsOffline = false
	return faultOf(status)
}
