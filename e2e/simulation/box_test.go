//go:build integration

package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"comanda/e2e/simulation/internal/machine"
	"comanda/handlers/app"
)

// This file alone knows the program, and only as a command line with an Env.

// site holds the machines and their network.
type site struct {
	w       *walk
	dir     string
	network *machine.Network
	boxes   []*box
	bell    chan struct{} // rings when a process has ended
	servers []*http.Server
}

// box is the program on a machine, with a service manager that starts it again.
type box struct {
	*site
	name    string
	address string
	machine *machine.Machine
	client  *http.Client
	token   string // the owner's, once the shop asks for a login

	sendToken string     // the till's, from then on
	newName   string     // given as --shop, which lets the server begin anew beside the traces of a lost file
	dice      *rand.Rand // for how long it stays off
	server    unit
	relay     unit

	timekeeping timekeeping
	bias        time.Duration // its clock is ahead by this for good

	starts     int
	startedAt  time.Time
	wentDownAt time.Time     // the end of the last server that had finished starting
	skew       time.Duration // of its clock after a step, beside the bias
	steppedAt  time.Time
	cut        bool // the walk knows that the power is off
	darkTill   time.Time
	fullTill   time.Time // zero unless the disk is full
	adriftTill time.Time // the clock is not synchronised yet
	backups    int

	documents   map[string]answer // by path
	documentsOf uint64            // the machine's count of changes when they were read
}

// unit is a process that is kept running.
type unit struct {
	wanted  bool
	process *machine.Process
	startAt time.Time
	code    int
	log     *tail
}

// tail keeps the end of a log.
type tail struct{ lines [8][]byte }

func (t *tail) Write(p []byte) (int, error) {
	copy(t.lines[:], t.lines[1:])
	t.lines[len(t.lines)-1] = slices.Clone(p)
	return len(p), nil
}

// openSite has the world listen, and returns the shop's box.
func openSite(w *walk, dir string) *box {
	s := &site{w: w, dir: dir, network: machine.NewNetwork(), bell: make(chan struct{}, 1)}
	for _, service := range w.services {
		listener, err := s.network.Listen(service.address)
		check(err)
		server := &http.Server{Handler: w.handler(service)}
		s.servers = append(s.servers, server)
		go func() { _ = server.Serve(listener) }()
	}
	b := s.neighbour("shop")
	for name, text := range map[string]string{"secret": secret, "adyen.secret": hexSecret, "token": "made:up", "client": "made\nup"} {
		b.save(name, text)
	}
	return b
}

// check is for errors of the real machine, after which no history could be trusted.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// neighbour adds a box that is not started yet.
func (s *site) neighbour(name string) *box {
	dir := filepath.Join(s.dir, name)
	check(os.Mkdir(dir, 0o700))
	b := &box{site: s, name: name, address: fmt.Sprint("127.0.0.1:", 8080+len(s.boxes)), machine: machine.New(s.network, dir, s.w.stream("disk", name).Uint64()),
		dice:   s.w.stream("box", name),
		client: &http.Client{Timeout: 2 * time.Minute, Transport: &http.Transport{DialContext: s.network.Dial, DisableCompression: true, IdleConnTimeout: time.Minute}}}
	s.boxes = append(s.boxes, b)
	return b
}

// close ends every goroutine of the site, as a bubble must.
func (s *site) close() {
	close(s.w.ended)
	s.w.Unlock()
	for _, b := range s.boxes {
		b.machine.CutPower()
		<-b.machine.Off()
		b.client.CloseIdleConnections()
	}
	for _, server := range s.servers {
		_ = server.Close()
	}
	time.Sleep(time.Hour)
}

func (b *box) url() string             { return "http://" + b.address }
func (b *box) path(name string) string { return filepath.Join(b.machine.Dir, name) }
func (b *box) save(name, text string)  { check(os.WriteFile(b.path(name), []byte(text), 0o600)) }

// launch starts a command line as a process.
func (b *box) launch(words []string, stdout, stderr io.Writer, code *int) *machine.Process {
	if words = append(slices.Clone(words), "--db", b.path("comanda.db")); words[0] == "serve" {
		words = append(words, "--addr", b.address, "--insecure", "--require-login=false") // so that a stranger's order is taken, and the till's
	}
	if words[0] == "serve" && b.newName != "" {
		words = append(words, "--shop", b.newName)
	}
	idle, synchronous := b.w.idle, map[control]string{noSync: "NORMAL"}[b.w.control]
	p := b.machine.Start(func(p *machine.Process) {
		disk := p.Options()
		disk.Idle, disk.Synchronous = idle, synchronous
		if words[0] != "serve" && words[0] != "relay" {
			disk.Readers = 2 // as the other commands do by default; each connection parses the whole schema
		}
		*code = app.Main(p.Context(), words, app.Env{Stdin: strings.NewReader(""), Stdout: p.Output(stdout), Stderr: p.Output(stderr), Environ: []string{},
			Disk: disk, Dial: b.dialer(p), Listen: p.Listen, Now: disk.Now, Boot: disk.Boot, Synchronised: disk.Synchronised, Machine: b.name})
	})
	go func() {
		<-p.Done()
		select {
		case b.bell <- struct{}{}:
		default:
		}
	}()
	return p
}

