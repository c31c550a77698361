package main

// An edit replaces a text wherever it stands in one of Go's files.
type edit struct{ file, old, new string }

var edits = []edit{
	// The keys of hashes, which order large maps, and all that packages draw while they are initialised.
	{"runtime/rand.go", "globalRand.state.Init(*seed)", "globalRand.state.Init([32]byte{})"},
	// The order of maps, the globals of math/rand and the names of temporary files.
	{"runtime/rand.go", "func rand() uint64 {", "func rand() uint64 { if s := seededStream(); s != nil { return s.next() };"},
	// The choice among ready cases, and the order of timers that are due together.
	{"runtime/select.go", "cheaprandn(uint32(norder + 1))", "randn(uint32(norder + 1))"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(seededInside.next())"},
	// A goroutine runs until it blocks, however long its work or its system call takes.
	{"runtime/proc.go", "if retake(now) != 0 {", "if false {"},
	// Goroutines outside the bubble change no order inside: they never run next, and their turns are not counted. Whether
	// one inside runs next or last is drawn, so that seeds differ in their interleavings too.
	{"runtime/proc.go", "if randomizeScheduler && next && randn(2) == 0 {", "if next && (gp.bubble == nil || seededInside.next()&1 == 0) {"},
	{"runtime/proc.go", "if pp.schedtick%61 == 0 && ", "if false && "},
	// Garbage is collected while the bubble is at rest, since a collection preempts goroutines and empties each sync.Pool.
	{"runtime/synctest.go", "\t\tunlock(&bubble.mu)\n\t\tsystemstack(", "\t\tunlock(&bubble.mu); seededCollect()\n\t\tsystemstack("},
	// A mutex is not handed over by the real time that a goroutine has waited.
	{"internal/sync/mutex.go", "starvationThresholdNs = 1e6", "starvationThresholdNs = 1 << 62"},
	// Large maps of pointers are ordered by addresses, which differ between runs. These two wake goroutines in that order.
	{"context/context.go", "map[canceler]struct{}", "map[canceler]uint64"},
	{"context/context.go", "p.children[child] = struct{}{}", "p.children[child] = seededChildren.Add(1)"},
	{"context/context.go", "for child := range c.children {", "for _, child := range seededOrder(c.children) {"},
	{"net/http/server.go", "for c := range s.activeConn {", "for _, c := range seededOrder(s.activeConn) {"},
	// The store writes the process id into its file, and the API shows it.
	{"os/exec.go", "func Getpid() int { return syscall.Getpid() }", "func Getpid() int { return 1 << 22 }"}, // above Linux's highest
}

// added are the new files, which the edits call.
var added = map[string]string{
	"runtime/seeded.go": `package runtime

// seededRand is SplitMix64.
type seededRand struct{ state, draws uint64 }

//go:nosplit
func (s *seededRand) next() uint64 {
	s.draws++
	s.state += 0x9e3779b97f4a7c15
	z := (s.state ^ s.state>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

var (
	seededInside, seededOutside seededRand // of a bubble
	seededOn                    bool
)

// Reseed begins a history. The process must have one core, and no automatic collection of garbage.
func Reseed(seed uint64) {
	seededOutside = seededRand{state: seed}
	seededInside, seededOn = seededRand{state: seededOutside.next()}, true
	// The bubble's time passes while a goroutine waits for a mutex whose holder sleeps. The bubble would hang otherwise.
	isIdleInSynctest[waitReasonSyncMutexLock] = true
	isIdleInSynctest[waitReasonSyncRWMutexLock] = true
	isIdleInSynctest[waitReasonSyncRWMutexRLock] = true
}

//go:nosplit
func seededStream() *seededRand {
	switch gp := getg(); {
	case !seededOn || gp != gp.m.curg || gp.m.locks > 0: // the runtime's own, as for a new thread
		return nil
	case gp.bubble != nil:
		return &seededInside
	}
	return &seededOutside
}

// seededCollect is called by the root of a bubble at rest. Draws measure the work since the last collection: unlike bytes,
// they are the same in every run.
func seededCollect() {
	if !seededOn || seededInside.draws < 100_000 {
		return
	}
	gp := getg()
	bubble := gp.bubble
	gp.bubble, seededInside.draws = nil, 0
	GC()
	Gosched() // to the finalizers
	gp.bubble = bubble
}
`,
	"context/seeded.go": `package context

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
)

var seededChildren atomic.Uint64

func seededOrder(children map[canceler]uint64) []canceler {
	if len(children) == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Keys(children), func(a, b canceler) int { return cmp.Compare(children[a], children[b]) })
}
`,
	"net/http/seeded.go": `package http

import (
	"cmp"
	"maps"
	"slices"
)

func seededOrder(conns map[*conn]struct{}) []*conn {
	return slices.SortedFunc(maps.Keys(conns), func(a, b *conn) int { return cmp.Compare(a.rwc.RemoteAddr().String(), b.rwc.RemoteAddr().String()) })
}
`,
}
