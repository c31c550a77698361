//go:build integration && linux

package wine

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

const gatewayToken = "token-of-the-gateway"

// submit posts a form of the console.
func (p *process) submit(path string, form url.Values) (status int, page string) {
	p.t.Helper()
	response, page := e2etest.Ask(p.t, http.MethodPost, p.url+path, form.Encode(), "Content-Type", "application/x-www-form-urlencoded", "Origin", p.url)
	return response.StatusCode, page
}

// saveGateway enters a gateway and its token in the console.
func (p *process) saveGateway(g *gateway) (status int, page string) {
	p.t.Helper()
	const path = "/settings/edit?kind=refund&name=refund"
	page = p.call(http.MethodGet, path, "")
	version := regexp.MustCompile(`name="version" value="(\w+)"`).FindStringSubmatch(page)
	if version == nil {
		p.t.Fatalf("the page has no form:\n%s", page)
	}
	return p.submit(path, url.Values{"version": {version[1]}, "url": {g.url}, "token": {gatewayToken}, "untested": {"1"}})
}

func (p *process) mustSaveGateway(g *gateway) {
	p.t.Helper()
	status, page := p.saveGateway(g)
	if status != http.StatusSeeOther {
		p.t.Fatalf("the response is %d:\n%s\n%s", status, page, p.output())
	}
}

// mustBePrivate reads access lists from the modes into which Wine turns them. A file without its own list has 0644.
func mustBePrivate(t *testing.T, dir string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		names := matching(t, dir, pattern)
		if len(names) == 0 {
			t.Errorf("%s is not among %q", pattern, e2etest.Listing(t, dir))
		}
		for _, name := range names {
			mode := must(os.Stat(filepath.Join(dir, name)))(t).Mode()
			if mode&0o007 != 0 {
				t.Errorf("%s has the mode %v", name, mode)
			}
		}
	}
}

func TestSavedSecretIsPrivateAndSurvivesABackup(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, oddName)
	gateway := newGateway(t)
	server := serve(t, dir)
	server.mustSaveGateway(gateway)
	server.stop()

	server = serve(t, dir)
	server.giveNoCredit()
	server.order("ORD-1", "accepted")
	server.awaitTickets("done", 1)
	if token := gateway.lastToken(); token != gatewayToken {
		t.Errorf("the gateway got the token %q", token)
	}
	comanda(t, dir, "backup", "--whole", "shop.tar.age", "--new-key", "key.txt").succeeds()
	mustBePrivate(t, dir, "*token*", "comanda.toml", "comanda.db", "comanda.db-wal", "key.txt")
	mustNotWarnOfAccess(t, comanda(t, dir, "doctor").succeeds()+server.output())
	server.stop()

	other := newFolder(t, "restored")
	said := comanda(t, dir, "restore", "shop.tar.age", "--key-file", "key.txt", "--db", windowsPath(other)+`\comanda.db`).succeeds()
	mustContain(t, said, "the backup's settings are now in")
	mustContain(t, e2etest.ReadText(t, filepath.Join(other, "comanda.restored-1", "01-refund-token")), gatewayToken)
}

func TestOnlyASecretThatOthersCanReadIsWarnedOf(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "shop")
	secret := filepath.Join(dir, "hook.secret")
	e2etest.WriteText(t, secret, e2etest.OldSecret)
	noError(t, os.Chmod(secret, 0o644))
	server := serve(t, dir, "--webhook-secret-file", "hook.secret")
	server.stop()
	mustContain(t, server.output(), "icacls", "hook.secret")

	noError(t, os.Chmod(secret, 0o600))
	server = serve(t, dir, "--webhook-secret-file", "hook.secret")
	server.stop()
	mustNotWarnOfAccess(t, server.output())
}

func mustNotWarnOfAccess(t *testing.T, said string) {
	t.Helper()
	if strings.Contains(said, "chmod") || strings.Contains(said, "icacls") {
		t.Errorf("private files are warned of:\n%s", said)
	}
}
