package whole

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/platform"
)

// The reasons why a database was restored without its settings.
const (
	NoSettings = "none"      // the backup has none, or the box reads none
	Unmanaged  = "unmanaged" // the box's file lacks managed = true
	ReadOnly   = "read_only" // this process may not replace that file
	Later      = "later"     // the box has the same shop's settings of today, which stay
	NoStart    = "no_start"  // a start would refuse them: see Problems
)

// Installed is the result of Install.
type Installed struct {
	backup.Restoration
	Settings     string   `json:"settings"`          // the file that has the backup's settings now, or ""
	Without      string   `json:"without_settings"`  // why they are not in force, or ""
	Problems     []string `json:"settings_problems"` // in English
	KeptSettings string   `json:"replaced_settings"` // the copy of the file that was there, or ""
	LeftOut      []string `json:"left_out"`          // settings that stay as this box has them, such as addr
	Senders      []string `json:"senders"`           // NAME=FILE of each --source that must be given again

	plan plan
	opt  db.Options
}

// plan is all that an installation changes. It is saved as a note first. Replacing the database is the one step that
// decides: after a kill, settle makes the rest agree with it.
type plan struct {
	backup.Swap
	Folder   string // new, with the backup's secrets
	Next     string // new, with its settings
	Settings string // the file that Next replaces; "" if none does
	Before   string // the copy of that file; "" if there was none
}

const noteSuffix = ".installing"

// Install restores the backup over the closed database r.To, and brings its settings into force for line, which may be
// nil. r.From is ignored. After an error all is as it was.
func (c *Copy) Install(ctx context.Context, r backup.RestoreRequest, line *settings.CommandLine, opt db.Options) (*Installed, error) {
	if _, err := Finish(ctx, r.To, opt); err != nil {
		return nil, err
	}
	swap, err := backup.SwapAt(r.To)
	if err != nil {
		return nil, err
	}
	done := &Installed{plan: planFor(swap), Without: NoSettings, opt: opt}
	unlock, err := done.plan.lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	if line != nil && c.HasSettings() {
		err = c.stage(ctx, done, *line)
	}
	if err == nil {
		err = done.plan.save(ctx, opt)
	}
	if err == nil && done.plan.Before != "" {
		err = copyText(ctx, done.plan.Settings, done.plan.Before, opt)
	}
	if err != nil {
		return nil, errors.Join(err, done.plan.discard())
	}
	r.From = c.Database()
	r.OpenedWith = c.OpenedWith
	done.Restoration, err = store.Restore(ctx, r, opt)
	restored, unsettled := done.plan.settle(context.WithoutCancel(ctx), opt)
	if err = errors.Join(err, unsettled); err != nil {
		if restored {
			err = errors.Join(err, done.undo(context.WithoutCancel(ctx)))
		}
		return nil, err
	}
	if kept := keptFor(line); len(kept.Former) > 0 { // the next start takes that key
		backup, _ := recordAt(ctx, c.Database()) // it has just been restored
		done.Access.NewerKey = done.Access.NewerKey || kept.hasReplaced(backup.Key.Detail)
	}
	return done, nil
}

func planFor(swap backup.Swap) plan {
	for n := 1; ; n++ {
		folder := restoredName(swap.File, n)
		if !exists(folder) && !exists(folder+".toml") {
			return plan{Swap: swap, Folder: folder, Next: folder + ".toml"}
		}
	}
}

// restoredName is the folder for the secrets of the nth restore to the database at db.
func restoredName(db string, n int) string {
	return fmt.Sprint(strings.TrimSuffix(db, filepath.Ext(db)), ".restored-", n)
}

// stage writes the secrets and the settings under new names, and decides whether they will be in force.
func (c *Copy) stage(ctx context.Context, done *Installed, line settings.CommandLine) error {
	p := &done.plan
	given, err := line.Given()
	if err != nil {
		return err
	}
	old, mode, unread := config.ReadText(given.Path)
	box, _ := config.Parse(given.Path, old, given.Flags) // its valid settings count
	text, leftOut, err := c.settingsFor(given, box, p.Folder)
	if err == nil {
		err = c.stageFiles(ctx, *p, text, done.opt)
	}
	if err != nil {
		return err
	}
	done.Settings, done.LeftOut = p.Next, leftOut
	for _, sender := range c.Senders {
		done.Senders = append(done.Senders, strings.Replace(sender, secretsDir, p.Folder+string(filepath.Separator), 1))
	}
	path := realPath(given.Path)
	switch _, _, refused := line.Read(&config.File{Path: given.Path, Text: text}); {
	case c.isOfThisBox(ctx, p.File, given.Path) && c.hasLaterSettings(line, p.File):
		done.Without = Later
	case exists(path) && (unread != nil || !config.Managed(old)):
		done.Without = Unmanaged
	case exists(path) && mode&0o222 == 0, !writable(filepath.Dir(path), done.opt):
		done.Without = ReadOnly
	case refused != nil:
		done.Without, done.Problems = NoStart, strings.Split(refused.Error(), "\n")
	default:
		done.Without, done.Settings, p.Settings = "", path, path
		if exists(path) {
			p.Before = freeName(path + ".before-restore-")
			done.KeptSettings = p.Before
		}
	}
	return nil
}

