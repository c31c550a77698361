package app_test

import (
	"errors"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// The rollback of this workflow does not wait for its mail, which is in doubt by then.
const abandonsItsMail = `
[effect.mail]
url = "http://127.0.0.1:9001/"
delivery = "at-least-once"
[workflow.mailing]
step = [
  {name = "reserve", effect = "reserve", undo = "free"},
  {name = "mail", effect = "mail", optional = true},
  {name = "charge", effect = "charge", after = ["reserve"], delay = "2s"},
]
`

func TestRepairedTicketsKeepTheirMeaning(t *testing.T) {
	testrun.Slow(t, "repairs a file")
	pgtest.FileOnly(t, "its pages")
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, abandonsItsMail)
		mailer, err := d.listen("127.0.0.1:9001")
		if err != nil {
			t.Fatal(err)
		}
		failing := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(500) })}
		go func() { _ = failing.Serve(mailer) }()
		defer failing.Close()
		d.begin("mailing", "declined-with-mail", `{}`)
		time.Sleep(5 * time.Second)
		d.begin("checkout", "paid", `{"cart":1}`)
		d.begin("checkout", "declined", `{"cart":2}`)
		const states = `SELECT id, status || (cause IS 'run_in_doubt') FROM outbox UNION ALL SELECT id, state || waits_for || incomplete FROM runs`
		before := d.rows(states)
		d.has(before, "discarded1")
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
