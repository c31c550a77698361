package appdb

import (
	"bufio"
	"database/sql"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"comanda/store/appdb/apptable"
	"comanda/store/db"
	"comanda/store/outbox/outboxtest"
)

func TestMain(m *testing.M) {
	os.Exit(outboxtest.Parts{"application": playApplication, "share": playShare}.Run(m))
}

// playApplication runs each line on one connection, and closes that at the end of its input.
func playApplication(args []string, in *bufio.Scanner, out io.Writer) error {
	db, err := sql.Open(db.DriverName, args[0]+"?_busy_timeout=60000&_synchronous=OFF")
	if err != nil {
		return err
	}
	db.SetMaxOpenConns(1)
	for in.Scan() {
		_, err := db.Exec(in.Text())
		if err != nil {
			return err
		}
		fmt.Fprintln(out, "done")
	}
	err = db.Close()
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "closed")
	return nil
}

// application is another process with so small a cache that an open transaction reaches its file or its WAL.
type application struct{ *outboxtest.Child }

func startApplication(t *testing.T, path, journalMode string) application {
	a := application{outboxtest.Spawn(t, "application", path)}
	a.do(`PRAGMA journal_mode = ` + journalMode + `; PRAGMA cache_size = 2; CREATE TABLE IF NOT EXISTS orders (picture BLOB)`)
	return a
}

func (a application) do(statements string) {
	a.Say(strings.ReplaceAll(statements, "\n", " "))
	a.Hear()
}

const spill = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100)
	INSERT INTO orders SELECT zeroblob(3000) FROM n;`

// readKeys reads the table once. Its first attempt calls around with the function that fetches the rows.
func (s *scene) readKeys(around func(fetch func())) (keys string) {
	s.t.Helper()
	isFirst := true
	err := apptable.Source{Path: s.app}.Read(s.t.Context(), func(table *apptable.Table) (err error) {
		var page apptable.Page
		fetch := func() { page, err = table.After(s.t.Context(), apptable.BeforeFirst) }
		if isFirst {
			isFirst = false
			around(fetch)
		} else {
			fetch()
		}
		keys = ""
		for _, row := range page.Rows {
			keys += row.Key.Text
		}
		return err
	})
	noError(s.t, err)
	return keys
}

// The flags of unshare(1) for mayMount.
const (
	asAnyUser = "-Urm"
	asRoot    = "-m" // only root may mount a disk's image
)

// mayMount reports whether the test has a mount namespace of its own. Otherwise it runs the test again in one.
func mayMount(t *testing.T, flags string) bool {
	const within = "COMANDA_TEST_IN_NAMESPACE"
	if os.Getenv(within) != "" {
		return true
	}
	err := exec.Command("unshare", flags, "mount", "-t", "ramfs", "ramfs", t.TempDir()).Run()
	if err != nil {
		t.Skipf("no filesystem can be mounted here: %v", err)
	}
	again := exec.Command("unshare", flags, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	again.Env = append(os.Environ(), within+"=1")
	out, err := again.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if strings.Contains(string(out), "--- SKIP") {
		t.Skipf("%s", out)
	}
	return false
}
