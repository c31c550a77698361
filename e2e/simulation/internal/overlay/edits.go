package main

// An edit replaces a text wherever it stands in one of Go's files.
type edit struct{ file, old, new string }

var edits = []edit{
	// The keys of hashes, which order large maps, and all that packages draw while they are initialised.
	{"runtime/rand.go", "globalRand.state.Init(*seed)", "globalRand.state.Init([32]byte{})"},
	// The order of maps, and the names of temporary files.
	{"runtime/rand.go", "func rand() uint64 {", "func rand() uint64 { if s := seededStream(&seededMaps); s != nil { return s.next() };"},
	// The globals of math/rand, from which the program draws its pauses.
	{"math/rand/v2/rand.go", "//go:linkname runtime_rand runtime.rand", "//go:linkname runtime_rand runtime.seededGlobal"},
	// The choice among ready cases, and the order of timers that are due together.
	{"runtime/select.go", "cheaprandn(uint32(norder + 1))", "uint32(seededDraw(&seededCases) % uint64(norder + 1))"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(seededTimers.next())"},
	// A goroutine runs until it blocks, however long its work or its system call takes.
	{"runtime/proc.go", "if retake(now) != 0 {", "if false {"},
	// Goroutines outside the bubble change no order inside: they never run next, and their turns are not counted. Whether
	// one inside runs next or last is drawn, so that seeds differ in their interleavings too.
	{"runtime/proc.go", "if randomizeScheduler && next && randn(2) == 0 {", "if next && (gp.bubble == nil || seededTurns.next()&1 == 0) {"},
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

import _ "unsafe"

// seededRand is SplitMix64.
type seededRand struct{ state uint64 }

//go:nosplit
func (s *seededRand) next() uint64 {
	if s != &seededOutside {
		seededDraws++
	}
	s.state += 0x9e3779b97f4a7c15
	z := (s.state ^ s.state>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

var (
	// Inside a bubble each kind of choice has a stream of its own, so that one more map changes no goroutine's turn.
	seededMaps, seededGlobals, seededCases, seededTimers, seededTurns seededRand

	seededOutside seededRand
	seededDraws   uint64 // inside, since the last collection of garbage
	seededOn      bool
)

// Reseed begins a history. The process must have one core, and no automatic collection of garbage.
func Reseed(seed uint64) {
	seededOutside = seededRand{state: seed}
	for _, s := range [...]*seededRand{&seededMaps, &seededGlobals, &seededCases, &seededTimers, &seededTurns} {
		s.state = seededOutside.next()
	}
	seededDraws, seededOn = 0, true
	// The bubble's time passes while a goroutine waits for a mutex whose holder sleeps. The bubble would hang otherwise.
	isIdleInSynctest[waitReasonSyncMutexLock] = true
	isIdleInSynctest[waitReasonSyncRWMutexLock] = true
	isIdleInSynctest[waitReasonSyncRWMutexRLock] = true
}

//go:nosplit
func seededStream(inside *seededRand) *seededRand {
	switch gp := getg(); {
	case !seededOn || gp != gp.m.curg || gp.m.locks > 0: // the runtime's own, as for a new thread
		return nil
	case gp.bubble != nil:
		return inside
	}
	return &seededOutside
}

//go:nosplit
func seededDraw(inside *seededRand) uint64 {
	if s := seededStream(inside); s != nil {
		return s.next()
	}
	return rand()
}

//go:linkname seededGlobal
func seededGlobal() uint64 { return seededDraw(&seededGlobals) }

// seededCollect is called by the root of a bubble at rest. Draws measure the work since the last collection: unlike bytes,
// they are the same in every run.
func seededCollect() {
	if !seededOn || seededDraws < 100_000 {
		return
	}
	gp := getg()
	bubble := gp.bubble
	gp.bubble, seededDraws = nil, 0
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
