package db

import (
	"bytes"
	"fmt"
	"testing"

	"comanda/store/lab/testrun"
)

// Rows of every size around the limits of a page, in a table and in an index, across two pointer maps.
func TestWipeKeepsEveryRowAndNoDeletedByte(t *testing.T) {
	testrun.Long(t, "large files")
	db := open(t, migratedPath(t), Options{Synchronous: "OFF"})
	client := raw(t, db.Path())
	mustExec(t, client, `CREATE TABLE x (a); CREATE INDEX x_a ON x (a);
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1200)
		INSERT INTO x (rowid, a) SELECT i * 7919 % 1201 - 600, substr(replace(printf('%3000s', ''), ' ', iif(i % 3, 'kept', 'GONE')), 1,
			CASE i % 4 WHEN 0 THEN i % 200 WHEN 1 THEN 985 + i % 31 WHEN 2 THEN 4045 + i % 31 ELSE i * 9 END) FROM n;
		DELETE FROM x WHERE a GLOB 'G*'; INSERT INTO x SELECT a || 'more' FROM x WHERE rowid % 5 = 0; PRAGMA incremental_vacuum`)
	const sqlLeft = `SELECT count(*) FROM sqlite_dbpage WHERE instr(data, CAST('GONE' AS BLOB))`
	rows := func() string {
		a, err := db.QueryWhole(t.Context(), `SELECT group_concat(rowid || a), (SELECT group_concat(integrity_check) FROM pragma_integrity_check) FROM x`)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(a.Rows)
	}
	before := rows()
	if number(t, db, sqlLeft) == 0 || number(t, db, `PRAGMA page_count`) <= pagesPerMap {
		t.Fatal("the file shows nothing")
	}
	update(t, db, func(tx *Tx) (err error) {
		for n, more := int64(1), true; more && err == nil; n++ {
			more, err = tx.WipePage(n)
		}
		return err
	})
	wantNumber(t, db, 0, sqlLeft)
	if rows() != before {
		t.Error("the rows or their integrity have changed")
	}
}

func TestBrokenPageIsNotWiped(t *testing.T) {
	page := make([]byte, pageSize)
	copy(page, []byte{tableLeaf, 0, 0, 0, 1, 0x0f, 0xfa, 0, 0x0f, 0xfa})
	copy(page[pageSize-6:], []byte{4, 1, 2, 17, 'h', 'i'})
	for _, at := range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, pageSize - 6} {
		for value := range 256 {
			broken := bytes.Clone(page)
			broken[at] = byte(value)
			if clean, _, ok := withoutUnused(broken); (ok && !bytes.Equal(clean, broken)) || (!ok && broken[at] == page[at]) {
				t.Errorf("byte %d = %d: ok %t", at, value, ok)
			}
		}
	}
}

func TestFileThatShrankAndGrewIsNoOlderCopy(t *testing.T) {
	db := openNew(t)
	other := raw(t, db.Path())
	mustExec(t, other, `CREATE TABLE x (a); INSERT INTO x VALUES (zeroblob(50000)); `+sqlEmptyWAL)
	update(t, db, credit("a"))
	mustExec(t, other, `DELETE FROM x; PRAGMA incremental_vacuum; `+sqlEmptyWAL+`; INSERT INTO x VALUES (zeroblob(90000))`)
	update(t, db, credit("b"))
}
