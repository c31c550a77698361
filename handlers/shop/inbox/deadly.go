package inbox

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sync"

	"comanda/store/shop"
)

// Marks outlive a process that dies. *outbox.Holder has them.
type Marks interface {
	Mark(n int64) (end func(sync bool))
	LeftMarks() []int64
}

// errDeadly is the cause with which a delivery is set aside after mostDeaths.
var errDeadly = errors.New("the server ended twice while it mapped this message, the second time with no other beside it: the mapping probably " +
	"takes too much memory for it. Mend the mapping and retry the message, or see to it by hand")

const (
	mostDeaths   = 2
	mostSuspects = 100  // that are handed on to a further process
	deathBits    = 0b11 // of a mark
)

// deathWatch finds the delivery whose mapping ends the process, which no error or panic reports. Every mapping is marked
// while it runs. A delivery whose mark a dead process has left is a suspect, and is mapped with no other beside it. So a
// second death is its own, and one that a kill met by chance is simply decided.
//
// A mark is a key, and in its lowest two bits the deaths that its being left would prove. The key is made of the digest,
// so an item of a list has one before it is stored, and of the mapping, so a mended one is tried anew.
type deathWatch struct {
	marks   Marks
	salts   map[string]uint64 // by source
	mapping sync.RWMutex      // held while a delivery is mapped; a suspect holds it alone

	mu    sync.Mutex
	byKey map[int64]*suspect
}

type suspect struct {
	deaths int64
	acquit func(sync bool) // ends the mark that hands it on, should another delivery end this process first; nil afterwards
}

// newDeathWatch returns nil without marks.
func newDeathWatch(marks Marks, sources map[string]*Source) *deathWatch {
	if marks == nil {
		return nil
	}
	w := &deathWatch{marks: marks, salts: map[string]uint64{}, byKey: map[int64]*suspect{}}
	for name, s := range sources {
		sum := sha256.Sum256([]byte(name + s.fingerprint()))
		w.salts[name] = binary.BigEndian.Uint64(sum[:])
	}
	for _, mark := range marks.LeftMarks() {
		key, deaths := mark&^deathBits, mark&deathBits
		if deaths == 0 { // the mark of a run's plan
			continue
		}
		if s := w.byKey[key]; s != nil {
			s.deaths = max(s.deaths, deaths)
			continue
		}
		proven := deaths >= mostDeaths
		if proven || len(w.byKey) < mostSuspects {
			w.byKey[key] = &suspect{deaths: deaths}
		}
	}
	for key, s := range w.byKey {
		s.acquit = marks.Mark(key | s.deaths)
	}
	return w
}

func (w *deathWatch) key(d shop.Delivery) int64 {
	var digest [8]byte
	copy(digest[:], d.Digest)
	salted := binary.BigEndian.Uint64(digest[:]) ^ w.salts[d.Source]
	return int64(salted>>5) &^ deathBits // 59 bits, since a mark must be below 10¹⁸
}

func (w *deathWatch) deaths(key int64) int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.byKey[key]; s != nil {
		return s.deaths
	}
	return 0
}

func (w *deathWatch) suspects(d shop.Delivery) bool { return w != nil && w.deaths(w.key(d)) > 0 }

// enter waits until a delivery may be mapped, and marks it until leave is called. The error is errDeadly.
func (w *deathWatch) enter(d shop.Delivery) (leave func(), err error) {
	if w == nil {
		return func() {}, nil
	}
	key := w.key(d)
	switch w.deaths(key) {
	case 0:
		w.mapping.RLock()
		end := w.marks.Mark(key | 1)
		return func() {
			end(false)
			w.mapping.RUnlock()
		}, nil
	case 1:
		w.mapping.Lock()
		end := w.marks.Mark(key | mostDeaths)
		return func() {
			end(true) // or a power cut could bring back a mark that sets a harmless delivery aside
			w.mapping.Unlock()
		}, nil
	}
	return nil, errDeadly
}

// release is called when a delivery has been through all of its expressions, or is set aside. The next process does not
// hear of it. This one would still map a suspect alone, as when a person retries it.
func (w *deathWatch) release(d shop.Delivery) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.byKey[w.key(d)]; s != nil && s.acquit != nil {
		s.acquit(false)
		*s = suspect{deaths: 1}
	}
}
