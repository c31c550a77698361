package whole

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"os/exec"
	"slices"
	"testing"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

func TestAutomaticBackupIsCompressed(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	s := newStickShop(t).withStick()
	automatic := must(os.ReadFile(s.newest()))
	plain := s.backUp()
	if len(automatic) > len(plain)/3 {
		t.Errorf("it has %d bytes, and a plain one %d", len(automatic), len(plain))
	}
	if _, err := exec.LookPath("age"); err != nil {
		t.Skip("age is not installed")
	}
	b := newBox(t, "", "KEY", secretKey+"\n", "FILE", string(automatic))
	unpack := exec.Command("sh", "-c", "age -d -i KEY FILE | tar x && gunzip comanda.db.gz")
	unpack.Dir = b.dir
	out, err := unpack.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	restored := must(store.Restore(t.Context(), backup.RestoreRequest{From: b.db, To: b.path("new.db")}, db.Options{}))
	if restored.Shop != "centro" || !restored.Manifest {
		t.Errorf("restored %+v", restored)
	}
}

func gzipOfZeros(size int) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	must(w.Write(make([]byte, size)))
	check(w.Close())
	return out.Bytes()
}

func TestBadCompressedDatabases(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	good := must(os.ReadFile(newStickShop(t).withStick().newest()))
	b := newBox(t, "")
	for name, c := range map[string]struct {
		change func(database []byte) []byte
		want   error
	}{
		"empty":            {func([]byte) []byte { return nil }, ErrCutShort},
		"no gzip":          {func([]byte) []byte { return []byte("SQLite format 3") }, ErrCutShort},
		"cut in half":      {func(db []byte) []byte { return db[:len(db)/2] }, ErrCutShort},
		"a wrong checksum": {func(db []byte) []byte { return slices.Concat(db[:len(db)-8], make([]byte, 8)) }, ErrCutShort},
		"too small":        {func([]byte) []byte { return gzipOfZeros(4096) }, ErrNoBackup},
		"too large":        {func(db []byte) []byte { return slices.Concat(db, gzipOfZeros(1)) }, ErrNoBackup},
	} {
		backup := forged(good, func(all []entry) []entry {
			database := &all[len(all)-1]
			database.body = c.change(database.body)
			return all
		})
		_, err := Open(t.Context(), bytes.NewReader(backup), secretKey, b.db, db.Options{})
		if !errors.Is(err, c.want) || b.names() != nil {
			t.Errorf("%s: %v, want %v; left: %v", name, err, c.want, b.names())
		}
	}
}

func TestDecompressionStopsAtTheStatedSize(t *testing.T) {
	var written counter
	err := decompress(&written, bytes.NewReader(gzipOfZeros(1<<20)), 4096)
	if !errors.Is(err, ErrNoBackup) || written > 4097 {
		t.Errorf("%d bytes were written: %v", written, err)
	}
}
