package cli

import (
	"strings"
	"testing"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// An owner who has printed the recovery key types the manual's first command again, and the new key's file is then lost.
func TestRecoveryKeyIsReplacedOnlyOnRequest(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	t.Chdir(t.TempDir())
	file, err := store.Open(t.Context(), "comanda.db", db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	b := newBench()
	succeeds := func(command string) {
		t.Helper()
		if code := b.run(strings.Fields(command)...); code != 0 {
			t.Fatalf("%s exits with %d: %s", command, code, &b.err)
		}
	}

	succeeds("backup --whole first.bak --new-key printed.txt")
	b.failed(t, exitUsage, "--replace-key", "backup", "--whole", "second.bak", "--new-key", "lost.txt")
	succeeds("backup --whole second.bak")
	succeeds("restore second.bak --key-file printed.txt --db second.db")

	b.failed(t, exitUsage, "needs --new-key", "backup", "--whole", "third.bak", "--replace-key")
	succeeds("backup --whole third.bak --new-key new.txt --replace-key")
	succeeds("backup --whole fourth.bak")
	succeeds("restore fourth.bak --key-file new.txt --db fourth.db")
}
