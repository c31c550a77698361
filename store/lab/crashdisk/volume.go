package crashdisk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// Volume is a disk for long runs. The real files are its page cache, and it makes no real sync. For each write that is
// not synced it keeps the bytes that were there before, so its memory and the cost of a cut do not grow with the files.
//
// A file that was changed, replaced or removed other than through a Mount counts as synced, and so does its directory.
// The Volume tells that by the time of modification, which it sets from its own clock after SQLite's writes.
// It is safe for concurrent use.
type Volume struct {
	clock func() time.Time

	mu      sync.Mutex
	files   map[string]*cached // by path
	written []*cached          // since their times were set
}

// cached is what a Volume knows of one file.
type cached struct {
	path    string
	users   int
	file    *os.File    // open while it has users
	seen    fs.FileInfo // after the last writes; nil during further ones
	size    int64
	changes []change // not synced

	fresh    bool    // its creation is not synced
	syncsDir bool    // its next sync syncs the directory
	removed  Content // its last contents, if it was removed and that is not synced
}

// change is a write or a truncate, with what it takes to undo it.
type change struct {
	Op
	before []byte // from Offset on
	size   int64  // of the file before
}

// NewVolume returns a disk whose files get their times from clock.
func NewVolume(clock func() time.Time) *Volume {
	return &Volume{clock: clock, files: map[string]*cached{}}
}

// Holds reports whether the file at path has been opened through a Mount since the last cut, or is the shared memory of
// such a file.
func (v *Volume) Holds(path string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.files[strings.TrimSuffix(path, "-shm")] != nil
}

// use opens the file at path for one more user.
func (v *Volume) use(path string, fresh bool) (*cached, error) {
	c := v.files[path]
	if c != nil && c.removed == nil && c.users > 0 && c.isAtPath() {
		c.users++
		return c, nil
	}
	if c == nil || c.removed != nil || c.users > 0 || v.changedOutside(c) {
		c = &cached{path: path, fresh: fresh}
	}
	var err error
	if c.file, err = os.OpenFile(path, os.O_RDWR, 0); errors.Is(err, fs.ErrPermission) {
		c.file, err = os.Open(path)
	}
	if err != nil {
		return nil, err
	}
	c.users, v.files[path] = 1, c
	c.seen, err = c.file.Stat()
	return c, err
}

func (c *cached) isAtPath() bool {
	open, _ := c.file.Stat()
	there, err := os.Stat(c.path)
	return err == nil && os.SameFile(open, there)
}

// release closes the file after its last user. An earlier close would drop SQLite's locks on it.
func (v *Volume) release(c *cached) {
	v.setTimes()
	c.users--
	if c.users == 0 {
		_ = c.file.Close()
		c.file = nil
	}
}

// changedOutside reports whether the file is not as the Volume left it, and then counts it and its directory as synced.
func (v *Volume) changedOutside(c *cached) bool {
	now, err := os.Stat(c.path)
	switch {
	case c.removed != nil && err != nil:
		return false
	case c.removed == nil && err == nil && c.seen != nil && now.ModTime().Equal(c.seen.ModTime()) && os.SameFile(now, c.seen):
		return false
	}
	c.changes = nil
	v.syncDir(c.path)
	return true
}

// prepare is called before a write or a truncate, and returns the file's size.
func (v *Volume) prepare(c *cached) (int64, error) {
	if c.seen == nil {
		return c.size, nil
	}
	now, err := c.file.Stat()
	if err != nil {
		return 0, err
	}
	if !now.ModTime().Equal(c.seen.ModTime()) { // by a connection that bypasses the Volume
		c.changes = nil
	}
	c.seen, c.size, v.written = nil, now.Size(), append(v.written, c)
	return c.size, nil
}

// note keeps what a write or a truncate is about to destroy.
func (v *Volume) note(c *cached, op Op) error {
	size, err := v.prepare(c)
	if err != nil {
		return err
	}
	end := size
	c.size = op.Offset
	if op.Kind == Write {
		end = min(size, op.Offset+int64(len(op.Data)))
		c.size = max(size, op.Offset+int64(len(op.Data)))
	}
	before := make([]byte, max(0, end-op.Offset))
	if _, err := c.file.ReadAt(before, op.Offset); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	op.Data = slices.Clone(op.Data)
	c.changes = append(c.changes, change{op, before, size})
	return nil
}

// setTimes ends a run of writes.
func (v *Volume) setTimes() {
	for _, c := range v.written {
		_ = os.Chtimes(c.path, time.Time{}, v.clock()) // it may have been moved away
		c.seen, _ = c.file.Stat()
	}
	v.written = v.written[:0]
}

func (v *Volume) sync(c *cached) {
	c.changes = nil
	if c.syncsDir {
		c.syncsDir = false
		v.syncDir(c.path)
	}
}

// syncDir puts the names of the files beside path on the disk.
func (v *Volume) syncDir(path string) {
	for name, c := range v.files {
		if filepath.Dir(name) != filepath.Dir(path) {
			continue
		}
		c.fresh = false
		if c.removed != nil {
			delete(v.files, name)
		}
	}
}

// Cut leaves the real files as a power cut of this kind may, and removes their shared memory. No file may be open.
func (v *Volume) Cut(cut Cut, r *rand.Rand) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, c := range v.files {
		if c.users > 0 {
			return fmt.Errorf("cut the power: %s is still open", c.path)
		}
		v.changedOutside(c)
	}
	keeps := cut.keeps(r)
	var errs []error
	for _, path := range slices.Sorted(maps.Keys(v.files)) {
		c := v.files[path]
		_ = os.Remove(path + "-shm") // most files have none
		if (c.fresh && !cut.names(r)) || (c.removed != nil && cut.names(r)) {
			_ = os.Remove(path) // it may be removed already
		} else if c.removed != nil || len(c.changes) > 0 {
			errs = append(errs, c.lose(cut, func() bool { return keeps(path) }), os.Chtimes(path, time.Time{}, c.seen.ModTime()))
		}
	}
	clear(v.files)
	return errors.Join(errs...)
}

// lose undoes all changes in place, and makes again those parts of them that survive.
func (c *cached) lose(cut Cut, keep func() bool) error {
	f, err := os.OpenFile(c.path, os.O_RDWR|os.O_CREATE, c.seen.Mode())
	if err != nil {
		return err
	}
	apply := func(op Op) {
		if err == nil && op.Kind == Truncate {
			err = f.Truncate(op.Offset)
		} else if err == nil {
			_, err = f.WriteAt(op.Data, op.Offset)
		}
	}
	apply(Op{Kind: Write, Data: c.removed})
	for _, ch := range slices.Backward(c.changes) {
		apply(Op{Kind: Write, Offset: ch.Offset, Data: ch.before})
	}
	if len(c.changes) > 0 {
		apply(Op{Kind: Truncate, Offset: c.changes[0].size})
	}
	for _, ch := range c.changes {
		for part := range cut.survivors(ch.Op, keep) {
			apply(part)
		}
	}
	return errors.Join(err, f.Close())
}
