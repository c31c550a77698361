package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// storeLayers is package store and the layers above db, whose own tests choose their database themselves.
const storeLayers = `comanda/store comanda/store/outbox comanda/store/login comanda/store/backup comanda/store/shop
	comanda/store/views comanda/store/centre comanda/store/retain comanda/store/doctor`

// suite is some packages, and how many of their tests must run on PostgreSQL. That count lies a little under the real one:
// a fixture that falls back to a file must not pass.
type suite struct {
	name, packages string
	least          int
}

const handlersPackages = "comanda/handlers/..."

// costlyOnPostgres are left to .ci/long. Each repeats a few statements thousands of times, or opens the database again and
// again, and together they would take a fifth of the run.
var costlyOnPostgres = []string{
	"TestArrivalBehindBadTickets",
	"TestCashierSeesNoCost",
	"TestNoDeadWords",
	"TestOneAlertForManyFailures",
	"TestOutageKeepsFewAttempts",
	"TestOutageOfOwnService",
	"TestReasonsDecideNothing",
	"TestStockFollowsAnyOrderOfActs",
	"TestTaskRunsThoughRestartsAreFrequent",
	"TestVerifyKeepsNobody",
}

// belowHandlers are the other suites. Those with the longest packages start first.
var belowHandlers = []suite{
	{"relay", "comanda/relay/...", 200},
	{"store", storeLayers, 320},
	{"years", "comanda/e2e/years", 4},
}

// skipFlag has go test leave out some top-level tests.
func skipFlag(tests []string) string { return "-skip=^(" + strings.Join(tests, "|") + ")$" }

// The quick and slow tests of store and relay pass with a PostgreSQL schema in place of each file. So do those of handlers
// that run SQL of their own.
func TestConformance(t *testing.T) {
	pgtest.Long(t)
	skipped := redundantTests(t, withDatabase(t, handlersPackages))
	t.Logf("%d tests of handlers run no SQL of their own on PostgreSQL", len(skipped))
	suites := append(belowHandlers, suite{"handlers", handlersPackages, 150})
	repeatOnPostgres(t, append(skipped, costlyOnPostgres...), suites...)
}

// repeatOnPostgres runs the quick and slow tests of the suites, except the skipped ones.
func repeatOnPostgres(t *testing.T, skipped []string, suites ...suite) {
	url, pool := os.Getenv(pgtest.Var), "test_"+strings.ToLower(rand.Text())
	if url == "" {
		url = conformanceServer(t)
	} else {
		t.Cleanup(func() { pgtest.DropPool(t, pool) })
	}
	release := must(pglab.Ask(t.Context(), url, `SHOW server_version`))(t)
	var limit time.Duration
	if end, has := t.Deadline(); has {
		limit = time.Until(end) * 9 / 10 // so that a test that hangs is named
	}
	// One command runs all suites, so that no processor waits for the longest package of a suite. A package waits
	// for its server over a third of the time, so three run on two cores.
	cmd := exec.Command("go", "test", "-json", "-vet=off", "-count=1", "-p=3", "-parallel=2", "-timeout="+limit.String())
	if len(skipped) > 0 {
		cmd.Args = append(cmd.Args, skipFlag(skipped))
	}
	cmd.Env = append(os.Environ(), testrun.Var+"=slow", pgtest.EngineVar+"=postgres", pgtest.Var+"="+url, pgtest.PoolVar+"="+pool)
	suiteOf := map[string]int{}
	for i, suite := range suites {
		for _, name := range withDatabase(t, suite.packages) {
			cmd.Args, suiteOf[name] = append(cmd.Args, name), i
		}
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("go test: %v", err)
	}
	lines := make([][]byte, len(suites))
	for line := range bytes.Lines(out) {
		var e struct{ Package string }
		_ = json.Unmarshal(line, &e) // a line without a package is a fault of the first suite
		lines[suiteOf[e.Package]] = append(lines[suiteOf[e.Package]], line...)
	}
	for i, suite := range suites {
		n, faults := judgeSuite(lines[i])
		t.Logf("%s: %d passed on PostgreSQL %s, %d without it; skipped: %d file only, %d long", suite.name, n.onServer, release, n.without, n.fileOnly, n.long)
		if len(faults) > 0 || n.onServer < suite.least {
			t.Errorf("%s: want no fault, and %d tests on PostgreSQL. Repeat one with %s=postgres %s=URL go test PACKAGE -run NAME\n%s",
				suite.name, suite.least, pgtest.EngineVar, pgtest.Var, strings.Join(faults, "\n"))
		}
	}
}

