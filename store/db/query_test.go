package db

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

const sqlEndlessRows = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n, sequence`

// onRow is a RowWriter that keeps nothing.
type onRow func()

func (onRow) Head([]string) error { return nil }
func (f onRow) Row([]any) error   { f(); return nil }

func TestEndlessAnswerEnds(t *testing.T) {
	t.Parallel()
	db := open(t, migratedPath(t), Options{ReadFor: 10 * time.Millisecond})
	if err := db.Peek(t.Context(), sqlEndlessRows, onRow(func() {})); !errors.Is(err, ErrTooLong) {
		t.Errorf("got %v, want ErrTooLong", err)
	}
}

// A pager may hold an answer for longer than a read lasts, but loses its snapshot once the shop's -wal is long.
func TestPagerHoldsNoShopUp(t *testing.T) {
	testrun.Long(t, "many megabytes through the -wal")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const limit = 500 * time.Millisecond
		shop := openNew(t)
		db := open(t, shop.Path(), Options{ReadFor: limit})
		if err := db.Peek(t.Context(), sqlEndlessRows+` LIMIT 2`, onRow(func() { time.Sleep(limit) })); err != nil {
			t.Errorf("beside a quiet shop: %v", err)
		}
		err := db.Peek(t.Context(), sqlEndlessRows+` LIMIT 2`, onRow(func() {
			update(t, shop, func(tx *Tx) error {
				_, err := tx.Exec(`CREATE TABLE filler AS SELECT zeroblob($1)`, walLong)
				return err
			})
			testrun.Await(t, "the -wal to be emptied", func() bool { return shop.WALBytes() < walLong })
		}))
		if !errors.Is(err, ErrTooLong) || !strings.Contains(err.Error(), walReason) {
			t.Errorf("beside a busy shop: %v", err)
		}
	})
}

func TestExaminationKeepsFirstRows(t *testing.T) {
	const rows = 40_000
	a, err := openNew(t).QueryWhole(t.Context(), sqlEndlessRows+` LIMIT 40000`)
	if err != nil || len(a.Rows) > rows/2 || len(a.Rows)+a.More != rows {
		t.Errorf("%d rows kept and %d counted: %v", len(a.Rows), a.More, err)
	}
}
