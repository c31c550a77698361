package cli

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/ops/recovery"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/platform"
	"comanda/store/repair"
)

// The first owner, a cashier and a pause were among the commits that the file has lost, so only the guards know of them.
func TestRepairTakesTheGuardsBesideTheSettings(t *testing.T) {
	testrun.Slow(t, "repairs a file")
	b, path := newShop(t)
	t.Chdir(filepath.Dir(path))
	real, err := platform.StoredPath(path)
	if err != nil {
		t.Fatal(err)
	}
	guards, _ := json.Marshal(recovery.Guards{File: real, Owner: true, Cashier: true, RelayPaused: true}) // its fields always can be
	err = errors.Join(
		os.WriteFile("shop.toml.guards.json", guards, 0o600),
		os.WriteFile("shop.db.relay-dead", []byte("s000000000099999\n"), 0o600))
	if err != nil {
		t.Fatal(err)
	}

	code := b.run("repair", "--yes", "--db", "shop.db")
	if code != 0 || !strings.Contains(b.out.String(), "admin needs a new password") {
		t.Fatalf("it exits %d: %s%s", code, &b.out, &b.err)
	}
	b.run("sql", "--db", "shop.db", `SELECT (SELECT count(*) FROM accounts WHERE role = 'operate') || ' owner, ' ||
		(SELECT detail FROM operator_log WHERE subject = 'local login') || ', ' || (SELECT paused FROM relay_state) || ' pause' AS guards`)
	if !strings.Contains(b.out.String(), "1 owner, required, 1 pause") {
		t.Errorf("%s%s", &b.out, &b.err)
	}
}

func TestRepairSaysFirstWhatIsGone(t *testing.T) {
	rebuilt := repair.Loss{Table: "ledger", Rows: 15, Rebuilt: 15}
	partly := repair.Loss{Table: "outbox", Rows: 15, Rebuilt: 12, Exact: true}
	for _, c := range []struct{ got, want string }{
		{lossText(Words{}, rebuilt), "ledger: some rows may be gone"},
		{goneText(Words{}, []repair.Loss{rebuilt}), "some rows are no longer as they were"},
		{lossText(Words{}, partly), "outbox: rows that are gone: 3;"},
		{goneText(Words{}, []repair.Loss{rebuilt, partly}), "rows that are gone for good: outbox (3), and perhaps more"},
	} {
		if !strings.HasPrefix(c.got, c.want) {
			t.Errorf("%q, want %q", c.got, c.want)
		}
	}
}

func TestRepairNamesTheNewestBackup(t *testing.T) {
	testrun.Slow(t, "repairs a file")
	b, path := newShop(t)
	t.Chdir(filepath.Dir(path))
	err := errors.Join(os.Mkdir("copies", 0o700), os.WriteFile("shop.toml", []byte(`backup-dir = "copies"`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	monday := filepath.Join("copies", "monday.db")
	if code := b.run("backup", monday, "--db", "shop.db"); code != 0 {
		t.Fatalf("it exits %d: %s", code, &b.err)
	}
	storetest.Exec(t, path, `DELETE FROM retention`)
	b.run("repair", "--db", "shop.db")
	if !strings.Contains(b.out.String(), monday+", of 2") {
		t.Errorf("%s%s", &b.out, &b.err)
	}
}
