package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/schema"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

// olderServer returns the URL of a database that lacks the last step of the schema.
func olderServer(t *testing.T) string {
	t.Helper()
	url := pgtest.URL(t)
	db, err := store.Open(t.Context(), url, db.Options{Readers: 1, Steps: func() ([]schema.Step, error) {
		steps, err := schema.PostgresSteps()
		return steps[:len(steps)-1], err
	}})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return url
}

func TestWhichCommandsUpgradePostgreSQL(t *testing.T) {
	pgtest.Long(t)
	b, url := newBench(), olderServer(t)
	limits := filepath.Join(t.TempDir(), "limits.csv")
	write(t, limits, "customer,limit,currency\nCUS-7,1.00,MXN\n")
	for _, line := range []string{
		"passwd", "token add metrics --role view", "token list", "centre add norte", "credit set CUS-7 1.00 MXN",
		"credit import " + limits, "tickets list", "doctor --accept-loss", "restore --caught-up",
	} {
		b.program.Stdin = strings.NewReader(goodPassword + "\n")
		b.failed(t, exitUsage, "run `comanda migrate`", append(strings.Fields(line), "--db", url)...)
	}
	b.failed(t, exitUsage, "older comanda", "move", "--from", storetest.File(t, "shop.db"), "--to", url)

	for _, line := range []string{"migrate", "upgrade --no-backup", "restore --adopt"} {
		url := olderServer(t)
		if code := b.run(append(strings.Fields(line), "--db", url)...); code != 0 { // a slow upgrade also prints its progress
			t.Fatalf("%s exits with %d", line, code)
		}
		b.must(t, "token", "list", "--db", url)
	}

	empty := pgtest.URL(t)
	b.failed(t, exitUsage, "is empty", "restore", "--adopt", "--db", empty)
	if code := b.passwd(goodPassword+"\n", "passwd", "--db", empty); code != 0 {
		t.Errorf("before the first start, passwd exits %d: %s", code, &b.err)
	}
}
