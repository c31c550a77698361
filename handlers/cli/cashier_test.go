package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// The first cashier needs an owner and switches the login on, and the commands say so.
func TestCashierByCommand(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	b, db := newBench(), filepath.Join(t.TempDir(), "c.db")
	says := b.saysOn(t, db)
	fails := func(want string, args ...string) {
		t.Helper()
		b.program.Stdin = strings.NewReader(goodPassword)
		b.failed(t, exitFailed, want, append(args, "--db", db)...)
	}
	fails("make one first with `comanda passwd`", "passwd", "eva", "--role", "cashier")
	if _, err := os.Stat(db); err == nil {
		t.Error("a refused cashier has made a file")
	}
	says("role view", "passwd", "ana", "--role", "view")
	fails("make one first", "token", "add", "tablet", "--role", "cashier")
	says("role operate", "passwd", "ana", "--role", "operate")
	says("whatever you have chosen", "passwd", "eva", "--role", "cashier")
	says("comanda_", "token", "add", "tablet", "--role", "cashier")
	says("because the shop has a cashier", "config", "check")
	says("because the shop has a cashier", "doctor")
	fails("make another", "passwd", "ana", "--remove")
	fails("make another", "passwd", "ana", "--role", "view")
	says("role operate", "passwd", "ana") // a lost password
	says("eva may not log in", "passwd", "eva", "--remove")
	says("localhost stays closed", "token", "revoke", "tablet")
}