// withDatabase lists the packages whose tests have pgtest among their imports. The others would run just as on a file.
func withDatabase(t *testing.T, patterns string) (packages []string) {
	t.Helper()
	list := exec.Command("go", append([]string{"list", "-test", "-f", `{{.ImportPath}} {{join .Deps " "}}`}, strings.Fields(patterns)...)...)
	for line := range strings.Lines(string(must(list.Output())(t))) {
		names := strings.Fields(line)
		if name, isTest := strings.CutSuffix(names[0], ".test"); isTest && slices.Contains(names, "comanda/store/lab/pgtest") {
			packages = append(packages, name)
		}
	}
	return packages
}

// conformanceServer starts a server with a database that sorts by a language, as most do, and not by bytes as SQLite does.
func conformanceServer(t *testing.T) (url string) {
	// Nobody kills this server, so its shared memory needs no file on the disk.
	url = pgtest.Server(t, "max_connections=500", "timezone=Asia/Kathmandu", "dynamic_shared_memory_type=posix").URL()
	cheapenLogins(t, url)
	if _, err := pglab.Ask(t.Context(), url, `CREATE DATABASE shop TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'es-MX'`); err != nil {
		t.Logf("the database sorts by bytes: %v", err)
		return url
	}
	return strings.TrimSuffix(url, "postgres") + "shop"
}

// cheapenLogins hashes the password with one iteration, since the tests open thousands of sessions. That needs PostgreSQL 16.
func cheapenLogins(t *testing.T, url string) {
	password := must(pgconn.ParseConfig(url))(t).Password
	_, err := pglab.Ask(t.Context(), url, `SET scram_iterations = 1; ALTER ROLE CURRENT_USER PASSWORD '`+password+`'`)
	if err != nil {
		t.Logf("logins stay slow: %v", err)
	}
}

// suiteCounts counts top-level tests.
type suiteCounts struct{ onServer, without, fileOnly, long int }

// judgeSuite reads the output of go test -json. Faults are failures, tests without an end, and skips for other reasons
// than pgtest.FileOnly and the two Longs.
func judgeSuite(out []byte) (n suiteCounts, faults []string) {
	said, used := map[string]string{}, map[string]bool{}
	for line := range bytes.Lines(out) {
		var e struct{ Action, Package, Test, Output, Key string }
		if json.Unmarshal(line, &e) != nil {
			faults = append(faults, string(line))
			continue
		}
		top, _, sub := strings.Cut(e.Test, "/")
		name, count := e.Package+" "+e.Test, &n.without
		switch text := said[name]; {
		case e.Action == "attr" && e.Key == pgtest.UsedMark:
			used[e.Package+" "+top] = true
			continue
		case e.Action == "pass" && used[name]:
			count = &n.onServer
		case e.Action == "pass", e.Action == "skip" && e.Test == "":
		case e.Action == "skip" && strings.Contains(text, pgtest.FileOnlyMark):
			count = &n.fileOnly
		case e.Action == "skip" && (strings.Contains(text, pgtest.OwnMark) || strings.Contains(text, "run it with "+testrun.Var)):
			count = &n.long
		default:
			if !strings.HasPrefix(e.Output, "=== ") {
				said[name] += e.Output
			}
			continue
		}
		delete(said, name)
		if top != "" && !sub {
			*count++
		}
	}
	for name, text := range said {
		faults = append(faults, fmt.Sprintf("%s\n%.6000s", name, text))
	}
	return n, faults
}

func TestSuiteIsJudged(t *testing.T) {
	n, faults := judgeSuite([]byte(`{"Action":"attr","Test":"A/a","Key":"engine"}
		{"Action":"pass","Test":"A/a"}
		{"Action":"output","Test":"A/b","Output":"no zsh here"}
		{"Action":"skip","Test":"A/b"}
		{"Action":"pass","Test":"A"}
		{"Action":"pass","Test":"B"}
		{"Action":"attr","Test":"C","Key":"engine"}
		{"Action":"output","Test":"C","Output":"file only: the -wal"}
		{"Action":"skip","Test":"C"}
		{"Action":"output","Test":"D","Output":"a soak: run it with COMANDA_TEST=all"}
		{"Action":"skip","Test":"D"}
		{"Action":"fail","Test":"E"}
		{"Action":"run","Test":"F"}`))
	if n != (suiteCounts{1, 1, 1, 1}) || len(faults) != 3 {
		t.Errorf("want one of each, and A/b, E and F as faults: %+v, %q", n, faults)
	}
}
