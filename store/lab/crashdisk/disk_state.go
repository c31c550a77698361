package crashdisk

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
)

// Content is the bytes of a file.
type Content []byte

func (c Content) apply(op Op) Content {
	switch op.Kind {
	case Write:
		if need := int(op.Offset) + len(op.Data); need > len(c) {
			c = append(c, make([]byte, need-len(c))...)
		}
		copy(c[op.Offset:], op.Data)
	case Truncate:
		c = append(c, make([]byte, max(0, int(op.Offset)-len(c)))...)[:op.Offset]
	}
	return c
}

// State is a disk after some operations: its synced contents, and the writes that a power cut may lose.
type State struct {
	safe    map[string]Content // synced content, by file
	pending map[string][]write // not synced yet
	fresh   map[string]bool    // files whose creation is not synced
	gone    map[string]bool    // files whose removal is not synced
	order   []string           // names in order of creation
}

// write is a write or a truncate that is not synced yet.
type write struct {
	Op
	dropped bool // by a sync that failed: no later one puts it on the disk
}

// NewState returns a disk that holds these files, synced.
func NewState(files map[string]Content) *State {
	p := &State{map[string]Content{}, map[string][]write{}, map[string]bool{}, map[string]bool{}, nil}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		p.safe[name] = files[name]
		p.order = append(p.order, name)
	}
	return p
}

// Do carries out one operation.
func (p *State) Do(op Op) {
	switch op.Kind {
	case Create:
		if _, known := p.safe[op.File]; !known {
			p.order = append(p.order, op.File)
		}
		p.safe[op.File], p.fresh[op.File], p.gone[op.File] = Content{}, true, false
		p.pending[op.File] = nil
	case Write, Truncate:
		p.pending[op.File] = append(p.pending[op.File], write{Op: op})
	case Sync:
		for _, w := range p.pending[op.File] {
			if !w.dropped {
				p.safe[op.File] = p.safe[op.File].apply(w.Op)
			}
		}
		p.pending[op.File] = nil
	case SyncFailed:
		for i := range p.pending[op.File] {
			p.pending[op.File][i].dropped = true
		}
	case Delete:
		p.gone[op.File] = true
	case SyncDir:
		for name, gone := range p.gone {
			if gone {
				delete(p.safe, name)
				p.pending[name] = nil
			}
		}
		p.fresh, p.gone = map[string]bool{}, map[string]bool{}
	}
}

// A Cut decides which unsynced operations survive a power cut.
type Cut struct {
	Name string
	// keeps decides whether an unsynced write to a file survives.
	keeps func(r *rand.Rand) func(file string) bool
	names func(r *rand.Rand) bool // whether an unsynced creation or removal survives
	torn  bool                    // keeps is asked for each sector instead of each write
}

func always(yes bool) func(*rand.Rand) bool { return func(*rand.Rand) bool { return yes } }
func coin(r *rand.Rand) bool                { return r.IntN(2) == 0 }

func everyFile(keep func(*rand.Rand) bool) func(*rand.Rand) func(string) bool {
	return func(r *rand.Rand) func(string) bool { return func(string) bool { return keep(r) } }
}

// Everything is the cut that loses nothing, like the page cache after a kill.
var Everything = Cut{"everything is there", everyFile(always(true)), always(true), false}

// Cuts are the ways in which the power may go.
var Cuts = []Cut{
	{"nothing unsynced is there", everyFile(always(false)), always(false), false},
	Everything,
	{"some sectors are there", everyFile(coin), always(true), true},
	{"one file's writes are there and another's not", bySide, always(true), false},
	{"names are undone", everyFile(coin), coin, true},
}

// bySide keeps all that was written to a file or nothing of it: the disk has reordered writes across files.
func bySide(r *rand.Rand) func(string) bool {
	side := map[string]bool{}
	return func(file string) bool {
		if _, known := side[file]; !known {
			side[file] = coin(r)
		}
		return side[file]
	}
}

// sector is the unit that a disk writes atomically, in bytes.
const sector = 512

// Image returns the files on the disk after the cut.
func (p *State) Image(c Cut, r *rand.Rand) map[string]Content {
	left := map[string]Content{}
	keeps := c.keeps(r)
	for _, name := range p.order {
		safe, there := p.safe[name]
		if !there || (p.fresh[name] && !c.names(r)) || (p.gone[name] && c.names(r)) {
			continue
		}
		body := append(Content{}, safe...)
		for _, w := range p.pending[name] {
			for part := range c.survivors(w.Op, func() bool { return keeps(name) }) {
				body = body.apply(part)
			}
		}
		left[name] = body
	}
	return left
}

// Fingerprint identifies an image together with its number of promises, so that equal ones are examined once.
func Fingerprint(image map[string]Content, promises int) (id [32]byte) {
	h := sha256.New()
	fmt.Fprintln(h, promises)
	for _, name := range slices.Sorted(maps.Keys(image)) {
		fmt.Fprintln(h, name, len(image[name]))
		h.Write(image[name])
	}
	h.Sum(id[:0])
	return id
}

// survivors are the parts of an unsynced write or truncate that reach the disk.
func (c Cut) survivors(op Op, keep func() bool) iter.Seq[Op] {
	return func(yield func(Op) bool) {
		if !c.torn || op.Kind == Truncate {
			_ = keep() && yield(op)
			return
		}
		for from := 0; from < len(op.Data); {
			to := min(len(op.Data), from+sector-int((op.Offset+int64(from))%sector))
			if keep() && !yield(Op{Kind: Write, Offset: op.Offset + int64(from), Data: op.Data[from:to]}) {
				return
			}
			from = to
		}
	}
}
