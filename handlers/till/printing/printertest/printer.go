// Package printertest is a receipt printer on a loopback port, for tests.
package printertest

import (
	"bytes"
	"io"
	"net"
	"sync"
	"testing"
	"time"
)

// Mode is how a printer behaves.
type Mode int

// The modes.
const (
	Ready      Mode = iota
	OutOfPaper      // only its sensor says so, as with cheap printers
	CoverOpen
	Offline
	Silent      // it prints, and answers no query
	NeverReads  // it accepts connections, and reads them only once it has another mode
	RunsOut     // it is ready until it gets a paper, and then OutOfPaper
	CutsOff     // it calls itself ready for a while after it has got a paper, and then stops for lack of paper
	Jams        // it calls itself ready, and never finishes a paper
	NoMarkers   // it answers the queries, but not GS r
	OnlyMarkers // it answers GS r alone, by which its paper ends in a job
)

// answers are a mode's answers to the queries 1, 2 and 4.
var answers = map[Mode]map[byte]byte{
	Ready:      {1: 0x16, 2: 0x12, 4: 0x12},
	RunsOut:    {1: 0x16, 2: 0x12, 4: 0x12},
	CutsOff:    {1: 0x16, 2: 0x12, 4: 0x12},
	Jams:       {1: 0x16, 2: 0x12, 4: 0x12},
	NoMarkers:  {1: 0x16, 2: 0x12, 4: 0x12},
	OutOfPaper: {1: 0x16, 2: 0x12, 4: 0x7e},
	CoverOpen:  {1: 0x1e, 2: 0x16, 4: 0x7e},
	Offline:    {1: 0x1e, 2: 0x52, 4: 0x12},
}

// Printer serves one connection at a time, and keeps all that it gets, as a real one's buffer does.
type Printer struct {
	Address string

	mu             sync.Mutex
	changed        *sync.Cond
	mode           Mode
	delay          time.Duration
	received       []byte
	served         int
	queriesInPaper int // since the first paper began
}

// New returns a printer without a port, for Serve.
func New(mode Mode) *Printer {
	p := &Printer{mode: mode}
	p.changed = sync.NewCond(&p.mu)
	return p
}

// Listen starts a printer that stops with the test.
func Listen(t testing.TB, mode Mode) *Printer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := New(mode)
	p.Address = listener.Addr().String()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.Serve(conn)
			_ = conn.Close()
		}
	}()
	t.Cleanup(func() {
		_ = listener.Close()
		p.Set(Ready)
	})
	return p
}

// Serve reads a stream to its end.
func (p *Printer) Serve(stream io.ReadWriter) {
	p.mu.Lock()
	for p.mode == NeverReads {
		p.changed.Wait()
	}
	p.mu.Unlock()

	buffer := make([]byte, 4096)
	for {
		n, err := stream.Read(buffer)
		answer, delay := p.take(buffer[:n])
		if len(answer) > 0 {
			time.Sleep(delay)
			_, _ = stream.Write(answer)
		}
		if err != nil {
			break
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.served++
}

// take keeps data. Like a real printer it finds queries anywhere, also within another command.
func (p *Printer) take(data []byte) (answer []byte, delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, b := range data {
		beforeMarker, isMarker := bytes.CutSuffix(p.received, []byte("\x1dr"))
		if isMarker && b == 1 {
			p.received = beforeMarker
			answer = append(answer, p.answerMarker()...)
			continue
		}
		before, isQuery := bytes.CutSuffix(p.received, []byte{0x10, 0x04})
		if !isQuery {
			p.received = append(p.received, b)
			if p.mode == RunsOut && bytes.HasSuffix(p.received, []byte("\x1b@")) {
				p.mode = OutOfPaper
			}
			continue
		}
		p.received = before
		if p.mode == CutsOff && p.hasPaper() {
			p.queriesInPaper++
			if p.queriesInPaper > 6 {
				p.mode = OutOfPaper
			}
		}
		if answers[p.mode] != nil {
			answer = append(answer, answers[p.mode][b])
		}
	}
	return answer, p.delay
}

func (p *Printer) hasPaper() bool { return bytes.Contains(p.received, []byte("\x1b@")) }

func (p *Printer) answerMarker() []byte {
	isStuck := (p.mode == CutsOff || p.mode == Jams) && p.hasPaper()
	switch {
	case isStuck, p.mode == Silent, p.mode == NoMarkers, p.mode == CoverOpen, p.mode == Offline:
		return nil
	case p.mode == OutOfPaper, p.mode == OnlyMarkers && p.hasPaper():
		return []byte{0x0c}
	}
	return []byte{0}
}

// Set changes the mode.
func (p *Printer) Set(mode Mode) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mode = mode
	p.changed.Broadcast()
}

// Delay makes each answer late.
func (p *Printer) Delay(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = d
}

// Received is all that the printer has got, without the queries.
func (p *Printer) Received() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return string(p.received)
}

// Kicks counts the commands that open a drawer.
func (p *Printer) Kicks() int { return bytes.Count([]byte(p.Received()), []byte("\x1bp")) }

// Papers counts the papers that were begun.
func (p *Printer) Papers() int { return bytes.Count([]byte(p.Received()), []byte("\x1b@")) }
