//go:build integration

package simulation

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"net/url"
	"sync"
	"time"
)

// history is a digest of every request and answer with its time.
type history struct {
	sync.Mutex
	sum   hash.Hash
	dir   []byte    // differs from run to run, and is left out
	trace io.Writer // gets every line, the stories and the program's log
}

func newHistory(dir string, trace io.Writer) *history {
	return &history{sum: sha256.New(), dir: []byte(dir), trace: trace}
}

func (h *history) exchange(with, request string, body []byte, outcome string, answer []byte) {
	line := bytes.ReplaceAll(fmt.Appendf(nil, "%s %s: %s %s => %s %s\n", stamp(), with, request, body, outcome, bytes.TrimSpace(answer)), h.dir, nil)
	line = bytes.ReplaceAll(line, []byte(url.QueryEscape(string(h.dir))), nil) // as a form has it
	h.Lock()
	h.sum.Write(line)
	h.Unlock()
	_, _ = h.Write(line)
}

// Write adds to the trace alone.
func (h *history) Write(p []byte) (int, error) {
	h.Lock()
	defer h.Unlock()
	return h.trace.Write(p)
}

// beside is a writer for a log, which goes to the trace and to a writer of its own, a line at a time.
func (h *history) beside(own io.Writer) io.Writer { return logLines{h, own} }

type logLines struct {
	*history
	own io.Writer
}

func (l logLines) Write(p []byte) (int, error) {
	l.Lock()
	_, _ = l.own.Write(p)
	l.Unlock()
	return l.history.Write(p)
}

func (h *history) String() string { return fmt.Sprintf("%.8x", h.sum.Sum(nil)) }

func stamp() string { return time.Now().UTC().Format("01-02 15:04:05.000000") }