// dialer reaches only the warehouse while the internet is gone. What a box says to another is part of the history.
func (b *box) dialer(p *machine.Process) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		b.w.Lock()
		cutOff := b.w.offline && address != b.w.warehouse.address
		toBox := slices.ContainsFunc(b.boxes, func(other *box) bool { return other.address == address })
		b.w.Unlock()
		if cutOff {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ENETUNREACH}
		}
		conn, err := p.Dial(ctx, network, address)
		if err == nil && toBox {
			conn = tapped{conn, b.w.history}
		}
		return conn, err
	}
}

type tapped struct {
	net.Conn
	history *history
}

func (t tapped) Write(p []byte) (int, error) {
	t.history.exchange("to the centre", "", p, "", nil)
	return t.Conn.Write(p)
}

func (t tapped) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	t.history.exchange("from the centre", "", nil, "", p[:n])
	return n, err
}

// wait lets time go by, and tends the boxes meanwhile.
func (s *site) wait(d time.Duration) {
	for until := time.Now().Add(d); ; {
		next := until
		for _, b := range s.boxes {
			for _, due := range b.tend() {
				if due.After(time.Now()) && due.Before(next) {
					next = due
				}
			}
		}
		if !time.Now().Before(until) {
			return
		}
		timer := time.NewTimer(time.Until(next))
		s.w.meanwhile(func() {
			select {
			case <-timer.C:
			case <-s.bell:
			}
		})
		timer.Stop()
	}
}

// tend does what is due, and returns the times at which there may be more.
func (b *box) tend() []time.Time {
	now := time.Now()
	if !b.machine.On() && !b.cut {
		b.cut = true
		b.w.died("the power is cut")
		if dark := now.Add(pick(b.dice, time.Second, time.Second, 20*time.Second, 20*time.Second, time.Minute, time.Minute, time.Hour)); dark.After(b.darkTill) {
			b.darkTill = dark
		}
	}
	b.reap(&b.server)
	b.reap(&b.relay)
	if !now.Before(b.fullTill) && !b.fullTill.IsZero() {
		b.fullTill = time.Time{}
		b.w.died("the disk has room again")
		b.machine.Free()
	}
	if b.cut && !now.Before(b.darkTill) {
		b.w.meanwhile(func() { b.machine.PowerUp() })
		b.reap(&b.server)
		b.reap(&b.relay)
		b.cut, b.adriftTill = false, now.Add(pick(b.dice, 0, 0, time.Minute, 20*time.Minute))
	}
	b.machine.SetSynchronised(b.timekeeping != unsynchronised && b.skew == 0 && !now.Before(b.adriftTill))
	if !b.cut {
		b.keepRunning(&b.server, "serve")
		b.keepRunning(&b.relay, "relay")
	}
	return []time.Time{b.darkTill, b.fullTill, b.adriftTill, b.server.startAt, b.relay.startAt}
}

// reap notes the end of a process. Only a full disk is a cause to end unasked.
func (b *box) reap(u *unit) {
	if u.process == nil {
		return
	}
	select {
	case <-u.process.Done():
	default:
		return
	}
	if u == &b.server && time.Since(b.startedAt) > startTakes {
		b.wentDownAt = time.Now()
	}
	killed := u.process.Killed()
	u.process, u.startAt = nil, time.Now().Add(pick(b.dice, 100*time.Millisecond, 2*time.Second, 20*time.Second))
	switch {
	case killed && !b.cut:
		b.w.died("a process is killed")
	case !killed && (u.wanted || u.code != 0) && b.fullTill.IsZero():
		b.w.giveUpRun(refusesWork, "the %s's process has ended with the code %d:\n%s", b.name, u.code, bytes.Join(u.log.lines[:], nil))
	case !killed && u.wanted:
		u.startAt = time.Now().Add(10 * time.Minute)
	}
}

func (b *box) keepRunning(u *unit, command string) {
	if !u.wanted || u.process != nil || time.Now().Before(u.startAt) {
		return
	}
	u.log = &tail{}
	u.process = b.launch([]string{command, "--log-format", "text", "--log-level", "info"}, io.Discard, b.w.history.beside(u.log), &u.code)
	if u == &b.server {
		b.started()
	}
}

// started notes that the server begins anew.
func (b *box) started() {
	b.starts, b.startedAt = b.starts+1, time.Now()
	if b == b.w.box {
		b.w.shop.leftAloneTill = time.Time{}
	}
}

func (b *box) up() bool {
	return b.server.process != nil && !b.server.process.Killed() && b.machine.On()
}

// startTakes is the time that a server gets to start, and to do the work that is overdue.
const startTakes = time.Second

// lastUp is the latest time at which the server was running and had finished starting.
func (b *box) lastUp() time.Time {
	if b.up() && time.Since(b.startedAt) > startTakes {
		return time.Now()
	}
	return b.wentDownAt
}

