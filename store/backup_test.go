package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/shop"
)

func backupOf(t *testing.T, database *DB) backup.Manifest {
	t.Helper()
	m, err := backup.Backup(t.Context(), database.Path(), filetest.NewPath(t), db.Options{})
	noError(t, err)
	return m
}

// fileSize is 0 for a missing file.
func fileSize(path string) int64 {
	st, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return st.Size()
}

// bareCopy copies a closed file without its manifest, and runs a statement on the copy.
func bareCopy(t *testing.T, from, change string) string {
	t.Helper()
	to := filetest.NewPath(t)
	bytes, err := os.ReadFile(from)
	noError(t, errors.Join(err, os.WriteFile(to, bytes, 0o600)))
	c := filetest.Client(t, to)
	filetest.Exec(t, c, change)
	noError(t, c.Close())
	return to
}

func TestBackupSeries(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Long(t, "copies and checks many files")
	now := time.Now()
	db := open(t, filetest.NewPath(t), db.Options{Now: func() time.Time { return now }})
	put(t, db, "test", 1)
	s := backup.Series{DB: db.Backups, Dir: filepath.Join(t.TempDir(), "backups"), Keep: 2}
	var want []string
	for i := range 5 {
		now = now.Add(-time.Hour)
		if i == 2 {
			filetest.Exec(t, filetest.Client(t, db.Path()), `UPDATE outbox SET status = 'done', processed_at = 1`)
		}
		m, err := s.Add(t.Context(), nil)
		if errors.Is(err, backup.ErrFindings) != (i >= 2) {
			t.Fatal(i, err)
		}
		if i == 1 || i >= 3 { // the last verified one, and the newest two
			want = append(want, m.File, m.File+backup.ManifestSuffix)
		}
	}
	if got := platform.PathsWithPrefix(s.Dir + "/"); !slices.Equal(got, want) {
		t.Errorf("kept %v, want %v", got, want)
	}
	noError(t, os.RemoveAll(s.Dir))
	_, err := s.Add(t.Context(), nil)
	wantError(t, err, "plug its disk in")
}

func TestRotationKeepsOtherBackups(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "copies and checks several files")
	dir := t.TempDir()
	series := func() backup.Series {
		db := open(t, filetest.NewPath(t), db.Options{})
		noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error { return shop.In(tx).NameShop("centro", "test") }))
		return backup.Series{DB: db.Backups, Dir: dir, Keep: 1}
	}
	add := func(s backup.Series, asOlderComanda bool) []string {
		m, err := s.Add(t.Context(), nil)
		noError(t, err)
		if asOlderComanda {
			noError(t, os.WriteFile(m.File+backup.ManifestSuffix, []byte(`{"verified":true}`), 0o600))
		}
		return []string{m.File, m.File + backup.ManifestSuffix}
	}
	lost, s := series(), series()
	lost.Keep = 2
	want := slices.Concat(add(lost, true), add(lost, false))
	if m, err := s.Latest(t.Context()); err != nil || m.File != "" {
		t.Errorf("the new file takes %s for its own: %v", m.File, err)
	}
	add(s, true)
	want = append(want, add(s, false)...)
	s.Extra = true
	add(s, false)
	want = append(want, add(s, false)...)
	if got := platform.PathsWithPrefix(dir + "/"); !slices.Equal(got, want) {
		t.Errorf("kept %v, want %v", got, want)
	}
}

func TestRestoreRefuses(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Long(t, "copies and checks many files")
	database := openNew(t)
	good := backupOf(t, database).File
	withFile := func(path, suffix, text string) string {
		noError(t, os.WriteFile(path+suffix, []byte(text), 0o600))
		return path
	}
	fresh := func() string { return filetest.NewPath(t) }
	cut := bareCopy(t, good, `SELECT 1`)
	noError(t, os.Truncate(cut, fileSize(cut)/2))
	for _, c := range []struct{ from, to, want string }{
		{good, open(t, bareCopy(t, good, `SELECT 1`), db.Options{MustExist: true}).Path(), "in use"},
		{good, bareCopy(t, good, `PRAGMA application_id = 7`), "another program"},
		{good, bareCopy(t, good, `UPDATE shop SET name = 'other'; INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
			VALUES ('o', 'e', 'c', '1', 'MXN', '', '', 0, 'refund', 1)`), `the shop "other"`},
		{withFile(backupOf(t, database).File, "-wal", "x"), fresh(), "no part of the backup"},
		{bareCopy(t, good, `PRAGMA application_id = 7`), fresh(), "another program"},
		{bareCopy(t, good, `PRAGMA user_version = 999`), fresh(), "newer comanda"},
		{withFile(bareCopy(t, good, `SELECT 1`), backup.ManifestSuffix, `{"sha256":"0"}`), fresh(), "SHA-256"},
		{cut, fresh(), "damaged"},
		{withFile(fresh(), "", ""), fresh(), "no tables"},
		{withFile(fresh(), "", "BEGIN;\nCREATE TABLE t (a);\n"), fresh(), "no tables"},
		{fresh(), fresh(), "there is no file"},
	} {
		before := platform.PathsWithPrefix(filepath.Dir(c.to) + "/")
		_, err := Restore(t.Context(), backup.RestoreRequest{From: c.from, To: c.to}, db.Options{})
		wantError(t, err, c.want)
		if after := platform.PathsWithPrefix(filepath.Dir(c.to) + "/"); !errors.Is(err, db.ErrRefused) || !slices.Equal(before, after) {
			t.Errorf("%s: %v; %v became %v", c.want, err, before, after)
		}
	}
}

