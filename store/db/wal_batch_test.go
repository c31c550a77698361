package db

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"comanda/store/lab/crashdisk"
)

// Another connection finds a commit whole, and so does a start after a kill, which trusts only the -wal's checksums.
func TestLargeCommitArrivesWhole(t *testing.T) {
	for name, c := range map[string]struct {
		synchronous      string
		cachePages, rows int
	}{
		"a hundred pages":           {"FULL", 2000, 100},
		"more than the cache takes": {"FULL", 10, 100},
		"without a sync":            {"NORMAL", 2000, 1},
	} {
		t.Run(name, func(t *testing.T) {
			db := open(t, migratedPath(t), Options{Synchronous: c.synchronous})
			update(t, db, func(tx *Tx) error {
				return tx.ExecAll([]string{fmt.Sprintf(`PRAGMA cache_size = %d`, c.cachePages), `CREATE TABLE t (letter, filler)`})
			})
			update(t, db, func(tx *Tx) error {
				return tx.ExecAll([]string{fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
					INSERT INTO t SELECT 'a', randomblob(3000) FROM n`, c.rows), `UPDATE t SET letter = 'b'`, `INSERT INTO t VALUES ('b', randomblob(9000))`})
			})
			const count = `SELECT count(*) FROM t WHERE letter = 'b'`
			wantNumber(t, db, int64(c.rows+1), count)
			killed := newPath(t)
			for _, suffix := range []string{"", "-wal"} {
				content, err := os.ReadFile(db.Path() + suffix)
				if err := errors.Join(err, os.WriteFile(killed+suffix, content, private)); err != nil {
					t.Fatal(err)
				}
			}
			wantNumber(t, open(t, killed, Options{}), int64(c.rows+1), count)
		})
	}
}

// Nothing of a commit whose write has failed may reach the -wal with the next commit.
func TestWriteOfACommitThatFails(t *testing.T) {
	for failing := range 3 {
		disk, err := crashdisk.New()
		if err != nil {
			t.Fatal(err)
		}
		db, writes := open(t, migratedPath(t), Options{VFS: disk.VFS()}), 0
		update(t, db, func(tx *Tx) error { return tx.Do(`CREATE TABLE t (filler)`) })
		disk.Break(func(op crashdisk.Op) (v crashdisk.Verdict) {
			if op.Kind == crashdisk.Write {
				writes++
				if writes == failing+1 {
					v = crashdisk.Verdict{Code: crashdisk.WriteError, Short: true}
				}
			}
			return v
		})
		err = db.Update(t.Context(), func(tx *Tx) error { return tx.Do(`INSERT INTO t VALUES (randomblob(300000))`) })
		disk.Break(nil)
		if !errors.Is(err, ErrUnknownOutcome) {
			t.Fatalf("write %d failed, and the commit says: %v", failing+1, err)
		}
		update(t, db, func(tx *Tx) error { return tx.Do(`INSERT INTO t VALUES ('next')`) })
		wantNumber(t, db, 4, `SELECT sum(length(filler)) FROM t`)
		wantNumber(t, db, 1, `SELECT integrity_check = 'ok' FROM pragma_integrity_check`)
	}
}

func TestCommitWritesItsFramesAtOnce(t *testing.T) {
	disk, err := crashdisk.New()
	if err != nil {
		t.Fatal(err)
	}
	db := open(t, migratedPath(t), Options{VFS: disk.VFS()})
	update(t, db, func(tx *Tx) error { return tx.Do(`CREATE TABLE t (filler)`) })
	before := disk.At()
	update(t, db, func(tx *Tx) error { return tx.Do(`INSERT INTO t VALUES (randomblob(30000))`) })
	var kinds []crashdisk.Kind
	for _, op := range disk.Log()[before:] {
		kinds = append(kinds, op.Kind)
	}
	if !slices.Equal(kinds, []crashdisk.Kind{crashdisk.Write, crashdisk.Sync}) {
		t.Errorf("the commit has made the operations %v", kinds)
	}
}
