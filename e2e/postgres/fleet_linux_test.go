//go:build integration

package postgres

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

const (
	fleetServers = 3
	fleetDelay   = 500 * time.Microsecond // of a round trip, so that other servers can get between two statements
	pastTheLock  = 2500 * time.Millisecond
)

// fleet is several servers on one PostgreSQL with a synchronous standby, each behind lines of its own. Only the test's
// goroutine breaks things, while any number of clients ask.
type fleet struct {
	*trade
	primary, standby *pglab.Server
	flags            []string
	members          [fleetServers]member
	side             int // of the lines that lead to the primary
	began            time.Time
	answers          atomic.Int64
}

type member struct {
	child atomic.Pointer[harness.Child]
	lines [2]*pglab.Proxy
	trap  commitTrap
}

func newFleet(t *testing.T, primary *pglab.Server, exe, without string, flags ...string) *fleet {
	f := &fleet{primary: primary, flags: flags, began: time.Now()}
	f.standby = pgtest.Standby(t, f.primary, pglab.Sync)
	f.trade = newTrade(t, f.primary.URL())
	f.Exe, f.Without = exe, without
	for i := range f.members {
		m := &f.members[i]
		for side, s := range []*pglab.Server{f.primary, f.standby} {
			m.lines[side] = pgtest.Proxy(t, s.URL())
			m.lines[side].Delay(fleetDelay)
			m.lines[side].CutWhen(m.trap.see)
		}
		f.startMember(m)
	}
	return f
}

// url leads to whichever is the primary, past the lines.
func (f *fleet) url() string { return f.primary.URL(f.standby) + "?target_session_attrs=read-write" }

func (f *fleet) startMember(m *member) {
	_, second, _ := strings.Cut(m.lines[1].URL(), "@")
	f.File = strings.TrimSuffix(m.lines[0].URL(), "/postgres") + "," + second
	m.child.Store(must(f.Serve("", f.flags...))(f.t))
}

// commitTrap watches a server's lines for a COMMIT, or for its answer.
type commitTrap struct {
	mu       sync.Mutex
	names    [][]byte // under which COMMIT was prepared
	toServer bool
	spring   func() (cut bool)

	whole, overtaken atomic.Int64 // transactions that took one round trip, and those that the server refused as outdated
}

var preparesCommit = regexp.MustCompile(`([[:alnum:]]{11}\x00)COMMIT\x00`)

func (c *commitTrap) see(toServer bool, data []byte) (cut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	commit := bytes.Contains(data, []byte("COMMIT\x00"))
	if !toServer && commit && bytes.Contains(data, []byte("BEGIN\x00")) {
		c.whole.Add(1)
	} else if !toServer && bytes.Contains(data, []byte("CM001\x00")) {
		c.overtaken.Add(1)
	}
	if toServer && commit {
		if name := preparesCommit.FindSubmatch(data); name != nil {
			c.names = append(c.names, bytes.Clone(name[1]))
			return false
		}
	}
	if c.spring == nil || toServer != c.toServer || (!commit && !slices.ContainsFunc(c.names, func(name []byte) bool { return bytes.Contains(data, name) })) {
		return false
	}
	cut, c.spring = c.spring(), nil
	return cut
}

// atCommit runs do, if any, when a server's next COMMIT or its answer is on the line. Without do that line is cut.
func (f *fleet) atCommit(m *member, toServer bool, do func()) {
	var sprung atomic.Bool
	m.trap.mu.Lock()
	m.trap.toServer, m.trap.spring = toServer, func() bool {
		sprung.Store(true)
		if do != nil {
			do()
		}
		return do == nil
	}
	m.trap.mu.Unlock()
	wait := e2etest.Patiently(func() string { return fmt.Sprint(m.child.Load().Complain("sent none")) })
	wait.Every = time.Millisecond // soon, to see the next session begin
	wait.Await(f.t, "a COMMIT", sprung.Load)
	m.lines[f.side].CutWhen(m.trap.see)
}

// blow is one kind of fault. The server works again when it returns.
type blow struct {
	name   string
	strike func(f *fleet, m *member, c *harness.Child)
}