// dark reports whether the power stays off for longer than the staff would wait.
func (b *box) dark() bool     { return time.Until(b.darkTill) > 2*time.Minute }
func (b *box) impaired() bool { return b.dark() || !b.fullTill.IsZero() }
func (b *box) hasRelay() bool { return b.relay.wanted || b.relay.process != nil }

// start returns once the server answers.
func (b *box) start() {
	b.server.wanted, b.server.startAt = true, time.Time{}
	b.request(http.MethodGet, "/healthz", nil, nil)
}

// stop ends the processes in good order. The second relay stays off.
func (b *box) stop() {
	b.server.wanted = false
	b.end(&b.server)
	b.setRelay(false)
}

func (b *box) setRelay(wanted bool) {
	b.relay.wanted = wanted
	if !wanted {
		b.end(&b.relay)
	}
}

func (b *box) end(u *unit) {
	for began := time.Now(); u.process != nil; b.wait(100 * time.Millisecond) {
		u.process.Stop()
		if time.Since(began) > time.Minute {
			b.w.giveUpRun(neverEnds, "the %s's process does not stop", b.name)
		}
	}
}

// kill strikes now, or in the middle of the process's next writes.
func (b *box) kill(server, relay bool, after int) {
	for _, u := range []*unit{&b.server, &b.relay} {
		switch {
		case u.process == nil || (u == &b.server && !server) || (u == &b.relay && !relay):
		case after == 0:
			u.process.Kill()
		default:
			u.process.KillAfter(after)
		}
	}
}

func (b *box) cutPowerAfter(operations int) {
	if operations == 0 {
		b.machine.CutPower()
	} else {
		b.machine.CutPowerAfter(operations)
	}
}

func (b *box) fill(lasts time.Duration) {
	b.fullTill = time.Now().Add(lasts)
	b.machine.Fill(oneOf[int64](b.w, 0, 0, 100_000))
}

func (b *box) setSkew(skew time.Duration) {
	b.machine.StepClock(skew - b.skew)
	b.machine.SetSynchronised(false)
	b.skew, b.steppedAt = skew, time.Now()
}

// trustedSince reports whether the box has known its clock to be right from a time on, and the vendors' clocks agree.
func (b *box) trustedSince(at time.Time) bool {
	return b.w.clocksAreRight() && b.skew == 0 && !b.steppedAt.After(at) && !b.adriftTill.After(at)
}

// heal calls off the faults that are still to strike, and waits for those that have struck to end.
func (b *box) heal() {
	b.machine.CutPowerAfter(0)
	for _, u := range []*unit{&b.server, &b.relay} {
		if u.process != nil {
			u.process.KillAfter(0)
		}
	}
	for b.wait(0); b.impaired() || b.cut; {
		b.wait(time.Minute)
	}
}

// run runs a command beside the server, again if the power cuts it off. It returns its output and whether it succeeded.
func (b *box) run(words ...string) (said string, succeeded bool) {
	for {
		for b.wait(0); b.cut; {
			b.wait(time.Second + time.Until(b.darkTill))
		}
		var out, problems bytes.Buffer
		var code int
		p := b.launch(words, &out, &problems, &code)
		b.w.meanwhile(func() {
			select {
			case <-p.Done():
			case <-time.After(6 * time.Hour):
				p.Kill()
				code = -1
			}
		})
		if code == -1 {
			b.w.giveUpRun(neverEnds, "comanda %s does not end", strings.Join(words, " "))
		}
		if p.Killed() {
			b.w.counts.add("a command is cut off")
			continue
		}
		if out.Len() == 0 || (code != 0 && !slices.Contains(words, "--json")) {
			out.Write(problems.Bytes())
		}
		b.w.history.exchange(b.name, "comanda "+strings.Join(words, " "), nil, fmt.Sprint(code), out.Bytes())
		return out.String(), code == 0
	}
}

func (b *box) mustRun(words ...string) string {
	for {
		full := !b.fullTill.IsZero()
		said, succeeded := b.run(words...)
		if succeeded {
			return said
		} else if !full {
			b.w.giveUpRun(refusesWork, "comanda %s: %s", strings.Join(words, " "), said)
		}
		b.wait(time.Until(b.fullTill))
	}
}

func (b *box) backUp() string {
	b.backups++
	name := fmt.Sprint("backup", b.backups, ".db")
	b.mustRun("backup", b.path(name))
	return name
}

// restore leaves the box stopped, and removes the file that it has replaced.
func (b *box) restore(backup string, fileLost bool) {
	b.heal()
	b.start() // a killed server leaves a -wal, over which no backup is restored
	if fileLost {
		b.server.wanted, b.relay.wanted = false, false
		b.cutPowerAfter(0)
	}
	b.stop()
	b.heal()
	if fileLost {
		b.remove("comanda.db*")
	}
	b.mustRun("restore", b.path(backup))
	b.remove("comanda.db.before-restore-*")
}

func (b *box) remove(pattern string) {
	names, err := filepath.Glob(b.path(pattern))
	for _, name := range names {
		err = errors.Join(err, os.Remove(name))
	}
	check(err)
}
