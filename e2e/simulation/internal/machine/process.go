package machine

import (
	"context"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"comanda/store/db"
	"comanda/store/lab/crashdisk"
)

// Process is one program that runs on a Machine.
type Process struct {
	machine *Machine
	ctx     context.Context
	cancel  context.CancelFunc
	mount   *crashdisk.Mount
	sockets owner
	killed  atomic.Bool
	done    chan struct{}

	// The machine's lock guards these.
	fuse     fuse
	returned bool
	files    *snapshot // of the instant of Kill
	alone    bool      // no other process has run since that instant
}

// Start runs main as a new process, in a goroutine. main closes the databases that it opens. On a box without power the
// process is killed and done before main can run.
func (m *Machine) Start(main func(*Process)) *Process {
	p := &Process{machine: m, done: make(chan struct{})}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	var err error
	p.mount, err = m.volume.Mount(p.gate)
	must(err)
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.on {
		p.isolate()
		p.cancel()
		must(p.mount.Close())
		close(p.done)
		return p
	}
	for _, other := range m.processes {
		other.alone = false
	}
	m.processes = append(m.processes, p)
	m.changes++
	go func() {
		defer p.end()
		main(p)
	}()
	return p
}

// Context ends at Stop, at Kill, and when main has returned.
func (p *Process) Context() context.Context { return p.ctx }

// Options are the box's disk and clocks as this process sees them.
func (p *Process) Options() db.Options {
	m := p.machine
	return db.Options{
		Readers: 4, // the default follows the real machine's cores
		VFS:     p.mount.VFS(), Space: m.measure, Allocate: m.allocate, WatchWAL: m.watch,
		OpenWAL: func(path string) (db.WALFile, error) { return p.mount.Open(path) },
		Now:     m.Now, Boot: m.Boot, Synchronised: m.Synchronised,
	}
}

// Dial is the Network's, for a connection that ends with the process.
func (p *Process) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return p.machine.network.dial(ctx, &p.sockets, address)
}

// Listen is the Network's, for a listener and connections that end with the process.
func (p *Process) Listen(address string) (net.Listener, error) {
	return p.machine.network.listen(&p.sockets, address)
}

// Output passes on to w what the process writes until it is killed.
func (p *Process) Output(w io.Writer) io.Writer { return output{p, w} }

type output struct {
	process *Process
	to      io.Writer
}

func (o output) Write(b []byte) (int, error) {
	if o.process.Killed() {
		return len(b), nil
	}
	return o.to.Write(b)
}

// Stop is SIGTERM: it cancels the context.
func (p *Process) Stop() { p.cancel() }

// Kill is SIGKILL. From this instant no write of the process reaches the disk, and its peers read what it had sent and
// then a reset. Kill does not wait for Done, so any goroutine may call it, those of the process too.
func (p *Process) Kill() {
	m := p.machine
	m.mu.Lock()
	defer m.mu.Unlock()
	if p.returned || p.Killed() {
		return
	}
	p.isolate()
	p.files, p.alone = m.snapshot(), len(m.processes) == 1
	p.cancel()
}

// KillAfter lets n-1 more operations of this process change the disk, and kills it in place of the next. 0 calls that off.
func (p *Process) KillAfter(n int) {
	p.machine.mu.Lock()
	defer p.machine.mu.Unlock()
	p.fuse = fuse(n)
}

// Killed reports whether a kill or a power cut came before main returned.
func (p *Process) Killed() bool { return p.killed.Load() }

// Done is closed when main has returned and, after Kill, the traces of its dying are gone.
func (p *Process) Done() <-chan struct{} { return p.done }

// isolate takes the disk and the network away. The caller holds the machine's lock.
func (p *Process) isolate() {
	if !p.returned {
		p.killed.Store(true)
	}
	p.machine.changes++
	p.mount.Kill()
	p.machine.network.disconnect(&p.sockets)
}

// gate is asked before each change to the disk.
func (p *Process) gate(op crashdisk.Op, growth int64) int32 {
	m := p.machine
	m.mu.Lock()
	cut, kill := m.fuse.blows(), p.fuse.blows()
	m.changes++
	m.mu.Unlock()
	switch {
	case cut:
		m.CutPower()
	case kill:
		p.Kill()
	case growth > 0 && growth > m.free():
		return crashdisk.Full
	case op.Kind == crashdisk.Write:
		m.wrote(op.File)
	}
	return 0
}

// stragglersTake is how long goroutines that outlive main may take to close their files.
const stragglersTake = time.Minute

func (p *Process) end() {
	m := p.machine
	m.mu.Lock()
	p.returned = true
	m.mu.Unlock()
	p.mount.Kill()
	m.network.disconnect(&p.sockets)
	p.cancel()
	for pause := time.Nanosecond; p.mount.Close() != nil; pause *= 10 {
		if pause > stragglersTake {
			panic("machine: a process has ended and left a database open")
		}
		time.Sleep(pause)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if p.files != nil && p.alone {
		p.files.restore()
	} else if p.files != nil {
		p.files.restoreUnlocked()
	}
	m.processes = slices.DeleteFunc(m.processes, func(o *Process) bool { return o == p })
	m.changes++
	close(p.done)
}