var blows = []blow{
	{"SIGKILL", func(f *fleet, m *member, c *harness.Child) { c.Kill(); f.replace(m) }},
	{"SIGKILL as COMMIT leaves", func(f *fleet, m *member, c *harness.Child) { f.atCommit(m, true, c.Kill); f.replace(m) }},
	{"SIGSTOP", func(_ *fleet, _ *member, c *harness.Child) { c.Halt(); time.Sleep(pastTheLock); c.Resume() }},
	{"SIGSTOP before COMMIT's answer", func(f *fleet, m *member, c *harness.Child) {
		f.atCommit(m, false, c.Halt)
		time.Sleep(pastTheLock / 5)
		c.Resume()
	}},
	{"all connections cut", func(f *fleet, m *member, _ *harness.Child) { m.lines[f.side].Cut() }},
	{"COMMIT lost", func(f *fleet, m *member, _ *harness.Child) { f.atCommit(m, true, nil) }},
	{"COMMIT's answer lost", func(f *fleet, m *member, _ *harness.Child) { f.atCommit(m, false, nil) }},
}

func (f *fleet) replace(m *member) {
	f.do(m.child.Load().WaitKilled(f.t.Context()))
	f.startMember(m)
}

// failOver kills the primary with a commit that the standby has not got, and promotes the standby.
func (f *fleet) failOver() {
	f.standby.Link.Hold()
	f.do(f.primary.Await(f.t.Context(), `SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'`))
	f.primary.Kill()
	f.do(f.standby.Promote(f.t.Context()))
	f.side = 1
}

// goesOn waits for the answers to so many more writes.
func (f *fleet) goesOn(answers int64) {
	f.t.Helper()
	answers += f.answers.Load()
	f.await("more answers", func() bool { return f.answers.Load() >= answers })
}

// now is the time in a history; never is that of an answer which has not come.
func (f *fleet) now() int64 { return int64(time.Since(f.began)) }

// errand makes a request to the server at a URL.
type errand func(ctx context.Context, base string) (*http.Request, error)

func byAPI(method, path, body string) errand {
	return func(ctx context.Context, base string) (*http.Request, error) {
		r, err := http.NewRequestWithContext(ctx, method, base+path, strings.NewReader(body))
		if err == nil {
			r.Header.Set("Content-Type", "application/json")
		}
		return r, err
	}
}

// ask sends one request to a server, or to the next that lives. Its code is 0 if the outcome is unknown. Any code but
// those named fails the test.
func (f *fleet) ask(server int, e errand, codes ...int) (code int, body []byte) {
	base := ""
	for i := 0; base == "" && i < fleetServers; i++ {
		base = f.members[(server+i)%fleetServers].child.Load().Address()
	}
	r, _ := e(f.t.Context(), base) // the address is valid
	res, err := f.Client.HTTP.Do(r)
	if err == nil {
		body, err = io.ReadAll(res.Body)
		res.Body.Close()
	}
	switch {
	case err != nil || res.StatusCode == http.StatusServiceUnavailable:
		time.Sleep(prove.RetryPause)
		return 0, nil
	case !slices.Contains(codes, res.StatusCode) || tooHigh.Match(body):
		f.t.Errorf("%s %s: %s %s", r.Method, r.URL.Path, res.Status, body)
		return 0, nil
	}
	if r.Method != http.MethodGet {
		f.answers.Add(1)
	}
	return res.StatusCode, body
}

// insist tries at one server after the other until it succeeds, and reports whether it did.
func (f *fleet) insist(server int, try func(server int) bool) bool {
	for giveUp := time.Now().Add(harness.Patience); !try(server); server++ {
		if f.t.Failed() || f.t.Context().Err() != nil {
			return false
		}
		if time.Now().After(giveUp) {
			f.t.Error("no server has taken a request")
		}
	}
	return true
}

// atOnce gives each script a client, which takes its deeds to servers drawn by dice, after pauses of up to so long.
func atOnce[D any](dice *rand.Rand, pause time.Duration, act func(server int, deed D) bool, scripts ...[]D) {
	var clients sync.WaitGroup
	for _, script := range scripts {
		own := rand.New(rand.NewPCG(dice.Uint64(), 0))
		clients.Go(func() {
			for _, deed := range script {
				time.Sleep(time.Duration(own.Int64N(int64(pause))))
				act(own.IntN(fleetServers), deed)
			}
		})
	}
	clients.Wait()
}

// rows returns the answer to a query of one text column, each row cut at its spaces.
func (f *fleet) rows(query string) (all [][]string) {
	for row := range strings.Lines(must(pglab.Ask(f.t.Context(), f.url(), `SELECT string_agg(one, E'\n') FROM (`+query+`) AS found (one)`))(f.t)) {
		all = append(all, strings.Fields(row))
	}
	return all
}