func (c *Copy) stageFiles(ctx context.Context, p plan, text []byte, opt db.Options) error {
	if err := p.save(ctx, opt); err != nil { // so that a kill leaves no secret behind
		return err
	}
	if err := os.Mkdir(p.Folder, 0o700); err != nil {
		return err
	}
	platform.InheritOwner(p.Folder, p.File)
	for name, content := range c.files {
		if base, ok := strings.CutPrefix(name, secretsDir); ok {
			if err := putDated(ctx, filepath.Join(p.Folder, base), content, c.MadeAt, opt); err != nil {
				return err
			}
		}
	}
	return putDated(ctx, p.Next, text, c.MadeAt, opt)
}

// Undo puts the old database and settings back. The restored database must be closed, and have taken no order.
func (done *Installed) Undo(ctx context.Context) error {
	unlock, err := done.plan.lock()
	if err != nil {
		return err
	}
	defer unlock()
	return done.undo(ctx)
}

func (done *Installed) undo(ctx context.Context) error {
	if err := done.plan.save(ctx, done.opt); err != nil {
		return err
	}
	if err := done.plan.Undo(); err != nil {
		return err
	}
	_, err := done.plan.settle(ctx, done.opt)
	return err
}

// Finish completes or takes back an installation at the database at path that a kill has interrupted. If there was one,
// the settings must be read again.
func Finish(ctx context.Context, path string, opt db.Options) (found bool, err error) {
	if path = realPath(path); !exists(path + noteSuffix) {
		return false, nil
	}
	p := plan{Swap: backup.Swap{File: path}}
	unlock, err := p.lock()
	if err != nil {
		return true, err
	}
	defer unlock()
	note, err := os.ReadFile(path + noteSuffix)
	if err == nil {
		err = json.Unmarshal(note, &p)
	}
	if err == nil && p.File != path {
		err = fmt.Errorf("it was begun for %s: move the folder back there, or remove the note and restore again", p.File)
	}
	if err == nil {
		_, err = p.settle(ctx, opt)
	}
	if err != nil {
		return true, fmt.Errorf("finish the interrupted restore that %s%s describes: %w", path, noteSuffix, err)
	}
	return true, nil
}

// lock keeps a second installation out, and a start that would take this one for interrupted.
func (p plan) lock() (unlock func(), err error) {
	lock := flock.New(p.File + noteSuffix + ".lock")
	if free, err := lock.TryLock(); err != nil {
		return nil, err
	} else if !free {
		return nil, fmt.Errorf("another restore of %s is running: wait until it has ended", p.File)
	}
	platform.InheritOwner(lock.Path(), p.File)
	return func() { _ = lock.Close() }, nil
}

func (p plan) save(ctx context.Context, opt db.Options) error {
	note, _ := json.Marshal(p) // its fields always can be
	return put(ctx, p.File+noteSuffix, note, opt)
}

// settle makes the settings those of the database that is in place, and removes the note. It can be repeated.
func (p plan) settle(ctx context.Context, opt db.Options) (restored bool, err error) {
	if restored, err = p.Swap.Settle(); err != nil {
		return false, err
	}
	switch {
	case p.Settings == "":
	case restored:
		err = copyText(ctx, p.Next, p.Settings, opt)
	case !sameText(p.Next, p.Settings):
	case p.Before == "":
		err = platform.Remove(p.Settings)
	default:
		err = copyText(ctx, p.Before, p.Settings, opt)
	}
	switch {
	case err != nil:
		return restored, err
	case restored:
		return true, platform.Remove(p.File + noteSuffix)
	}
	return false, p.discard()
}

// discard removes what was staged, and the note last.
func (p plan) discard() error {
	for _, name := range []string{p.Next, p.Folder, p.Before, p.File + noteSuffix} {
		if err := platform.RemoveAll(name); err != nil {
			return err
		}
	}
	return nil
}
