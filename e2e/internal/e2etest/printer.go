package e2etest

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Printer is a receipt printer on a loopback port.
type Printer struct {
	Address      string
	IsOutOfPaper atomic.Bool

	mu   sync.Mutex
	jobs []PrintJob
}

// PrintJob is what one connection has brought.
type PrintJob struct {
	Bytes           []byte
	FirstAt, LastAt time.Time // of its bytes
	KickAt          time.Time // zero without a kick
	HasEnded        bool
}

var (
	kick        = []byte("\x1bp")
	statusQuery = []byte("\x10\x04")
)

// NewPrinter starts a printer that stops with the test. It serves one connection at a time.
func NewPrinter(t testing.TB) *Printer {
	listener := Must(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { _ = listener.Close() })
	p := &Printer{Address: listener.Addr().String()}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.serve(conn)
			_ = conn.Close()
		}
	}()
	return p
}

func (p *Printer) serve(conn io.ReadWriter) {
	p.mu.Lock()
	p.jobs = append(p.jobs, PrintJob{})
	job := &p.jobs[len(p.jobs)-1]
	p.mu.Unlock()
	buffer := make([]byte, 64<<10)
	for {
		n, err := conn.Read(buffer)
		p.mu.Lock()
		job.add(buffer[:n])
		job.HasEnded = err != nil
		p.mu.Unlock()
		if err != nil {
			return
		}
		// comanda sends nothing after a query until it has the answer.
		isAsked := bytes.HasSuffix(job.Bytes[:len(job.Bytes)-1], statusQuery)
		if isAsked && p.IsOutOfPaper.Load() {
			_, _ = conn.Write([]byte{0x72})
		} else if isAsked {
			_, _ = conn.Write([]byte{0x12})
		}
	}
}

func (j *PrintJob) add(data []byte) {
	if len(data) == 0 {
		return
	}
	j.LastAt = time.Now()
	if j.FirstAt.IsZero() {
		j.FirstAt = j.LastAt
	}
	j.Bytes = append(j.Bytes, data...)
	if j.KickAt.IsZero() && bytes.Contains(j.Bytes, kick) {
		j.KickAt = j.LastAt
	}
}

// Jobs lists the connections so far.
func (p *Printer) Jobs() []PrintJob {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]PrintJob(nil), p.jobs...)
}

// Count is how often the printer has got some bytes.
func (p *Printer) Count(text string) (n int) {
	for _, job := range p.Jobs() {
		n += bytes.Count(job.Bytes, []byte(text))
	}
	return n
}

// Kicks is how often the drawer was opened.
func (p *Printer) Kicks() int { return p.Count(string(kick)) }

// SetUpPrinter gives a till of the server at base a printer with a drawer, as its owner does.
func SetUpPrinter(t testing.TB, base, till, address string) {
	t.Helper()
	form := url.Values{"till": {till}, "address": {address}, "columns": {"48"}, "cuts": {"on"}, "drawer_pin": {"2"}}
	res := Must(http.PostForm(base+"/settings/printers", form))(t)
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		t.Fatalf("the printer is not set up: %s", res.Status)
	}
}
