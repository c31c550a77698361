package machine

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"

	"comanda/store/lab/crashdisk"
)

// Machine is one box. Its methods may be called from any goroutine of the bubble.
type Machine struct {
	// Dir is its folder, with symbolic links resolved.
	Dir string

	network *Network
	volume  *crashdisk.Volume
	clocks
	space
	watchers

	mu        sync.Mutex
	random    *rand.Rand
	processes []*Process // that have not ended, the oldest first
	fuse      fuse
	on        bool
	off       chan struct{}
	lastCut   string
	changes   uint64
}

// New returns a box that is powered up, with its clock right and synchronised. Its files are those in the existing folder
// dir. The seed decides what its power cuts lose.
func New(n *Network, dir string, seed uint64) *Machine {
	dir, err := filepath.EvalSymlinks(dir)
	must(err)
	m := &Machine{Dir: dir, network: n, random: rand.New(rand.NewPCG(seed, 0)), space: space{dir: dir}}
	m.volume = crashdisk.NewVolume(m.Now)
	m.boot()
	return m
}

func (m *Machine) boot() {
	m.on, m.off = true, make(chan struct{})
	m.clocks.boot(fmt.Sprintf("%016x", m.random.Uint64()))
}

// Changes counts what may have changed the answers of a program on the box: each operation that changes the disk, and
// each start, kill and end of a process.
func (m *Machine) Changes() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changes
}

// On reports whether the box has power.
func (m *Machine) On() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.on
}

// Off is closed when the present boot is over: the power was cut, all processes have ended, and the folder holds what
// the cut has left.
func (m *Machine) Off() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.off
}

// CutPower kills all processes in one instant, and loses some of what is not synced. It does not wait for Off.
func (m *Machine) CutPower() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.on {
		return
	}
	m.on, m.fuse = false, 0
	all := slices.Clone(m.processes)
	earlier := slices.DeleteFunc(slices.Clone(all), func(p *Process) bool { return !p.Killed() })
	for _, p := range all {
		p.isolate()
	}
	files := m.snapshot()
	for _, p := range all {
		p.cancel()
	}
	go func() {
		for _, p := range all {
			<-p.done
		}
		files.restore()
		for _, p := range earlier { // the snapshot may hold traces of their dying
			p.files.restoreUnlocked()
		}
		m.loseUnsynced()
	}()
}

func (m *Machine) loseUnsynced() {
	m.mu.Lock()
	defer m.mu.Unlock()
	cut := crashdisk.Cuts[m.random.IntN(len(crashdisk.Cuts))]
	must(m.volume.Cut(cut, m.random))
	m.lastCut = cut.Name
	close(m.off)
}

// CutPowerAfter lets n-1 more operations change the disk, and cuts the power in place of the next. 0 calls that off.
func (m *Machine) CutPowerAfter(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.on {
		m.fuse = fuse(n)
	}
}

// PowerUp waits for Off, begins a new boot without processes, and returns the name of the cut that ended the last one.
// On a box that has power it does nothing and returns "".
func (m *Machine) PowerUp() (cut string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	off := m.off
	if m.on {
		return ""
	}
	m.mu.Unlock()
	<-off
	m.mu.Lock()
	if m.off == off { // or another caller was first
		m.boot()
	}
	return m.lastCut
}

// A fuse counts operations down. At 0 it is not lit.
type fuse int

func (f *fuse) blows() bool {
	if *f <= 0 {
		return false
	}
	*f--
	return *f == 0
}
