package backup

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Series is the numbered backups of one shop's file in a directory, as plain databases.
type Series struct {
	DB   *DB
	Dir  string
	Keep int
	// Extra marks backups that were asked for beside a schedule. Keep counts them apart from the others.
	Extra bool
}

// listing is what a directory has of a series.
type listing struct {
	prefix   string   // of each backup's path
	latest   Manifest // of either kind; its File is "" if there is none
	rotation Rotation // of those that are Extra, or of the others
}

// list finds this file's backups. Another file may have had the same name and shop, as after a lost disk.
func (s Series) list(ctx context.Context) (listing, error) {
	var shop, origin string
	err := s.DB.View(ctx, func(tx *Tx) (err error) {
		shop, err = tx.Shop()
		if err != nil {
			return err
		}
		_, err = tx.sql.Find(sqlOrigin, nil, &origin)
		return err
	})
	name := strings.TrimSuffix(filepath.Base(s.DB.Path()), ".db") + "_" + shop + "_"
	l := listing{prefix: filepath.Join(s.Dir, name), rotation: Rotation{Keep: s.Keep}}
	for _, path := range platform.PathsWithPrefix(l.prefix) {
		var number int
		if _, err := fmt.Sscanf(path[len(l.prefix):], "%7d_", &number); err != nil {
			continue
		}
		l.rotation.Reserve(number)
		m, unread := manifestWithOrigin(ctx, path)
		if unread != nil {
			continue // what can't be told to be ours is never removed
		}
		if origin == "" || m.Origin != origin {
			continue
		}
		l.latest = m
		if m.Extra == s.Extra {
			l.rotation.Add(m.File, m.Verified)
		}
	}
	return l, err
}

func manifestWithOrigin(ctx context.Context, path string) (Manifest, error) {
	m, err := readManifest(path)
	if err != nil {
		return m, err
	}
	if m.Origin == "" { // an older comanda made it
		err = db.Inspect(ctx, path, func(c *sql.Conn) error { return m.readOrigin(ctx, c) })
	}
	return m, err
}

// Latest returns the newest backup; its File is "" if there is none.
func (s Series) Latest(ctx context.Context) (Manifest, error) {
	l, err := s.list(ctx)
	return l.latest, err
}

// Add makes a backup, and then removes the oldest beyond Keep, except the newest verified one. Without room it
// removes those first, but never the newest.
func (s Series) Add(ctx context.Context, progress func(string)) (Manifest, error) {
	l, err := s.list(ctx)
	if err := errors.Join(err, s.DB.CheckPath(), s.makeDir(ctx)); err != nil {
		return Manifest{}, err
	}
	opt := s.DB.Options()
	opt.Progress = progress
	file := fmt.Sprintf("%s%07d_%s.db", l.prefix, l.rotation.Next(), opt.Now().UTC().Format(timeInName))
	planned := Manifest{File: file, Extra: s.Extra}
	m, err := backUpAs(ctx, s.DB.Path(), planned, opt)
	for _, old := range l.rotation.expendable() {
		if !errors.Is(err, ErrNoRoom) {
			break
		}
		if removeBackup(old) != nil {
			break
		}
		l.rotation.forget(old)
		m, err = backUpAs(ctx, s.DB.Path(), planned, opt)
		if err != nil {
			err = fmt.Errorf("after %s was removed for room: %w", old, err)
		}
	}
	if err != nil && !errors.Is(err, ErrFindings) {
		return Manifest{}, err
	}
	for _, old := range l.rotation.Surplus(m.Verified) {
		err = errors.Join(err, removeBackup(old))
	}
	return m, err
}

const (
	timeInName  = "20060102T150405Z"
	seriesBegun = "backups begun"
)

// makeDir makes the directory the first time only. If it is missing later its disk is, and a new one would lie on the
// shop's own disk unnoticed.
func (s Series) makeDir(ctx context.Context) error {
	var before []outbox.OperatorAction
	err := s.DB.View(ctx, func(tx *Tx) (err error) {
		before, err = outbox.OperatorActs(tx.outboxTx, seriesBegun, s.Dir)
		return err
	})
	if err != nil || len(before) > 0 {
		return err
	}
	if err := os.Mkdir(s.Dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%w: make the directory, or plug its disk in", err)
	}
	_ = s.DB.Update(ctx, func(tx *Tx) error { return tx.Log("upkeep", seriesBegun, s.Dir, rand.Text()[:8]) }) // a file that takes no write needs its backup most
	return nil
}

// BackupState is how a server's Series fares.
type BackupState struct {
	Dir       string
	Scheduled bool
	Elsewhere bool      // Last is on another disk than the file
	Last      Manifest  // its File is "" if there is none
	Doing     string    // the progress of a running backup, or ""
	Since     time.Time // when that began
	Failure   string    // of the last try, or ""
}
