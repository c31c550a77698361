package backup

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/platform"
)

func TestBackupIsWholeOrAbsent(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	database, dir := openNew(t), filetest.Dir(t)
	put(t, database, "test", 3)
	try := func(ctx context.Context, opt db.Options, want string) {
		t.Helper()
		_, err := Backup(ctx, database.Path(), filepath.Join(dir, "b"), opt)
		wantError(t, err, want)
		if len(platform.PathsWithPrefix(dir+"/")) > 0 {
			t.Fatalf("%s: left %v", want, platform.PathsWithPrefix(dir+"/"))
		}
	}
	at := func(stage string, do func()) db.Options {
		return db.Options{Progress: func(doing string) {
			if strings.HasPrefix(doing, stage) {
				do()
			}
		}}
	}
	try(t.Context(), db.Options{Space: func(string) (db.Space, error) { return db.Space{Free: 1 << 20, Total: 1 << 30}, nil }}, "no room")
	stopped, stop := context.WithCancel(t.Context())
	try(stopped, at("copying", stop), "canceled")
	try(t.Context(), at("reading", func() { // a stick that keeps other bytes
		path := scratchAt(platform.PathsWithPrefix(dir + "/")[0]).File
		body, _ := os.ReadFile(path)
		root := number(t, database, `SELECT rootpage FROM sqlite_schema WHERE name = 'attempts'`)
		clear(body[(root-1)*schema.PageSize:][:schema.PageSize])
		noError(t, os.WriteFile(path, body, 0o600))
	}), "damaged")
	stick := dir
	pulledAt := []string{"copying", "reading", "checking"}
	if runtime.GOOS == "windows" { // which renames no folder with an open file
		pulledAt = nil
	}
	for _, stage := range pulledAt { // an empty mount point stays
		stick = filepath.Join(filetest.Dir(t), "stick")
		try(t.Context(), at(stage, func() { _, _ = os.Rename(dir, stick), os.Mkdir(dir, 0o700) }), "no backup was made")
	}

	m, err := Backup(t.Context(), database.Path(), filepath.Join(stick, "b"), db.Options{})
	noError(t, err)
	left := platform.PathsWithPrefix(stick + string(filepath.Separator))
	if !slices.Equal(left, []string{m.File, m.File + ManifestSuffix}) || m.Shop == "" || m.Seq < 3 || !m.Verified {
		t.Errorf("%v: %+v", left, m)
	}
	for _, name := range left {
		if mode, _, err := platform.Exposure(name); err != nil || mode.Perm() != 0o600 {
			t.Errorf("%s has mode %v: %v", name, mode, err)
		}
	}
	for _, name := range []string{m.File, database.Path(), database.Path() + "-journal"} {
		_, err := Backup(t.Context(), database.Path(), name, db.Options{})
		wantError(t, err, "is taken")
	}
}

func TestEmptyScratchGoesOnceItIsOld(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	prefix := filepath.Join(filetest.Dir(t), scratchPrefix)
	noError(t, errors.Join(os.Mkdir(prefix+"new", 0o700), os.Mkdir(prefix+"old", 0o700), os.Chtimes(prefix+"old", time.Time{}, time.Now().Add(-2*time.Hour))))
	RemoveAbandoned(filepath.Dir(prefix))
	if left := platform.PathsWithPrefix(prefix); len(left) != 1 || left[0] != prefix+"new" {
		t.Error(left)
	}
}
