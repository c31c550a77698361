package cli

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// Sink is a stream for the log of a long-running command. Writing to it never waits: a terminal that was stopped with
// Ctrl-S, or an unread pipe, must not hold up orders. Output that does not fit is dropped, and counted.
type Sink struct {
	lines   chan []byte
	dropped atomic.Int64
	done    chan struct{}

	mu     sync.RWMutex
	closed bool
}

// sinkLines is how much may wait, in writes.
const sinkLines = 4096

// NewSink returns a Sink that passes everything on to w in order. Close it.
func NewSink(w io.Writer) *Sink {
	s := &Sink{lines: make(chan []byte, sinkLines), done: make(chan struct{})}
	go func() {
		defer close(s.done)
		var gathered []byte
		for line := range s.lines {
			if len(gathered) > 0 && len(gathered)+len(line) > pipeBuf {
				gathered = s.flush(w, gathered)
			}
			gathered = append(gathered, line...)
			if len(s.lines) == 0 {
				gathered = s.flush(w, gathered)
			}
		}
	}()
	return s
}

// Queued lines share a write of at most pipeBuf bytes, which Linux does not mix with those of other processes.
const pipeBuf = 4096

// flush writes lines, and returns their emptied buffer.
func (s *Sink) flush(w io.Writer, lines []byte) []byte {
	_, _ = w.Write(lines) // a reader that has gone loses only what it would have read
	if n := s.dropped.Swap(0); n > 0 {
		_, _ = fmt.Fprintf(w, "comanda: %d lines of this log were dropped: the log was not being read\n", n)
	}
	return lines[:0]
}

// Write takes a copy and returns at once. It never fails; after Close nothing is taken.
func (s *Sink) Write(b []byte) (int, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return len(b), nil
	}
	select {
	case s.lines <- append([]byte{}, b...):
	default:
		s.dropped.Add(1)
	}
	return len(b), nil
}

// Close waits until everything is written, at most that long.
func (s *Sink) Close(within time.Duration) {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		close(s.lines)
	}
	s.mu.Unlock()
	select {
	case <-s.done:
	case <-time.After(within):
	}
}
