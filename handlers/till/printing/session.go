package printing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"comanda/handlers/till/escpos"
)

// link is an open connection or device.
type link interface {
	io.ReadWriter
	SetDeadline(time.Time) error

	// finish waits, until the deadline, for proof that the printer has taken all that was written. It returns what the
	// printer has sent meanwhile. Nothing can be written afterwards.
	finish() ([]byte, error)
	// release closes the link in good order.
	release()
	// abort closes the link, and discards what the kernel has not delivered yet.
	abort()
}

// session is one job's use of a printer.
//
// Bytes that a printer has not taken may be carried out at any later time, so each step needs a proof. A printer that answers
// queries gives it by answering one that follows the bytes. A silent one can give it only by link.finish, so it gets a new
// link for each step.
type session struct {
	ctx      context.Context
	timeouts timeouts
	connect  func(context.Context) (link, error)

	link         link        // nil between two links
	stopWatching func() bool // ends the link's watch of ctx
	wasOpen      bool
	isSilent     bool
	markers      markers
	support      markerSupport
}

// checkStatus returns an error unless the printer reads, and does not say that it is stopped.
func (s *session) checkStatus() error {
	err := s.open(time.Now().Add(s.timeouts.connect))
	if err != nil {
		return err
	}
	status, err := s.askStatus(s.timeouts.answer)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return s.probeIfReady(status, err)
	}

	// The printer is slow, or silent, or does not read at all.
	_ = s.probeMarkers() // finish meets the same fault
	said, err := s.finish(time.Now().Add(s.timeouts.probe))
	isSlow := slices.ContainsFunc(said, escpos.IsAnswer)
	if faultOf(status) != nil {
		return faultOf(status)
	}
	if !isSlow {
		s.isSilent = true
		return err
	}
	err = s.open(time.Now().Add(s.timeouts.connect))
	if err != nil {
		return err
	}
	status, err = s.askStatus(s.timeouts.probe)
	return s.probeIfReady(status, err)
}

// probeIfReady takes the result of askStatus. A stopped printer gets no marker, since it would answer that in a later job.
func (s *session) probeIfReady(status escpos.Status, err error) error {
	err = cmp.Or(faultOf(status), err)
	if err != nil {
		return err
	}
	return s.probeMarkers()
}

func faultOf(status escpos.Status) error {
	switch {
	case status.IsCoverOpen: // first, since an open cover lifts the paper off its sensor too
		return CoverOpen
	case status.IsOutOfPaper:
		return NoPaper
	case status.IsOffline:
		return Stopped
	}
	return nil
}

// askStatus asks one query after the other, since an answer does not name its query. It stops at the first silence.
func (s *session) askStatus(patience time.Duration) (status escpos.Status, err error) {
	for _, query := range []escpos.Query{escpos.AskOnline, escpos.AskOfflineCause, escpos.AskPaper} {
		answer, err := s.ask(query, time.Now().Add(patience))
		if err != nil {
			return status, err
		}
		status.Read(query, answer)
	}
	return status, nil
}

func (s *session) ask(query escpos.Query, deadline time.Time) (answer byte, err error) {
	err = s.write(query.Bytes(), deadline)
	if err != nil {
		return 0, err
	}
	for {
		received, err := s.read()
		for _, b := range slices.Backward(received) { // earlier ones answer queries that an earlier job gave up
			if escpos.IsAnswer(b) {
				return b, nil
			}
		}
		if err != nil {
			return 0, fmt.Errorf("%w: %w", Stalled, err)
		}
	}
}

// read returns the printer's next bytes. The answer to a marker may be among any of them.
func (s *session) read() ([]byte, error) {
	received := make([]byte, 64)
	n, err := s.link.Read(received)
	s.markers.note(received[:n])
	return received[:n], err
}

// deliver returns nil if the printer has taken the data by the deadline. After an error the caller aborts the session.
func (s *session) deliver(data []byte, deadline time.Time) error {
	err := s.open(deadline)
	if err != nil {
		return err
	}
	err = s.write(data, deadline)
	if err != nil {
		return err
	}
	if s.isSilent {
		_, err = s.finish(deadline)
		return err
	}
	_, err = s.ask(escpos.AskOnline, deadline)
	return err
}

func (s *session) write(data []byte, deadline time.Time) error {
	err := s.link.SetDeadline(deadline)
	if err == nil {
		_, err = s.link.Write(data)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", Stalled, err)
	}
	return nil
}

// reconnectEvery paces the tries for a further link. A printer with one socket refuses for a moment after it has closed that.
const reconnectEvery = 50 * time.Millisecond

// open makes a link, unless there is one.
func (s *session) open(deadline time.Time) error {
	if s.link != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, min(time.Until(deadline), s.timeouts.connect))
	defer cancel()
	opened, err := s.connect(ctx)
	for err != nil && s.wasOpen && ctx.Err() == nil {
		time.Sleep(reconnectEvery)
		opened, err = s.connect(ctx)
	}
	if err != nil {
		return err
	}
	s.link = opened
	s.stopWatching = context.AfterFunc(s.ctx, opened.abort)
	s.wasOpen = true
	return nil
}

// finish is link.finish. It leaves the session without a link.
func (s *session) finish(deadline time.Time) (said []byte, err error) {
	err = s.link.SetDeadline(deadline)
	if err == nil {
		said, err = s.link.finish()
		s.markers.note(said)
	}
	if err != nil {
		s.abort()
		return said, fmt.Errorf("%w: %w", Stalled, err)
	}
	s.end()
	return said, nil
}

func (s *session) end() { s.close(link.release) }

func (s *session) abort() { s.close(link.abort) }

func (s *session) close(how func(link)) {
	if s.link == nil {
		return
	}
	s.stopWatching()
	how(s.link)
	s.link = nil
}
