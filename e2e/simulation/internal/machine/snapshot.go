package machine

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gofrs/flock"
)

// smallFile is the size up to which a snapshot copies a file. A larger one, such as a backup, is only held open: it may be
// removed, but is not changed in place.
const smallFile = 64 << 10

// snapshot is the files of a box that are written beside SQLite, at one instant.
type snapshot struct {
	machine *Machine
	entries []entry // a folder before its contents
}

type entry struct {
	path   string
	info   fs.FileInfo
	small  []byte
	large  *os.File
	locked bool
}

func (m *Machine) snapshot() *snapshot {
	s := &snapshot{machine: m}
	m.walkBeside(func(path string, info fs.FileInfo) {
		e := entry{path: path, info: info}
		var err error
		switch {
		case !info.Mode().IsRegular():
		case info.Size() > smallFile:
			e.large, err = os.Open(path)
		default:
			e.small, err = os.ReadFile(path)
			e.locked = locked(path)
		}
		if err == nil { // or it was removed this moment
			s.entries = append(s.entries, e)
		}
	})
	return s
}

// walkBeside visits what the volume does not look after.
func (m *Machine) walkBeside(visit func(path string, info fs.FileInfo)) {
	walk(m.Dir, func(path string, info fs.FileInfo) {
		if !m.volume.Holds(path) {
			visit(path, info)
		}
	})
}

// locked reports whether a process holds the file's exclusive lock.
func locked(path string) bool {
	lock := flock.New(path, flock.SetFlag(os.O_RDONLY))
	free, err := lock.TryRLock()
	_ = lock.Close()
	return err == nil && !free
}

// restore makes the files as they were.
func (s *snapshot) restore() {
	s.machine.walkBeside(func(path string, _ fs.FileInfo) {
		if !slices.ContainsFunc(s.entries, func(e entry) bool { return e.path == path }) {
			must(os.RemoveAll(path))
		}
	})
	for _, e := range s.entries {
		e.restore()
	}
	s.release()
}

// restoreUnlocked puts back the files that were locked and are not any more.
func (s *snapshot) restoreUnlocked() {
	for _, e := range s.entries {
		if e.locked && !locked(e.path) {
			must(os.MkdirAll(filepath.Dir(e.path), 0o700))
			e.restore()
		}
	}
	s.release()
}

func (s *snapshot) release() {
	for _, e := range s.entries {
		_ = e.large.Close() // most are nil
	}
}

func (e entry) restore() {
	var was io.Reader = bytes.NewReader(e.small)
	switch {
	case e.info.IsDir():
		must(os.MkdirAll(e.path, e.info.Mode().Perm()))
		return
	case !e.info.Mode().IsRegular():
		return
	case e.large != nil:
		if now, err := os.Stat(e.path); err == nil && os.SameFile(now, e.info) {
			return
		}
		was = e.large
	default:
		if now, err := os.ReadFile(e.path); err == nil && bytes.Equal(now, e.small) {
			return
		}
	}
	f, err := os.OpenFile(e.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, e.info.Mode().Perm())
	must(err)
	_, err = io.Copy(f, was)
	must(err)
	must(f.Close())
	if e.info.Size() == 0 {
		return // a new file with an old time would pass for a restored copy: see platform.IsWatermarkRestored
	}
	must(os.Chtimes(e.path, e.info.ModTime(), e.info.ModTime()))
}
