//go:build integration && linux

package wine

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// shopAheadOfItsBackup returns the folder of a stopped shop with two orders. Its backup first.db has one.
func shopAheadOfItsBackup(t *testing.T) string {
	t.Helper()
	dir := newFolder(t, "shop")
	server := serve(t, dir)
	server.order("ORD-1", "accepted")
	comanda(t, dir, "backup", "first.db").succeeds()
	server.order("ORD-2", "accepted")
	server.stop()
	return dir
}

func TestBackupIsRestoredOverAStoppedShop(t *testing.T) {
	t.Parallel()
	kinds := map[string]struct{ backup, restore []string }{
		"plain": {
			backup:  []string{"backup", "copia #1.db"},
			restore: []string{"restore", "copia #1.db"},
		},
		"whole": {
			backup:  []string{"backup", "--whole", "copia #1.tar.age", "--new-key", "key.txt"},
			restore: []string{"restore", "copia #1.tar.age", "--key-file", "key.txt", "--adopt"},
		},
	}
	for name, kind := range kinds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := newFolder(t, oddName)
			server := serve(t, dir)
			server.order("ORD-1", "accepted")
			mustContain(t, comanda(t, dir, kind.backup...).succeeds(), "1 order", "verified")
			mustContain(t, comanda(t, dir, kind.restore...).fails(), "is in use", "nothing was touched")
			server.order("ORD-2", "accepted")
			server.stop()
			mustBeTidy(t, dir)

			mustContain(t, comanda(t, dir, kind.restore...).succeeds(), "ORD-2")
			mustBeTidy(t, dir)
			mustHaveOrders(t, dir, "comanda.db.before-restore-1", "2")
			server = serve(t, dir)
			server.order("ORD-1", "duplicate")
			server.order("ORD-2", "accepted")
			mustSelect(t, dir, "comanda.db", "SELECT count(*) FROM epochs", "1")
		})
	}
}

// becomeAnotherPC changes the id that Windows draws at its installation, until the end of the test.
func becomeAnotherPC(t *testing.T) {
	const key = `HKLM\SOFTWARE\Microsoft\Cryptography`
	dir := newFolder(t, "registry")
	start(t, dir, nil, "reg", "export", key, "before.reg").succeeds()
	t.Cleanup(func() { noError(t, inPrefix("wine", "reg", "import", windowsPath(dir)+`\before.reg`).Run()) })
	start(t, dir, nil, "reg", "add", key, "/f", "/v", "MachineGuid", "/d", "22222222-2222-4222-8222-222222222222").succeeds()
}

func TestFolderCopiedToASecondPCSendsNothingUntilAdopted(t *testing.T) {
	dir := newFolder(t, "shop")
	gateway := newGateway(t)
	server := serve(t, dir, append(gateway.flags(), "--no-relay")...)
	server.giveNoCredit()
	server.order("ORD-1", "accepted")
	server.stop()
	copied := newFolder(t, "shop")
	noError(t, os.CopyFS(copied, os.DirFS(dir)))
	becomeAnotherPC(t)

	server = serve(t, copied, gateway.flags()...)
	pass, said := e2etest.Ask(t, http.MethodPost, server.url+"/api/relay/run", "", "Content-Type", "application/json")
	if pass.StatusCode != http.StatusConflict {
		t.Errorf("a pass of the relay was not refused: %s", said)
	}
	server.stop()
	gateway.mustHaveRefunded(t)
	mustContain(t, server.output(), "comes from another machine")

	server = serve(t, copied, append(gateway.flags(), "--adopt")...)
	server.awaitTickets("review", 1) // the first PC may have sent it since
	comanda(t, copied, "tickets", "retry", "1", "--reason", "the gateway has no such refund", "--confirm", "send again").succeeds()
	server.awaitTickets("done", 1)
	gateway.mustHaveRefunded(t, "ORD-1")
}

func TestOlderCopyOverTheStoppedFileIsNoticed(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "shop")
	serve(t, dir).stop()
	start(t, dir, nil, "cmd", "/c", "copy", "/b", "comanda.db", "older.db").succeeds()
	server := serve(t, dir)
	server.order("ORD-1", "accepted")
	server.stop()
	start(t, dir, nil, "cmd", "/c", "copy", "/b", "/y", "older.db", "comanda.db").succeeds()

	serve(t, dir).stop()
	mustSelect(t, dir, "comanda.db", "SELECT group_concat(cause) FROM epochs", "overwritten with an older copy")
}

// The file is that of a killed server, with its -wal.
func TestReleasedLinuxFileKeepsItsRows(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "shop")
	file := e2etest.Unpack(t, filepath.Join(dir, "comanda.db"))
	flags := append(newGateway(t).flags(), "--refund-key-ttl", "0", "--no-relay")
	serve(t, dir, flags...).stop()
	e2etest.SameRows(t, e2etest.Unpack(t, filepath.Join(t.TempDir(), "before.db")), file)

	server := serve(t, dir, flags...)
	mustContain(t, server.call(http.MethodPost, "/webhooks/orders", e2etest.ReleasedOrder("ORD-refund", "CUS-7")), `"status":"duplicate"`)
	server.order("ORD-new", "accepted")
	server.stop()
	mustBeTidy(t, dir)
}

func TestReleasedWholeBackupBringsItsSettings(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "Mi papelería")
	released := windowsPath(must(filepath.Abs("../released/testdata/a269e49b"))(t))
	said := comanda(t, dir, "restore", released+`\shop.tar.age`, "--key-file", released+`\recovery-key.txt`).succeeds()
	mustContain(t, said, "12 orders", "the backup's settings are now in")
	mustBeTidy(t, dir)
	mustBePrivate(t, dir, "comanda.db", "comanda.toml", "comanda.restored-1/*")
	mustContain(t, comanda(t, dir, "doctor").succeeds(), ": 0 wrong")
}
