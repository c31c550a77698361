package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/ops/recovery"
	"comanda/handlers/text/terminal"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The commands read one thing after another, so that one reader is enough for most of them.
const readers = 2

// onDisk adds a command's own options to those of the program.
func (s *session) onDisk(own db.Options) db.Options {
	opt := s.program.Disk
	opt.Readers, opt.ReadFor = cmp.Or(opt.Readers, readers), cmp.Or(own.ReadFor, opt.ReadFor)
	opt.MustExist, opt.Progress, opt.BeforeUpgrade, opt.Log = own.MustExist, own.Progress, own.BeforeUpgrade, cmp.Or(own.Log, opt.Log)
	opt.NoMigrate, opt.RemakeEmpty = own.NoMigrate, own.RemakeEmpty
	return opt
}

// now reads the program's wall clock.
func (s *session) now() time.Time {
	if s.program.Disk.Now == nil {
		return time.Now()
	}
	return s.program.Disk.Now()
}

// machine identifies this machine, by the name of --machine if there is one.
func (s *session) machine(name string) string {
	return outbox.Machine(cmp.Or(name, s.program.Machine))
}

// withFile opens the file that must exist, runs do, and closes the file.
func (s *session) withFile(path string, do func(*store.DB) error) error {
	return s.open(path, db.Options{MustExist: true}, do)
}

// open upgrades no schema on PostgreSQL, where that would stop the servers of other machines, and without a backup.
// It upgrades a file only while no server runs on it.
func (s *session) open(path string, opt db.Options, do func(*store.DB) error) error {
	opt.NoMigrate = db.IsURL(path)
	if s.program.Disk.VFS == "" { // a backup would bypass a simulated disk
		opt.BeforeUpgrade = backUpUnlessServed
	}
	return s.openToUpgrade(path, opt, do)
}

func backUpUnlessServed(ctx context.Context, path string, from, to int, opt db.Options) error {
	if outbox.IsServed(path) {
		return db.Refuse("an older comanda runs on %s, and would stop working once this command has upgraded the file: "+
			"use that program for the command, or restart the server with this one first", path)
	}
	return backup.BeforeUpgrade(ctx, path, from, to, opt)
}

// openToUpgrade is open for the commands whose job includes an upgrade.
func (s *session) openToUpgrade(path string, opt db.Options, do func(*store.DB) error) error {
	if loss := recovery.FindLoss(s.ctx, path, s.backupDir()); loss != nil && !opt.MustExist {
		return loss
	}
	db, err := store.Open(s.ctx, path, s.onDisk(opt))
	if err != nil {
		return err
	}
	err = do(db)
	if closeErr := db.Close(); err == nil && closeErr != nil {
		return fmt.Errorf("close %s: %w", db.Path(), closeErr)
	}
	return err
}

// backupDir is the folder of the server's backups, as far as a command can know it.
func (s *session) backupDir() (dir string) {
	if s.file != nil {
		dir, _ = s.file.Settings["backup-dir"].Value.(string)
	}
	return dir
}

// view reads from the file in one transaction. A row that is not there is told by sentence.
func (s *session) view(path, sentence string, do func(*outbox.Tx) error) error {
	return s.withFile(path, func(db *store.DB) error {
		err := db.View(s.ctx, do)
		if errors.Is(err, outbox.ErrNotFound) {
			return errors.New(sentence)
		}
		return err
	})
}

// update writes to the file that must exist, in one transaction. A transaction that has begun is waited for, so Ctrl-C
// does not leave open whether it was done.
func (s *session) update(path string, do func(*outbox.Tx) error) error {
	return s.write(path, db.Options{MustExist: true}, do)
}

// changed is the file that a command changed, in its own words.
type changed struct {
	path string // absolute
	made bool   // it was not there before
}

func (c changed) String() string {
	if c.made {
		return "in " + terminal.Visible(c.path, true) + ", which is new: give --db if the server has another file"
	}
	return "in " + terminal.Visible(c.path, true)
}

// makeOrUpdate is update for acts that are allowed before the first start: it makes the file that is not there.
func (s *session) makeOrUpdate(path string, do func(*outbox.Tx) error) (changed, error) {
	if db.IsURL(path) {
		return changed{path: db.Redact(path)}, s.write(path, db.Options{}, do)
	}
	_, before := os.Stat(path)
	err := s.write(path, db.Options{}, do)
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	return changed{path, errors.Is(before, fs.ErrNotExist)}, err
}

func (s *session) write(path string, opt db.Options, do func(*outbox.Tx) error) error {
	return s.open(path, opt, func(db *store.DB) error { return db.Update(context.WithoutCancel(s.ctx), do) })
}

// who names the operator in the file's log.
func who() string {
	if u, err := user.Current(); err == nil && u.Username != "" {
		return "cli " + u.Username
	}
	return "cli uid " + strconv.Itoa(os.Getuid())
}

func noSuchOrder(id, database string) string {
	text := fmt.Sprintf("there is no order %s in %s: check --db, and the id, which for a shop's order begins with its source, as in shop/1001", id, db.Redact(database))
	if strings.Contains(id, ":") {
		text += "; a box's order is listed by `comanda centre orders`, and has its story at the box"
	}
	return text
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
