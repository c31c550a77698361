package backup

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// Series is the numbered backups of one shop's file in a directory. The numbers order them, since clocks are set.
type Series struct {
	DB   *DB
	Dir  string
	Keep int
	// Extra marks backups that were asked for beside a schedule. Keep counts them apart from the others.
	Extra bool
}

// list returns this file's backups, oldest first, and the beginning of the next one's path. Another file may have had the
// same name and shop, as after a lost disk.
func (s Series) list(ctx context.Context) (all []Manifest, next string, err error) {
	var shop, origin string
	err = s.DB.View(ctx, func(tx *Tx) (err error) {
		if shop, err = tx.Shop(); err == nil {
			_, err = tx.sql.Find(sqlOrigin, nil, &origin)
		}
		return err
	})
	prefix := filepath.Join(s.Dir, strings.TrimSuffix(filepath.Base(s.DB.Path()), ".db")+"_"+shop+"_")
	last := 0
	for _, path := range outbox.PathsWithPrefix(prefix) {
		var n int
		if _, err := fmt.Sscanf(path[len(prefix):], "%7d_", &n); err != nil {
			continue
		}
		last = max(last, n)
		m, err := readManifest(path)
		if err == nil && m.Origin == "" { // an older comanda made it
			err = engine.Inspect(ctx, path, func(c *sql.Conn) error { return m.readOrigin(ctx, c) })
		}
		if err == nil && origin != "" && m.Origin == origin {
			all = append(all, m)
		}
	}
	return all, fmt.Sprintf("%s%07d_", prefix, last+1), err
}

// Latest returns the newest backup; its File is "" if there is none.
func (s Series) Latest(ctx context.Context) (Manifest, error) {
	all, _, err := s.list(ctx)
	if len(all) == 0 {
		return Manifest{}, err
	}
	return all[len(all)-1], err
}

// Add makes a backup, and then removes the oldest beyond Keep, except the newest verified one. Without room it
// removes those first, but never the newest.
func (s Series) Add(ctx context.Context, progress func(string)) (Manifest, error) {
	all, next, err := s.list(ctx)
	if err = errors.Join(err, s.DB.CheckPath(), s.makeDir(ctx)); err != nil {
		return Manifest{}, err
	}
	all = slices.DeleteFunc(all, func(m Manifest) bool { return m.Extra != s.Extra })
	opt := s.DB.Options()
	opt.Progress = progress
	planned := Manifest{File: next + opt.Now().UTC().Format(timeInName) + ".db", Extra: s.Extra}
	m, err := backUpAs(ctx, s.DB.Path(), planned, opt)
	for _, old := range s.surplus(all, false) {
		if !errors.Is(err, ErrNoRoom) || old == all[len(all)-1].File || removeBackup(old) != nil {
			break
		}
		all = slices.DeleteFunc(all, func(m Manifest) bool { return m.File == old })
		if m, err = backUpAs(ctx, s.DB.Path(), planned, opt); err != nil {
			err = fmt.Errorf("after %s was removed for room: %w", old, err)
		}
	}
	if err != nil && !errors.Is(err, ErrFindings) {
		return Manifest{}, err
	}
	for _, old := range s.surplus(all, m.Verified) {
		err = errors.Join(err, removeBackup(old))
	}
	return m, err
}

// surplus lists the backups that go once another is made, oldest first.
func (s Series) surplus(all []Manifest, verified bool) (files []string) {
	for i, old := range slices.Backward(all) {
		if len(all)-i >= s.Keep && (verified || !old.Verified) {
			files = append(files, old.File)
		}
		verified = verified || old.Verified
	}
	slices.Reverse(files)
	return files
}

const (
	timeInName  = "20060102T150405Z"
	seriesBegun = "backups begun"
)

// makeDir makes the directory the first time only. If it is missing later its disk is, and a new one would lie on the
// shop's own disk unnoticed.
func (s Series) makeDir(ctx context.Context) error {
	var before []outbox.OperatorAct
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
