package e2e

import (
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const (
	nodeGuide   = manualDir + "node.md"
	pythonGuide = manualDir + "python.md"
)

// A reader who has the release's files and no Go follows each kit's guide, from its install to production. The guide's test
// names a mistake in the reader's code.
func TestKitGuides(t *testing.T) {
	testrun.OnlyOn(t, "linux", "bash and Debian's Python")
	testrun.Slow(t, "packs and installs the kits")
	t.Parallel()
	release := t.TempDir()
	out, err := exec.Command("../.ci/package/kits", release, "linux_"+runtime.GOARCH, e2etest.BuiltProgram(t)).CombinedOutput()
	if err != nil {
		t.Fatalf("pack the kits, which needs .ci/tools: %v\n%s", err, out)
	}

	t.Run("node", func(t *testing.T) {
		t.Parallel()
		r := newKitReader(t, nodeGuide, release)
		shop := r.postgres + "/shop"
		r.followUpTo("## Run it")
		r.addTo("functions.mjs", blockWith(t, nodeGuide, "comanda.external")) // it is loaded, and never called
		r.checkMistakes("node --test --test-name-pattern '^a paid'", "functions.mjs", "app.mjs",
			`await tx.query("UPDATE orders SET status = 'paid'`, `throw new Error("planted"); `)

		r.followUpTo("## Go live")
		const order = "SELECT status, stock FROM public.orders JOIN public.products USING (sku)"
		e2etest.Await(t, shop+"_dev", order, "paid | 9")

		r.followUpTo("## Prisma")
		r.checkProduction()
		e2etest.Await(t, shop, order, "paid | 9")
	})

	t.Run("python", func(t *testing.T) {
		t.Parallel()
		r := newKitReader(t, pythonGuide, release)
		shop := filepath.Join(r.dir, "db.sqlite3")
		const order = "SELECT status, stock FROM shop_order JOIN shop_product USING (sku)"
		r.followUpTo("## Run it")
		r.addTo("shop/functions.py", blockWith(t, pythonGuide, "comanda.external"))
		r.checkMistakes("python manage.py test -k test_paid", "shop/functions.py", "shop/views.py",
			`Order.objects.filter(id=payload["order"]).update(status="paid")`, `raise Exception("planted"); `)

		r.followUpTo("## Go live")
		e2etest.Await(t, shop, order, "paid | 9")

		r.followUpTo("## On PostgreSQL")
		addMugs, _, _ := strings.Cut(blockWith(t, pythonGuide, "manage.py shell"), "\n")
		r.enter(addMugs)
		r.checkProduction()
		e2etest.Await(t, shop, order, "paid | 9")

		r.enter(r.changes.Replace(`psql postgres://postgres@127.0.0.1:5432 -c 'CREATE ROLE shop CREATEDB LOGIN'`))
		r.addTo("mysite/settings.py", r.changes.Replace(blockWith(t, pythonGuide, "backends.postgresql")))
		r.enter("python manage.py test")
	})
}

// kitReader follows a kit's guide section by section.
type kitReader struct {
	*terminal
	guide    string
	unread   string
	changes  *strings.Replacer // how this machine differs from the page's
	postgres string            // the superuser's URL, without a database
}

func newKitReader(t *testing.T, guide, release string) *kitReader {
	server := must(url.Parse(pgtest.Server(t).URL()))(t)
	password, _ := server.User.Password()
	r := &kitReader{terminal: newTerminal(t), guide: guide, postgres: strings.TrimSuffix(server.String(), server.Path)}
	r.changes = strings.NewReplacer(
		"127.0.0.1:5432", server.Host,
		`"PORT": 5432`, `"PORT": `+server.Port(),
		" LOGIN'", " LOGIN PASSWORD $$"+password+"$$'",
		"-m venv", "-m venv --system-site-packages", // pip has no index, so Django and gunicorn are Debian's
	)
	r.unread = r.changes.Replace(e2etest.ReadText(t, guide))
	r.hasKit = true
	r.env = append(harness.Scrubbed(), "PATH="+pathWithoutGo(t), "PGPASSWORD="+password,
		"PIP_NO_INDEX=1", "PIP_CONFIG_FILE="+os.DevNull, "PIP_DISABLE_PIP_VERSION_CHECK=1",
		"npm_config_prefer_offline=true", "npm_config_ignore_scripts=true", "npm_config_audit=false", "npm_config_update_notifier=false")
	if err := os.Symlink(release, filepath.Join(r.dir, "vendor")); err != nil {
		t.Fatal(err)
	}
	return r
}

// pathWithoutGo returns a directory with only the programs that the guides use.
func pathWithoutGo(t *testing.T) string {
	dir := t.TempDir()
	for _, program := range []string{"sh", "env", "mv", "curl", "openssl", "psql", "node", "npm", "npx", "/usr/bin/python3"} {
		if err := os.Symlink(must(exec.LookPath(program))(t), filepath.Join(dir, filepath.Base(program))); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func (r *kitReader) followUpTo(heading string) {
	r.t.Helper()
	part, rest, found := strings.Cut(r.unread, "\n"+heading)
	if !found {
		r.t.Fatalf("%s has no heading %s", r.guide, heading)
	}
	r.unread = rest
	if diff := cmp.Diff(part, r.follow(part)); diff != "" {
		r.t.Fatalf("%s (-says +true):\n%s", r.guide, diff)
	}
}

// checkMistakes plants one mistake at a time, and runs the guide's test. throw goes before a statement of order.confirm.
func (r *kitReader) checkMistakes(test, functions, routes, statement, throw string) {
	for _, m := range []struct{ file, right, wrong, says string }{
		{functions, `"order.confirm"`, `"order.confrim"`, `missing_function order.confirm: `},
		{functions, statement, throw + statement, `failing_ticket .*order.confirm.*planted`},
		{routes, `"payment"`, `"paymnet"`, `untaken_signal payment:pay_1: .*paymnet`},
	} {
		path := filepath.Join(r.dir, m.file)
		code := e2etest.ReadText(r.t, path)
		e2etest.WriteText(r.t, path, strings.Replace(code, m.right, m.wrong, 1))
		out, _ := r.shell("! " + test + " 2>&1")
		if !regexp.MustCompile(m.says).MatchString(out) {
			r.t.Errorf("with %s, the guide's test does not say %s:\n%s", m.wrong, m.says, out)
		}
		e2etest.WriteText(r.t, path, code)
	}
}

// checkProduction buys and pays an order, and checks that the application's token is limited.
func (r *kitReader) checkProduction() {
	site := r.onFreePorts("http://127.0.0.1:8000")
	response, body := e2etest.Ask(r.t, "POST", site+"/orders", `{"sku":"mug"}`, "Content-Type", "application/json")
	if response.StatusCode != http.StatusCreated {
		r.t.Fatalf("an order gets %d %s", response.StatusCode, body)
	}
	for _, c := range []struct {
		token string
		want  int
	}{{"", http.StatusUnauthorized}, {"guessed", http.StatusUnauthorized}, {strings.TrimSpace(r.enter("echo $GATEWAY_TOKEN")), http.StatusNoContent}} {
		response, body = e2etest.Ask(r.t, "POST", site+"/payments", `{"id":"pay_2","order":1}`, "Content-Type", "application/json", "Gateway-Token", c.token)
		if response.StatusCode != c.want {
			r.t.Errorf("a payment with the token %q gets %d %s", c.token, response.StatusCode, body)
		}
	}
	response, body = e2etest.Ask(r.t, "POST", site+"/orders", `{"sku":"plate"}`, "Content-Type", "application/json")
	if response.StatusCode != http.StatusConflict {
		r.t.Errorf("an order without stock gets %d %s", response.StatusCode, body)
	}

	status := r.enter(`curl -so /dev/null -w '%{http_code}' -H "Authorization: Bearer $COMANDA_TOKEN" "$COMANDA_URL/api/tickets"`)
	if status != "403\n" {
		r.t.Errorf("the application's token gets %s for the list of all tickets", status)
	}
}