func TestRestoreWithoutAManifest(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Long(t, "copies and checks many files")
	database := openNew(t)
	put(t, database, "test", 3)
	good := backupOf(t, database).File
	pair, text, inPlace := filetest.NewPath(t), filetest.NewPath(t), bareCopy(t, good, `SELECT 1`)
	noError(t, exec.Command("cp", database.Path(), database.Path()+"-wal", filepath.Dir(pair)).Run())
	dumped, err := exec.Command("sqlite3", good, ".dump").Output()
	noError(t, errors.Join(err, os.WriteFile(text, dumped, 0o600)))
	load := exec.Command("sqlite3", text+".loaded")
	load.Stdin = bytes.NewReader(dumped)
	noError(t, load.Run())
	for _, from := range []string{inPlace, pair, text, text + ".loaded", olderFile(t, 10)} {
		r, err := Restore(t.Context(), backup.RestoreRequest{From: from, To: inPlace}, db.Options{})
		if err != nil || r.Manifest || !r.Epoch.Open() || fileSize(r.Replaced) == 0 {
			t.Fatalf("%s: %+v, %v", from, r, err)
		}
		back := open(t, inPlace, db.Options{MustExist: true})
		wantNumber(t, back, 3, `SELECT count(*) FROM outbox`)
		noError(t, back.Close())
	}
}

// olderFile has an older schema and three tickets.
func olderFile(t *testing.T, version int) string {
	path := filetest.NewPath(t)
	mustMigrate(t, path, filetest.Steps(t)[:version])
	return bareCopy(t, path, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) SELECT value, 'test', '{}', value FROM json_each('["a","b","c"]')`)
}

func TestBackupBeforeAnUpgrade(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Long(t, "copies and checks many files")
	path := olderFile(t, 10)
	_, err := Open(t.Context(), path, db.Options{Space: func(string) (db.Space, error) { return db.Space{Total: 1}, nil }})
	wantError(t, err, "--no-backup")
	u, err := TryUpgrade(t.Context(), path, db.Options{}, nil)
	if left := platform.PathsWithPrefix(filepath.Dir(path) + "/"); err != nil || u.From != 10 || len(left) != 1 {
		t.Fatalf("%+v, %v, %v", u, err, left)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	_, err = Open(ctx, path, db.Options{Progress: func(doing string) {
		if strings.Contains(doing, "step 13") {
			stop()
		}
	}})
	wantError(t, err, "interrupted")
	open(t, path, db.Options{})
	var m backup.Manifest
	text, _ := os.ReadFile(u.Backup + backup.ManifestSuffix)
	if err := json.Unmarshal(text, &m); err != nil || m.Schema != 10 || !m.Verified {
		t.Errorf("%+v, %v", m, err)
	}
}

func TestUpgradeReusesTheBackupOfAnUnchangedFile(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	path := olderFile(t, 10)
	full := db.Options{Space: func(string) (db.Space, error) { return db.Space{Free: 100 << 20, Total: 8 << 30}, nil }}.WithDefaults() // but for the reserve
	noError(t, backup.BeforeUpgrade(t.Context(), path, 10, 11, db.Options{}.WithDefaults()))
	noError(t, backup.BeforeUpgrade(t.Context(), path, 10, 11, full))
	filetest.Exec(t, filetest.Client(t, path), `UPDATE sequence SET value = value + 1`)
	wantError(t, backup.BeforeUpgrade(t.Context(), path, 10, 11, full), "--no-backup")
}

func TestFullStickRotates(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Long(t, "copies and checks many files")
	dir, fits := t.TempDir(), 2
	s := backup.Series{Dir: dir, Keep: 2, DB: open(t, filetest.NewPath(t), db.Options{Space: func(string) (db.Space, error) {
		return db.Space{Free: uint64(max(0, fits-len(platform.PathsWithPrefix(dir+"/"))/2)) << 30, Total: 2 << 30}, nil
	}}).Backups}
	for range 3 {
		_, err := s.Add(t.Context(), nil)
		noError(t, err)
	}
	fits, s.Keep = 1, 1
	_, err := s.Add(t.Context(), nil)
	wantError(t, err, "no room")
	if left := platform.PathsWithPrefix(dir + "/"); len(left) != 2 || !strings.Contains(left[0], "_0000003_") {
		t.Errorf("left %v, want the newest", left)
	}
}

func TestKilledRestoreNamesItsLink(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	path := filetest.NewPath(t)
	noError(t, errors.Join(os.WriteFile(path, nil, 0o600), os.Link(path, path+".before-restore-1")))
	_, err := Open(t.Context(), path, db.Options{})
	wantError(t, err, ".before-restore-1")
}

func TestBackupNeedsAFilesName(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "backups")
	_, err := backup.Backup(t.Context(), openNew(t).Path(), t.TempDir()+"/stick/", db.Options{})
	wantError(t, err, "names a directory")
}
