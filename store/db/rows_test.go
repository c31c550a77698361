package db

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRowStatementsAgreeOnBothDatabases(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) { checkRowStatements(t, openNew(t), "BLOB") })
	t.Run("PostgreSQL", func(t *testing.T) { checkRowStatements(t, open(t, serverURL(t), Options{}), "BYTEA") })
}

func checkRowStatements(t *testing.T, db *DB, blob string) {
	const count = RowsAtOnce + 2 // so a server gets two statements
	rows := make([]Row, count)
	for i := range rows {
		rows[i] = Row{i, `it's "$1" {?int} \ é`, []byte{0, 255}}
	}
	rows[1] = Row{1, nil, []byte(nil)}
	var got []string
	var changed int
	update(t, db, func(tx *Tx) (err error) {
		if err := tx.Do(`CREATE TABLE t (id BIGINT PRIMARY KEY, words TEXT, bytes ` + blob + `, shared TEXT)`); err != nil {
			return err
		}
		if err := tx.DoRows(`INSERT INTO t (id, words, bytes, shared) VALUES {?int, ?text, ?blob, $1}`, rows, "all"); err != nil {
			return err
		}
		changed, err = tx.ChangeRows(`UPDATE t SET shared = $1, (words, bytes) = {?text, ?blob} WHERE id = ?key`,
			[]Row{{"a\x00", []byte{1}, 2}, {"absent", nil, -1}}, "one")
		if err != nil {
			return err
		}
		const query = `SELECT id, coalesce(words, 'NULL'), bytes, shared FROM t WHERE id = ?key ORDER BY id`
		return tx.EachOfRows(query, Keys([]int64{1, 2, count - 1, count}), nil, func(scan func(...any) error) error {
			var id int64
			var words, shared string
			var bytes []byte
			err := scan(&id, &words, &bytes, &shared)
			got = append(got, fmt.Sprintf("%d %s %v %s", id, words, bytes, shared))
			return err
		})
	})
	want := []string{"1 NULL [] all", "2 a\uFFFD [1] one", fmt.Sprint(count-1, ` it's "$1" {?int} \ é [0 255] all`)}
	if diff := cmp.Diff(want, got); diff != "" || changed != 1 {
		t.Errorf("%d rows were changed, and these are read (-want +got):\n%s", changed, diff)
	}
}
