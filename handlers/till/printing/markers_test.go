package printing

import (
	"bytes"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/till/escpos"
)

// pipeLink is a link in memory, so that its deadlines are in virtual time.
type pipeLink struct{ net.Conn }

func (pipeLink) finish() ([]byte, error) { return nil, nil }
func (pipeLink) release()                {}
func (pipeLink) abort()                  {}

// answerLate plays a printer that calls itself ready at once, and answers each marker after a delay, with "no paper".
func answerLate(conn net.Conn, delay time.Duration) {
	received := make([]byte, 64)
	for {
		n, err := conn.Read(received)
		if err != nil {
			return
		}
		if bytes.HasSuffix(received[:n], []byte(escpos.Marker)) {
			time.AfterFunc(delay, func() { _, _ = conn.Write([]byte{0x0c}) })
		} else {
			_, _ = conn.Write([]byte{0x12})
		}
	}
}

func TestLateAnswerToAMarkerCounts(t *testing.T) {
	for support, delay := range map[markerSupport]time.Duration{unknownSupport: time.Second, answersMarkers: 10 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			ours, theirs := net.Pipe()
			defer ours.Close()
			go answerLate(theirs, delay)
			s := &session{link: pipeLink{ours}, support: support}
			s.timeouts = timeouts{answer: 300 * time.Millisecond, probe: time.Second, transfer: 20 * time.Second}
			err := errors.Join(s.probeMarkers(), s.print([]byte("paper")))
			if !errors.Is(err, NoPaper) {
				t.Errorf("with answers after %v the paper ends with %v", delay, err)
			}
		})
	}
}

func TestPrinterThatStopsAnsweringMarkersFailsOnePaper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer ours.Close()
		go answerLate(theirs, time.Hour)
		s := &session{link: pipeLink{ours}, support: answersMarkers}
		s.timeouts = timeouts{answer: 300 * time.Millisecond, probe: time.Second, transfer: 20 * time.Second}
		for i, want := range []error{Stalled, nil} {
			err := errors.Join(s.probeMarkers(), s.print([]byte("paper")))
			if !errors.Is(err, want) {
				t.Errorf("paper %d ends with %v, want %v", i+1, err, want)
			}
		}
	})
}
