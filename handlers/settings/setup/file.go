package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gofrs/flock"

	"comanda/handlers/settings/config"
	"comanda/handlers/settings/tomldoc"
	"comanda/store/platform"
)

// The states of the file. Only a Managed one is written.
const (
	Managed    = "managed"
	Unmanaged  = "unmanaged"
	ReadOnly   = "read_only" // it says managed = true, but this process may not replace it
	Absent     = "absent"
	Unreadable = "unreadable"
)

// File is the file of settings at one moment.
type File struct {
	Path, State string
	Version     string // changes with its text and its state

	text string
}

// version covers the state, since the inputs for secrets mean another thing in a form that only shows lines.
func version(text, state string) string { return hash(state + text) }

// read returns a *Refusal for a file that can't be read. It quotes nothing of the text.
func (e *Editor) read() (File, document, error) {
	text, _, err := config.ReadText(e.opt.Path)
	if err == nil { // or a saved change would put another user's lines into effect
		err = config.CheckWriters(e.opt.Path)
	}
	f := File{Path: e.opt.Path, State: Managed, text: string(text)}
	d, wrong := decode(f.text)
	if wrong != nil {
		err = errors.New("the file is no TOML")
		if line := tomldoc.LineOf(wrong); line > 0 {
			err = fmt.Errorf("line %d is no TOML", line)
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist) && e.mayCreate():
		f.text, err = newFile, nil
	case errors.Is(err, fs.ErrNotExist):
		f.State, err = Absent, nil
	case err != nil:
		f.State = Unreadable
	case !config.Managed(text):
		f.State = Unmanaged
	case !replaceable(f.Path):
		f.State = ReadOnly
	}
	f.Version = version(f.text, f.State)
	return f, d, refusal(Unreadable, err)
}

// newFile is the text of a file that the editor is yet to make.
const newFile = tomldoc.ManagedLine

// mayCreate is false beside a link that leads nowhere.
func (e *Editor) mayCreate() bool {
	_, err := os.Lstat(e.opt.Path)
	return e.opt.Creates && errors.Is(err, fs.ErrNotExist) && writable(filepath.Dir(e.opt.Path))
}

// replaceable reports whether this process may replace the file, and put secrets beside its name.
func replaceable(path string) bool {
	real, err := platform.StoredPath(path)
	if err != nil {
		return false
	}
	info, err := os.Stat(real)
	return err == nil && info.Mode()&0o222 != 0 && writable(real) && writable(filepath.Dir(real)) && writable(filepath.Dir(path))
}

// save writes the new secrets, checks and tests the draft, and replaces the file. After an error the secrets are gone again.
func (e *Editor) save(ctx context.Context, d *draft) (tested bool, err error) {
	for _, f := range d.files {
		done, unmarked := markUnsaved(e.opt.Path, f.Path)
		if unmarked != nil {
			return false, unmarked
		}
		defer done()
		if err := create(f.Path, f.content, nil); err != nil {
			return false, err
		}
		defer func() {
			if err != nil {
				_ = platform.Remove(f.Path) // no setting names it
			}
		}()
	}
	syncDir(e.opt.Path)
	if _, err := e.opt.Next.Check(ctx, []byte(d.after)); err != nil {
		return false, refusal("no_start", err)
	}
	if tested, err = e.tryDraft(ctx, d); err != nil {
		return false, err
	}
	return tested, e.write(ctx, d)
}

// undo takes a saved draft back, with its secrets.
func (e *Editor) undo(ctx context.Context, d *draft) error {
	if err := e.write(ctx, &draft{before: d.after, after: d.before}); err != nil {
		return fmt.Errorf("put the old settings back: %w", err)
	}
	for _, f := range d.files {
		_ = platform.Remove(f.Path) // no setting names it
	}
	return nil
}

// write renames the new text over the file, if that still has the old one. A first file comes in the same way, since an
// empty one would pass for a person's. The lock keeps other servers out. A text editor takes no lock, so the comparison
// comes last.
func (e *Editor) write(ctx context.Context, d *draft) (err error) {
	path := e.opt.Path
	if !e.mayCreate() {
		if path, err = platform.StoredPath(path); err != nil {
			return err
		}
	}
	hidden := filepath.Join(filepath.Dir(path), "."+filepath.Base(path))
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	lock := flock.New(hidden + ".lock")
	if _, err := lock.TryLockContext(ctx, 20*time.Millisecond); err != nil {
		return fmt.Errorf("lock the settings: %w", err)
	}
	defer lock.Close()
	next := hidden + ".next"
	_ = platform.Remove(next) // a kill leaves one
	if err := create(next, d.after, func(f *os.File) error { return d.inherit(f, path) }); err != nil {
		return err
	}
	defer platform.Remove(next)
	if now, _, err := e.read(); err != nil || now.text != d.before {
		return ErrChanged
	}
	return platform.RenameAndSync(next, path)
}

// inherit gives a new file the owner and the mode of the one at path, if there is one.
func (d *draft) inherit(f *os.File, path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	mode := info.Mode().Perm()
	if slices.ContainsFunc(d.assignments, func(a assignment) bool { return holdsSecret(d.table.kind, a.key, plain(a.value)) }) {
		mode &^= 0o007
	}
	keepOwner(f, info)
	if err := f.Chmod(mode); err != nil {
		return err
	}
	if platform.OtherWriters(f.Name()) != "" { // the new file could not keep the old one's group
		return f.Chmod(mode &^ 0o022)
	}
	return nil
}

// create writes and syncs a new private file, or leaves none. prepare may be nil.
func create(path, text string, prepare func(*os.File) error) error {
	f, err := platform.CreatePrivate(path)
	if err != nil {
		return err
	}
	if _, err = f.WriteString(text); err == nil && prepare != nil {
		err = prepare(f)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		_ = platform.Remove(path)
	}
	return err
}

// syncDir makes the names beside a file outlast a power cut, on systems that can sync a folder.
func syncDir(file string) {
	if dir, err := os.Open(filepath.Dir(file)); err == nil {
		_ = dir.Sync()
		_ = dir.Close()
	}
}
