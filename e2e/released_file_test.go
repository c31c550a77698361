package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/testrun"
)

// Today's program opens the file that the released one left when it was killed: every row is as it was, the tickets go on,
// a refund with an unknown outcome waits for a person, and doctor finds nothing wrong.
func TestReleasedFile(t *testing.T) {
	t.Parallel()
	testrun.Slow(t, "takes over a second")
	if *released != "" {
		makeReleasedFile(t)
	}
	p := onFile(t, builtProgram(t))
	unpack(t, p.file)
	w := must(p.world("24h"))(t)
	flags := p.toWorld(w, []string{"--refund-key-ttl", "0"})

	server := must(p.serve("", append(flags, "--no-relay")...))(t)
	sameRows(t, unpack(t, filepath.Join(t.TempDir(), "before.db")), p.file)
	if err := p.endAll(t.Context(), server); err != nil {
		t.Fatal(err)
	}

	server = must(p.serve("", flags...))(t)
	await(t, p.file, sqlWaiting, "0")
	await(t, p.file, `SELECT aggregate_id, status FROM outbox WHERE status <> 'done' ORDER BY id`, "ORD-dead | dead\nORD-review | review\nORD-unknown | review")
	for _, words := range [][]string{{"1"}, {"6", "--confirm", "send again"}} {
		if _, errs, code := run(t, nil, p.exe, append([]string{"tickets", "retry", "--reason", "the gateway has no such refund", "--db", p.file}, words...)...); code != 0 {
			t.Errorf("retry %q exits with %d: %s", words, code, errs)
		}
	}
	await(t, p.file, `SELECT count(*), group_concat(iif(status = 'done', NULL, id)) FROM outbox`, "9 | 5")
	if n := must(p.worldCount(t.Context(), w, "refund:ORD-unknown"))(t); n != "1" {
		t.Errorf("the unknown refund was carried out %s times, want once", n)
	}
	again := must(p.client.order(t.Context(), server.url, releasedOrder("ORD-refund", "CUS-7")))(t)
	if again.body.Status != "duplicate" || fmt.Sprint(again.body.Tickets) != "[refund:ORD-refund]" {
		t.Errorf("an event that the released program took is answered with %s", again)
	}
	if out, errs, code := run(t, nil, p.exe, "doctor", "--db", p.file); code != 0 {
		t.Errorf("doctor exits with %d: %s\n%s", code, errs, out)
	}
}

// sameRows compares the public tables of a file with those of its successor, which may have more columns and rows, and wants the
// successor to be up to date.
func sameRows(t *testing.T, before, after string) {
	t.Helper()
	old, today := must(openOutside(before))(t), must(openOutside(after))(t)
	defer old.close()
	defer today.close()
	ask := func(o *outside, query string) string { return rowsText(must(o.query(t.Context(), query))(t)) }
	for name := range strings.Lines(ask(old, `SELECT name FROM sqlite_schema WHERE name <> 'targets' AND name IN (`+publicTables+`)`)) {
		name = strings.TrimSpace(name)
		rows := `SELECT ` + ask(old, `SELECT group_concat(name) FROM pragma_table_xinfo('`+name+`')`) + ` FROM ` + name + ` ORDER BY 1, 2`
		if was, is := ask(old, rows), ask(today, rows); !strings.HasPrefix(is, was) {
			t.Errorf("%s held\n%s\nand holds\n%s", name, was, is)
		}
	}
	steps := must(os.ReadDir("../schema/steps"))(t)
	if is := ask(today, `PRAGMA user_version`); is != fmt.Sprint(len(steps)) {
		t.Errorf("the file is at step %s of %d", is, len(steps))
	}
}
