package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

func TestRestoreCommands(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	b, path := newShop(t)
	t.Chdir(filepath.Dir(path))
	run := func(args string, code int, want string) string {
		t.Helper()
		got := b.run(strings.Fields(args)...)
		said := b.out.String() + b.err.String()
		if got != code || !strings.Contains(said, want) {
			t.Errorf("%s exits %d, want %d and %q: %s", args, got, code, want, said)
		}
		return said
	}
	run("backup .", 2, "is a directory")
	run("backup b.db", 0, "verified")
	run("restore . --db n.db", 2, "is a directory")
	run("restore b.db.manifest.json --db n.db", 2, "name its backup, b.db")
	run("restore b.db --db n.db", 0, outbox.EarlyCatchUp)
	run("restore --caught-up --db n.db", 2, "has not been started")

	const source = "[[source]]\nname = 'stripe'\nsignature = 'stripe'\nsecret-file = 's'\ntickets = ['comanda.signal']\nmap = 'skip(.type)'\n"
	for name, text := range map[string]string{"hooks.toml": source, "s": "whsec_" + strings.Repeat("a", 32)} {
		err := os.WriteFile(name, []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	run("restore b.db --db hooks.db --config hooks.toml", 0, "signals are lost: stripe")
	run("restore --adopt --db hooks.db --config hooks.toml", 0, "signals are lost: stripe")

	const foreign = "comes from another machine"
	for _, c := range []struct{ file, owner, other string }{{"b.db", "new", "third"}, {"", "third", "new"}} {
		run("restore "+c.file+" --db n.db --adopt --machine "+c.owner, 0, outbox.OldBoxOff)
		run("doctor --db n.db --machine "+c.other, 0, foreign)
		if strings.Contains(run("doctor --db n.db --machine "+c.owner, 0, ""), foreign) {
			t.Errorf("the file is foreign to %s, which has adopted it", c.owner)
		}
	}

	if err := os.Link("b.db", "n.db.before-schema-9"); err != nil {
		t.Fatal(err)
	}
	run("forget CUS-7 --yes --db n.db", 0, "n.db.before-restore-1")
	run("forget CUS-7 --yes --db n.db", 1, "n.db.before-schema-9")
}
