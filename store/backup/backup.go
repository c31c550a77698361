package backup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// ErrFindings says that a backup was made, of a file whose rows break an invariant.
var ErrFindings = errors.New("the backup was made, but it is not verified")

// Backup copies the file at from, which may be in use and of an older schema, to the new file to. The copy gets its
// name only when it is synced and checked and has its manifest. Of opt it uses the clocks, Space and Progress.
func Backup(ctx context.Context, from, to string, opt db.Options) (Manifest, error) {
	return backUpAs(ctx, from, Manifest{File: to}, opt)
}

func backUpAs(ctx context.Context, from string, m Manifest, opt db.Options) (Manifest, error) {
	from, err := db.Resolve(from, true)
	if err != nil {
		return Manifest{}, err
	}
	if m.File, err = freeName(from, m.File); err != nil {
		return Manifest{}, err
	}
	dir := filepath.Dir(m.File)
	m, err = backUp(ctx, from, m, opt.WithDefaults(), false)
	switch {
	case err != nil:
		return m, fmt.Errorf("no backup was made in %s, and earlier ones are untouched: %w", dir, err)
	case !m.Verified:
		return m, fmt.Errorf("%w: %s; run `comanda doctor`", ErrFindings, strings.Join(m.Findings, "; "))
	}
	return m, nil
}

// freeName returns the absolute path of a backup that overwrites nothing.
func freeName(from, to string) (string, error) {
	if _, name := filepath.Split(to); name == "" {
		return "", db.Refuse("%s names a directory: name a new file in it", to)
	}
	to, err := filepath.Abs(to)
	if err != nil {
		return "", err
	}
	if err := platform.CheckName(to); err != nil {
		return "", db.Refuse("%s can't be used: %v; name another file", to, err)
	}
	dir, err := platform.RealPath(filepath.Dir(to))
	if err != nil {
		return "", db.Refuse("the directory %s can't be reached: make it, or plug its disk in", filepath.Dir(to))
	}
	to = filepath.Join(dir, filepath.Base(to))
	// Most disks of Windows and macOS ignore letter case.
	isCompanion := slices.ContainsFunc(db.Companions(from), func(name string) bool { return strings.EqualFold(name, to) })
	if _, err := os.Lstat(to); err == nil || sizeOf(to+"-wal") > 0 || isCompanion {
		return "", db.Refuse("the name %s is taken, and a backup overwrites nothing: name a new file", to)
	}
	return to, nil
}

// backUp fills in m, which names the new file.
func backUp(ctx context.Context, from string, m Manifest, opt db.Options, evenDamaged bool) (Manifest, error) {
	s, err := ScratchFor(from, filepath.Dir(m.File), opt)
	if err != nil {
		return Manifest{}, err
	}
	defer s.Remove()
	m.MadeAt, m.Findings = opt.Now().UTC(), []string{}
	stamp := stampOf(from, opt)
	if err := db.Copy(ctx, from, s.File, opt.Report); err != nil {
		return m, err
	}
	err = markBackup(ctx, s.File, stamp)
	if db.IsDamage(err) {
		err = nil // the check below names the damage
	}
	if err != nil {
		return m, err
	}
	opt.Report("reading the backup back")
	if m.Bytes, m.SHA256, err = readBack(ctx, s.File); err != nil {
		return m, err
	}
	opt.Report("checking the backup")
	err = db.Inspect(ctx, s.File, func(c *sql.Conn) error { return m.check(ctx, c) })
	if evenDamaged && (errors.Is(err, db.ErrDamaged) || db.IsDamage(err)) {
		m.Findings, err = append(m.Findings, err.Error()), nil
	}
	if err != nil {
		return m, err
	}
	m.Verified = len(m.Findings) == 0
	return m, s.publish(m)
}

// stampOf returns the arguments of outbox.SQLStampBackup for a backup that begins now.
func stampOf(source string, opt db.Options) []any {
	opt = opt.WithDefaults()
	file := platform.IdentityOf(source)
	synchronised, err := opt.Synchronised()
	boot, bootMS := opt.Boot()
	return []any{opt.Now().UnixMilli(), boot, bootMS, synchronised && err == nil, file.Inode, file.BornAt}
}

// markBackup has the copy begin an epoch even if it is put in place by hand, and tells it when it was made.
func markBackup(ctx context.Context, path string, stamp []any) error {
	return db.Edit(ctx, path, func(c *sql.Conn) error {
		_, err := c.ExecContext(ctx, outbox.SQLStampBackup, stamp...)
		if unlessOlder(err) != nil {
			return err
		}
		_, err = c.ExecContext(ctx, outbox.SQLMarkBackup)
		return unlessOlder(err)
	})
}

// unlessOlder drops the error of a statement that an older schema can't prepare.
func unlessOlder(err error) error {
	if db.Unprepared(err) {
		return nil
	}
	return err
}

const sqlOrphans = `SELECT c.* FROM sqlite_schema AS s, pragma_foreign_key_check(s.name) AS c WHERE s.type = 'table'`

// SQLOrphans lists the rows of comanda's tables that point to a row which is not there. An application's are its own care.
func SQLOrphans() string { return sqlOrphans + db.AndOwnTable("s.name") }

// check describes the copy and adds its broken invariants to the findings. Broken pages or indexes are ErrDamaged.
func (m *Manifest) check(ctx context.Context, c *sql.Conn) error {
	described := errors.Join(m.describe(ctx, c), m.readOrigin(ctx, c))
	var found db.Findings
	if err := found.Check(ctx, c, `PRAGMA integrity_check`); err != nil {
		return err
	}
	if !found.None() {
		return fmt.Errorf("%w, or the backup's disk is (%s): `comanda doctor` tells which", db.ErrDamaged, firstFindings(slices.Concat(found.Pages, found.Gaps, found.Indexes)))
	}
	var v Verified
	var orphans, missing, accepted int64
	_ = c.QueryRowContext(ctx, outbox.SQLLosses).Scan(&missing, &accepted) // most files have no such row
	if err := errors.Join(described, c.QueryRowContext(ctx, strings.Replace(SQLOrphans(), "c.*", "count(*)", 1)).Scan(&orphans), unlessOlder(compareTables(ctx, c, &v))); err != nil {
		return err
	}
	if missing > 0 {
		m.Findings = append(m.Findings, fmt.Sprintf("%d acknowledged changes are missing", missing))
	}
	if v.Lost > accepted {
		m.Findings = append(m.Findings, fmt.Sprintf("%d orders are incomplete", v.Lost))
	}
	if n := v.Contradicts + orphans; n > 0 {
		m.Findings = append(m.Findings, fmt.Sprintf("%d rows contradict others", n))
	}
	return nil
}

// FindingsIn checks a closed copy as a backup is checked, and returns its broken invariants.
func FindingsIn(ctx context.Context, path string) ([]string, error) {
	var m Manifest
	err := db.Inspect(ctx, path, func(c *sql.Conn) error { return m.check(ctx, c) })
	return m.Findings, err
}

func sizeOf(path string) int64 {
	st, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return st.Size()
}

func sizeWithWAL(path string) int64 { return sizeOf(path) + sizeOf(path+"-wal") }
