package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
)

// Scratch is a private directory in which a backup or a restored file is finished, on the disk where it will lie.
type Scratch struct {
	dir, File string
	lock      platform.Lock // tells it from one that a killed process left
}

const scratchPrefix = ".comanda-partial-"

func scratchAt(dir string) Scratch {
	return Scratch{dir, filepath.Join(dir, "copy"), platform.NewLock(filepath.Join(dir, "lock"), os.O_RDONLY|os.O_CREATE)}
}

// newScratch removes abandoned scratch directories in parent, checks the room for need bytes, and makes a new one.
func newScratch(parent string, need int64, opt db.Options) (Scratch, error) {
	RemoveAbandoned(parent)
	if err := checkRoom(parent, need, opt); err != nil {
		return Scratch{}, err
	}
	dir, err := os.MkdirTemp(parent, scratchPrefix)
	if err != nil {
		return Scratch{}, err
	}
	if dir, err = filepath.Abs(dir); err != nil { // SQLite takes no relative path in a URI
		return Scratch{}, err
	}
	if err := platform.Protect(dir); err != nil {
		return Scratch{}, errors.Join(err, platform.Remove(dir))
	}
	s := scratchAt(dir)
	_, _ = s.lock.TryLock() // on a disk without locks no other process gets it either
	return s, nil
}

// ScratchFor makes a scratch directory in dir with room for a copy of the file at path.
func ScratchFor(path, dir string, opt db.Options) (Scratch, error) {
	return newScratch(dir, roomForCopy(path, dir, opt), opt)
}

// RemoveAbandoned removes the scratch directories that killed processes have left in parent.
func RemoveAbandoned(parent string) {
	for _, dir := range platform.PathsWithPrefix(filepath.Join(parent, scratchPrefix)) {
		old := scratchAt(dir)
		if old.mustStay() {
			continue
		}
		if free, _ := old.lock.TryLock(); free {
			old.Remove()
		}
	}
}

// mustStay reports whether it is no scratch directory, or one that its process may not have locked yet. A process puts nothing
// in it before that.
func (s Scratch) mustStay() bool {
	st, err := os.Lstat(s.dir)
	if err != nil {
		return true
	}
	// In a shared folder another user may have made it. A link may lead anywhere, and opening a pipe never ends.
	lock, err := os.Lstat(s.lock.Path())
	hasOddLock := err == nil && !lock.Mode().IsRegular()
	if !st.IsDir() || hasOddLock {
		return true
	}
	entries, _ := os.ReadDir(s.dir) // one that can't be read goes by its age
	used := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != filepath.Base(s.lock.Path()) })
	return !used && time.Since(st.ModTime()) <= time.Hour
}

// Scratches lists the scratch directories beside the file.
func (d *DB) Scratches() []string {
	if d.OnServer() {
		return nil
	}
	return platform.PathsWithPrefix(filepath.Join(filepath.Dir(d.Path()), scratchPrefix))
}

// Remove deletes the directory with all that is in it.
func (s Scratch) Remove() {
	_ = s.lock.Unlock()
	_ = platform.RemoveAll(s.dir) // or the next backup does
}

// roomForCopy is the room that a copy of a shop's file needs in dir. On the file's own disk it has a reserve for orders.
func roomForCopy(path, dir string, opt db.Options) int64 {
	need := sizeWithWAL(path)
	if space, err := opt.Space(dir); err == nil && platform.SameDisk(filepath.Dir(path), dir) {
		need += int64(min(space.Total/10, 256<<20))
	}
	return need
}

// ErrNoRoom says that a disk lacks the room for a copy. Nothing was written.
var ErrNoRoom = errors.New("there is no room")

// withSlack is a little more than need, since the file may grow meanwhile.
func withSlack(need int64) int64 { return need + need/16 + 1<<20 }

func checkRoom(dir string, need int64, opt db.Options) error {
	space, err := opt.Space(dir)
	switch want := uint64(withSlack(need)); {
	case err != nil || space.Total == 0: // the system can't tell
	case tooLargeFor(space, need):
		return fmt.Errorf("%s is on FAT, which has no room for a file of 4 GiB: format it as ext4 or exFAT", dir)
	case space.Free < want:
		return fmt.Errorf("%w in %s: %d MiB are needed and %d MiB are free; free some space", ErrNoRoom, dir, want>>20+1, space.Free>>20)
	}
	return nil
}

func tooLargeFor(space db.Space, size int64) bool {
	return space.Filesystem == "FAT" && size >= 1<<32
}

// RoomLacking is how many bytes must be freed in dir before WriteFile takes a file of a size. It is 0 if the system can't
// tell, or if no room would help.
func RoomLacking(dir string, size int64, opt db.Options) int64 {
	space, err := opt.WithDefaults().Space(dir)
	if err != nil {
		return 0
	}
	if space.Total == 0 || tooLargeFor(space, size) {
		return 0
	}
	return max(0, withSlack(size)-int64(space.Free))
}

// NewScratch makes a scratch directory in parent, if that has room for need bytes.
func NewScratch(parent string, need int64, opt db.Options) (Scratch, error) {
	return newScratch(parent, need, opt.WithDefaults())
}

// WriteFile puts a private file of about size bytes at path, in one step and only when its disk has returned what was
// written. It replaces a file that is there.
func WriteFile(ctx context.Context, path string, size int64, opt db.Options, write func(io.Writer) error) error {
	s, err := NewScratch(filepath.Dir(path), size, opt)
	if err != nil {
		return err
	}
	defer s.Remove()
	f, err := platform.CreatePrivate(s.File)
	if err != nil {
		return err
	}
	written := sha256.New()
	if err := errors.Join(write(io.MultiWriter(f, written)), f.Close()); err != nil {
		return err
	}
	switch _, sum, err := readBack(ctx, s.File); {
	case err != nil:
		return err
	case sum != hex.EncodeToString(written.Sum(nil)):
		return fmt.Errorf("the disk of %s does not return what was written: take another", filepath.Dir(path))
	}
	platform.InheritOwner(s.File, path)
	return db.RenameSynced(s.File, path)
}

// publish gives the copy its name. The manifest goes first, so that no backup is ever without one.
func (s Scratch) publish(m Manifest) error {
	text, _ := json.MarshalIndent(m, "", "  ") // its fields always can be
	if err := writeSynced(s.File+ManifestSuffix, bytes.NewReader(append(text, '\n'))); err != nil {
		return err
	}
	_ = platform.CopyACL(s.File+ManifestSuffix, s.File) // after a failure it stays private
	if err := db.RenameSynced(s.File+ManifestSuffix, m.File+ManifestSuffix); err != nil {
		return err
	}
	err := db.RenameSynced(s.File, m.File)
	if err == nil {
		return nil
	}
	if sizeOf(m.File) == 0 { // the rename has failed, and not only its sync
		removeAll([]string{m.File + ManifestSuffix})
	}
	return err
}

func writeSynced(path string, from io.Reader) error {
	f, err := platform.CreatePrivate(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Sync(), f.Close())
}
