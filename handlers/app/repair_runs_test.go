package app_test

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema"
	"comanda/store/pgtest"
	"comanda/store/testrun"
)

func TestRepairedTicketsKeepTheirMeaning(t *testing.T) {
	testrun.Slow(t, "repairs a file")
	pgtest.FileOnly(t, "its pages")
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "")
		d.begin("checkout", "paid", `{"cart":1}`)
		d.begin("checkout", "declined", `{"cart":2}`)
		const states = `SELECT id, status FROM outbox UNION ALL SELECT id, state || waits_for || incomplete FROM runs`
		before := d.rows(states)
		leaves := d.rows(`SELECT group_concat(pageno, ' ') FROM dbstat WHERE name = 'outbox' AND pagetype = 'leaf'`)
		d.stop()
		for leaf := range strings.FieldsSeq(leaves) {
			blankPage(t, d.db, leaf)
		}

		said := d.says(0, "repair --yes", "have lost their payloads")
		if strings.Contains(said, "no row") {
			t.Error(said)
		}
		defer d.start("serve")()
		d.begin("checkout", "declined", `{"cart":2}`) // a repeat is no conflict
		time.Sleep(time.Minute)
		after := d.rows(states)
		if after != before {
			t.Errorf("the states were %s, and are %s", before, after)
		}
	})
}

func blankPage(t *testing.T, path, page string) {
	number, err := strconv.ParseInt(page, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteAt(make([]byte, schema.PageSize), (number-1)*schema.PageSize)
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}
