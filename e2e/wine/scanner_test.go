//go:build integration && linux

package wine

import (
	"net/http"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/e2etest"
)

const heldByAnother = "another program"

func TestBackupAndRestoreOutwaitAScanner(t *testing.T) {
	t.Parallel()
	dir := shopAheadOfItsBackup(t)
	scanner := newScanner(t, dir, "")
	scanner.comanda("backup", "second.db").succeeds()
	scanner.comanda("backup", "--whole", "shop.tar.age", "--new-key", "key.txt").succeeds()
	scanner.comanda("restore", "first.db").succeeds()
	mustHaveOrders(t, dir, "comanda.db", "1")
	scanner.comanda("restore", "shop.tar.age", "--key-file", "key.txt", "--adopt").succeeds()
	mustHaveOrders(t, dir, "comanda.db", "2")
	scanner.mustBeOutwaited("copy", "comanda.db")
	mustBeTidy(t, dir)
}

func TestScannerThatKeepsABackupFailsIt(t *testing.T) {
	t.Parallel()
	dir := shopAheadOfItsBackup(t)
	scanner := newScanner(t, dir, "copy")
	mustContain(t, scanner.comanda("backup", "second.db").fails(), "no backup was made", heldByAnother)
	mustLack(t, dir, "second.db*")
	scanner.relent()
	mustContain(t, comanda(t, dir, "backup", "second.db").succeeds(), "2 orders", "verified")
	mustBeTidy(t, dir)
}

func TestScannerThatKeepsAFileOfTheSwapLosesNothing(t *testing.T) {
	t.Parallel()
	for _, kept := range []string{"copy", "comanda.db"} {
		t.Run(kept, func(t *testing.T) {
			t.Parallel()
			dir := shopAheadOfItsBackup(t)
			scanner := newScanner(t, dir, kept)
			mustContain(t, scanner.comanda("restore", "first.db").fails(), "the database was not replaced", heldByAnother)
			scanner.relent()
			if kept == "comanda.db" { // the swap could not remove the old file's second name either, so the next command does
				comanda(t, dir, "backup", "second.db").succeeds()
				mustLack(t, dir, "comanda.db.before-restore-*")
			}
			mustHaveOrders(t, dir, "comanda.db", "2")
			comanda(t, dir, "restore", "first.db").succeeds()
			mustBeTidy(t, dir)
		})
	}
}

func TestSettingsAreSavedOnlyOnceTheScannerLetsGo(t *testing.T) {
	t.Parallel()
	const before = "managed = true\n"
	dir := newFolder(t, "shop")
	settings := filepath.Join(dir, "comanda.toml")
	e2etest.WriteText(t, settings, before)
	gateway := newGateway(t)
	scanner := newScanner(t, dir, "comanda.toml")
	server := scanner.comanda("serve", "--require-login=false", "--log-format", "json").listening()

	status, page := server.saveGateway(gateway)
	if status == http.StatusSeeOther || e2etest.ReadText(t, settings) != before {
		t.Fatalf("the response is %d, and the settings are %q", status, e2etest.ReadText(t, settings))
	}
	mustContain(t, page, "Nothing was saved", heldByAnother)
	mustLack(t, dir, "*token*")

	scanner.relent()
	server.mustSaveGateway(gateway)
	mustContain(t, e2etest.ReadText(t, settings), gateway.url)
	server.stop()
	scanner.mustBeOutwaited(".comanda.toml.next", "comanda.toml")
	mustBeTidy(t, dir)
}
