package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// joinedApp is an application with its own SQLite file, and a server that reads it. Its effect "mail" honours idempotency keys and
// can be looked up, and "pay" does neither.
type joinedApp struct {
	t      *testing.T
	dir    string
	server *harness.Child
	orders int
	carts  int
	// isForgotten has the carts that both files have lost by their restores. No program can free what it had reserved for them.
	isForgotten map[int]bool

	mu       sync.Mutex
	happened map[string]int // by the ticket's key
}

func newJoinedApp(t *testing.T, journal string) *joinedApp {
	a := &joinedApp{t: t, dir: t.TempDir(), happened: map[string]int{}, isForgotten: map[int]bool{}}
	service := httptest.NewServer(a.service())
	t.Cleanup(service.Close)
	const settings = `
		[effect.mail]
		url = '%[1]s/mail'
		key-ttl = '24h'
		lookup-url = '%[1]s/sent?key={key}'
		lookup-grace = '1s'
		rate = '0'
		[effect.pay]
		url = '%[1]s/pay'
		key-ttl = '0s'
		rate = '0'`
	workflows := fmt.Sprintf(cartWorkflow, "checkout", "1h") + fmt.Sprintf(cartWorkflow, "unpaid", "1s")
	e2etest.WriteText(t, a.path("comanda.toml"), fmt.Sprintf(settings, service.URL)+workflows)
	a.exec("app.db", "PRAGMA journal_mode = "+journal+`; CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT,
		aggregate_id TEXT NOT NULL, effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE)`)
	a.start()
	t.Cleanup(a.kill)
	return a
}

func (a *joinedApp) service() http.HandlerFunc {
	seenKeys := map[string]bool{}
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		a.mu.Lock()
		defer a.mu.Unlock()
		if r.URL.Path == "/sent" {
			if !seenKeys[r.URL.Query().Get("key")] {
				http.Error(w, "{}", http.StatusNotFound)
				return
			}
			fmt.Fprintf(w, `{"id":%q}`, r.URL.Query().Get("key"))
			return
		}
		var ticket struct{ Name string }
		if json.Unmarshal(body, &ticket) != nil { // a kill has cut it
			return
		}
		key := r.Header.Get("Idempotency-Key")
		if r.URL.Path == "/pay" || !seenKeys[key] {
			a.happened[ticket.Name]++
		}
		seenKeys[key] = true
	}
}

func (a *joinedApp) path(name string) string { return filepath.Join(a.dir, name) }

func (a *joinedApp) exec(file, statements string) {
	a.t.Helper()
	db := must(harness.OpenOutside(a.path(file)))(a.t)
	defer db.Close()
	must(db.Exec(a.t.Context(), statements))(a.t)
}

func (a *joinedApp) keys(file, query string) (all []string) {
	a.t.Helper()
	db := must(harness.OpenOutside(a.path(file)))(a.t)
	defer db.Close()
	for _, row := range must(db.Query(a.t.Context(), query))(a.t) {
		all = append(all, fmt.Sprint(row[0]))
	}
	return all
}

// order commits a mail and a payment. Their keys are new also after a restore.
func (a *joinedApp) order() {
	a.orders++
	a.exec("app.db", fmt.Sprintf(`INSERT INTO comanda_outbox (aggregate_id, effect_type, payload, idempotency_key)
		VALUES (%[1]d, 'mail', '{"name":"mail-%[1]d"}', 'mail-%[1]d'), (%[1]d, 'pay', '{"name":"pay-%[1]d"}', 'pay-%[1]d')`, a.orders))
}

// cartWorkflow takes a name and a timeout. Each of its requests has a name such as "ship-7".
const cartWorkflow = `
	[[workflow.%[1]s.step]]
	name = 'reserve'
	effect = 'mail'
	payload = '{name: "reserve-\(.input.cart)"}'
	undo = 'mail'
	undo-payload = '{name: "free-\(.input.cart)"}'
	[[workflow.%[1]s.step]]
	name = 'paid'
	after = ['reserve']
	signal = 'payment'
	timeout = '%[2]s'
	undo = 'mail'
	undo-payload = '{name: "refund-\(.input.cart)"}'
	[[workflow.%[1]s.step]]
	name = 'ship'
	after = ['paid']
	effect = 'mail'
	payload = '{name: "ship-\(.input.cart)"}'`

// A cart's number decides what its buyer does, so a row is the same after any restore.
var buyers = []struct {
	workflow         string
	cancels, pays    bool // in this order
	shipped, refunds int
}{
	{workflow: "checkout", pays: true, shipped: 1},
	{workflow: "checkout", cancels: true},
	{workflow: "checkout", cancels: true, pays: true, refunds: 1},
	{workflow: "unpaid"},
}

// shop starts a cart's run, and commits what the buyer of an earlier cart has done. So kills and restores fall between the two.
func (a *joinedApp) shop() {
	row := func(cart int, effect, key, payload string) string {
		return fmt.Sprintf(`INSERT OR IGNORE INTO comanda_outbox VALUES (NULL, 'cart-%[1]d', '%[2]s', '%[4]s', '%[3]s-%[1]d');`,
			cart, effect, key, payload)
	}
	start := func(cart int) string {
		return row(cart, buyers[cart%len(buyers)].workflow, "cart", fmt.Sprintf(`{"cart":%d}`, cart))
	}
	a.carts++
	rows := start(a.carts)
	earlier := a.carts - 5
	if earlier > 0 {
		rows += start(earlier) // a restore of the application's file may have lost it
		buyer := buyers[earlier%len(buyers)]
		if buyer.cancels {
			rows += row(earlier, "comanda.cancel", "cancel", fmt.Sprintf(`{"run":"cart-%d"}`, earlier))
		}
		if buyer.pays {
			rows += row(earlier, "comanda.signal", "payment", fmt.Sprintf(`{"run":"cart-%d","signal":"payment","data":{}}`, earlier))
		}
	}
	a.exec("app.db", "BEGIN IMMEDIATE;"+rows+"COMMIT")
}

// judgeCarts waits for the run of each cart whose outcome is settled by the application's table, and returns their number.
func (a *joinedApp) judgeCarts() int {
	const settled = `SELECT DISTINCT aggregate_id FROM comanda_outbox WHERE effect_type IN ('comanda.signal', 'comanda.cancel', 'unpaid')`
	carts := a.keys("app.db", settled)
	unfinished := fmt.Sprintf(`SELECT value, state, waits_for FROM json_each('%s') LEFT JOIN runs_v ON idempotency_key = value
		WHERE state IS NULL OR state NOT IN ('completed', 'rolled_back', 'cancelled')`, must(json.Marshal(carts))(a.t))
	if len(carts) > 0 {
		e2etest.Await(a.t, a.path("comanda.db"), unfinished, harness.NoRow)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for cart := 1; cart <= a.carts; cart++ {
		times := func(name string) int { return a.happened[fmt.Sprint(name, "-", cart)] }
		buyer := buyers[cart%len(buyers)]
		isRight := times("ship") <= buyer.shipped && times("refund") <= buyer.refunds
		if slices.Contains(carts, fmt.Sprint("cart-", cart)) {
			stockTaken := times("reserve") - times("free")
			mayStayReserved := a.isForgotten[cart] && buyer.cancels && stockTaken == 1
			isRight = times("ship") == buyer.shipped && times("refund") == buyer.refunds && (stockTaken == buyer.shipped || mayStayReserved)
		}
		if !isRight {
			a.t.Errorf("cart %d of the buyer %+v: reserved %d, freed %d, shipped %d, refunded %d",
				cart, buyer, times("reserve"), times("free"), times("ship"), times("refund"))
		}
	}
	return len(carts)
}

func (a *joinedApp) start() {
	args := []string{"serve", "--addr", "127.0.0.1:0", "--log-format", "json", "--app-db", "app.db"}
	a.server = must(harness.Command{Exe: e2etest.BuiltProgram(a.t), Dir: a.dir, Name: "serve", Args: args}.Start())(a.t)
}

func (a *joinedApp) kill() {
	a.server.Kill()
	<-a.server.Gone
}

func (a *joinedApp) command(args ...string) (output string, code int) {
	env := []string{"COMANDA_DB=" + a.path("comanda.db")}
	stdout, stderr, code := e2etest.Run(a.t, env, e2etest.BuiltProgram(a.t), args...)
	return stdout + stderr, code
}

func (a *joinedApp) wantOutput(code int, part string, args ...string) {
	a.t.Helper()
	output, got := a.command(args...)
	if got != code || !strings.Contains(output, part) {
		a.t.Fatalf("comanda %v: exit code %d, want %d and %q: %s", args, got, code, part, output)
	}
}

func (a *joinedApp) awaitOutput(part string, args ...string) {
	a.t.Helper()
	var output string
	e2etest.Patiently(func() string { return output }).Await(a.t, fmt.Sprint(args), func() bool {
		var code int
		output, code = a.command(args...)
		return code == 0 && strings.Contains(output, part)
	})
}

func (a *joinedApp) backUp(name string) string {
	a.wantOutput(0, "", "backup", a.path(name))
	return a.path(name)
}

func (a *joinedApp) lose(file string) {
	for _, suffix := range []string{"", "-wal", "-shm"} {
		must(0, os.RemoveAll(a.path(file+suffix)))(a.t)
	}
}

func (a *joinedApp) restore(backup string) {
	a.kill()
	a.lose("comanda.db")
	a.order()
	a.wantOutput(0, "", "restore", backup)
	known := slices.Concat(a.keys("app.db", `SELECT aggregate_id FROM comanda_outbox`), a.keys("comanda.db", `SELECT aggregate_id FROM outbox`))
	for cart := 1; cart <= a.carts; cart++ {
		if !slices.Contains(known, fmt.Sprint("cart-", cart)) {
			a.isForgotten[cart] = true
		}
	}
	output, code := a.command("restore", "--caught-up")
	if code == 0 || !strings.Contains(output, "unread rows") {
		a.t.Fatalf("a catch-up before the table was read: exit code %d: %s", code, output)
	}
	a.start()
	a.sendRowsIfAsked()
	a.awaitOutput("", "restore", "--caught-up")
	// A run is held when the relay starts it, which may be after the catch-up.
	const unstarted = `SELECT idempotency_key FROM outbox WHERE effect_type IN ('checkout', 'unpaid') AND id NOT IN (SELECT id FROM runs)`
	e2etest.Await(a.t, a.path("comanda.db"), unstarted, harness.NoRow)
	a.wantOutput(0, "", "runs", "continue", "--restored", "--yes")
}

// sendRowsIfAsked follows a restore. comanda asks if the application's file was replaced, and it does not know most of its rows.
func (a *joinedApp) sendRowsIfAsked() {
	output, _ := a.command("app-db", "status")
	if strings.Contains(output, "--rows all") {
		a.t.Log(output)
		a.wantOutput(0, "", "app-db", "start", "--rows", "all")
	}
}

// restoreApp puts a copy of the application's file in its place.
func (a *joinedApp) restoreApp(backup, journal string) {
	a.kill()
	a.lose("app.db")
	a.exec(backup, fmt.Sprintf("VACUUM INTO '%s'", a.path("app.db")))
	a.exec("app.db", "PRAGMA journal_mode = "+journal)
	a.order()
	a.start()
	a.sendRowsIfAsked()
}

// judge returns how many payments wait in review, where a kill or a restore has left their outcome unknown.
func (a *joinedApp) judge() (inReview int) {
	a.awaitOutput("unread rows: 0", "app-db", "status")
	a.judgeCarts()
	const unfinished = `SELECT idempotency_key, status, detail FROM outbox
		WHERE aggregate_id NOT LIKE 'cart-%' AND status <> 'done' AND (status <> 'review' OR effect_type <> 'pay')`
	e2etest.Await(a.t, a.path("comanda.db"), unfinished, harness.NoRow)
	isInReview := map[string]bool{}
	for _, key := range a.keys("comanda.db", `SELECT idempotency_key FROM outbox WHERE status = 'review'`) {
		isInReview[key] = true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, key := range a.keys("app.db", `SELECT idempotency_key FROM comanda_outbox WHERE aggregate_id NOT LIKE 'cart-%'`) {
		if a.happened[key] == 0 && !isInReview[key] {
			a.t.Errorf("%s is lost", key)
		}
	}
	for key, times := range a.happened {
		if times > 1 {
			a.t.Errorf("%s has happened %d times", key, times)
		}
	}
	return len(isInReview)
}

func TestAppDBSoak(t *testing.T) {
	testrun.Long(t, "kills and restores")
	t.Parallel()
	for seed, journal := range []string{"WAL", "DELETE"} {
		t.Run(journal, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			a := newJoinedApp(t, journal)
			// comanda believes a lookup's "not found" only after it has found a finished ticket, so every backup needs one.
			a.order()
			a.judge()
			backup, appBackup := a.backUp("0.backup"), "0.app"
			a.exec("app.db", fmt.Sprintf("VACUUM INTO '%s'", a.path(appBackup)))
			var acts []int
			for range testrun.FullSize(4, 20) {
				acts = append(acts, random.Perm(7)...)
			}
			for round, act := range acts {
				for range 1 + random.IntN(12) {
					a.order()
				}
				for range 1 + random.IntN(6) {
					a.shop()
				}
				time.Sleep(time.Duration(random.IntN(8)) * time.Millisecond)
				switch act {
				case 0:
					backup = a.backUp(fmt.Sprint(round+1, ".backup"))
				case 1:
					appBackup = fmt.Sprint(round+1, ".app")
					a.exec("app.db", fmt.Sprintf("VACUUM INTO '%s'", a.path(appBackup)))
				case 2:
					a.restore(backup)
				case 3:
					a.restoreApp(appBackup, journal)
				case 4:
					a.judge()
				default:
					a.kill()
					a.start()
				}
			}
			a.order()
			t.Logf("%d acts, %d orders, %d payments in review, and %d settled carts", len(acts), a.orders, a.judge(), a.judgeCarts())
			lastPayment := fmt.Sprint("pay-", a.orders)
			if a.happened[lastPayment] != 1 {
				t.Errorf("%s came after the last catch-up, and was not sent", lastPayment)
			}
		})
	}
}

func TestLostFileBesideAnAppDB(t *testing.T) {
	testrun.Slow(t, "a server")
	t.Parallel()
	a := newJoinedApp(t, "WAL")
	a.order()
	a.judge()
	a.kill()
	for _, name := range must(filepath.Glob(a.path("comanda.db*")))(t) {
		must(0, os.RemoveAll(name))(t)
	}
	a.start()
	a.order()
	a.wantOutput(0, "unread rows: 4, of the first look: 2", "app-db", "status")
	report, _ := a.command("doctor")
	metrics := e2etest.Fetched(t, a.server, "/metrics")
	if !strings.Contains(report, "--rows new") || !strings.Contains(string(metrics), "comanda_app_db_unread_rows 4") {
		t.Errorf("the doctor or the metrics do not tell of the four rows:\n%s\n%s", report, metrics)
	}
	a.wantOutput(0, "rows skipped: 2", "app-db", "start", "--rows", "new")
	a.judge()
}

func TestForgottenRowIsNoConflict(t *testing.T) {
	testrun.Slow(t, "a server")
	t.Parallel()
	a := newJoinedApp(t, "WAL")
	a.order()
	a.judge()
	a.wantOutput(0, "", "forget", "1", "--yes")
	e2etest.Await(t, a.path("comanda.db"), `SELECT DISTINCT payload FROM outbox`, `{"customer_id":"(forgotten)"}`)
	a.exec("app.db", `CREATE TABLE users (id TEXT)`) // so the last rows are checked
	a.order()
	a.judge()
}

// A server of another database would send each row again. It is refused while the first one lives, and not after its kill.
func TestSecondDatabaseIsRefusedBesideAnAppDB(t *testing.T) {
	testrun.Slow(t, "starts servers")
	a := newJoinedApp(t, "WAL")
	second := []string{"serve", "--addr", "127.0.0.1:0", "--log-format", "json", "--db", a.path("second.db"), "--app-db", a.path("app.db")}
	a.wantOutput(2, "reads it with another database", second...)
	a.order()
	a.awaitOutput("unread rows: 0", "app-db", "status")
	a.kill()
	a.server = must(harness.Command{Exe: e2etest.BuiltProgram(t), Dir: a.dir, Name: "serve", Args: second}.Start())(t)
}

// A developer tries the real service once, and then goes back to `comanda dev` with the same file.
func TestDevRefusesTheFileOfARealServer(t *testing.T) {
	testrun.Slow(t, "starts the program several times")
	t.Parallel()
	a := newJoinedApp(t, "WAL")
	dev := []string{"dev", "--addr", "127.0.0.1:0", "--config", a.path("comanda.toml"), "--app-db", a.path("app.db")}
	a.wantOutput(1, "a running comanda reads", dev...)
	must(0, a.server.EndGently(t.Context()))(t)
	a.wantOutput(1, "at its next start", dev...)
	must(0, os.Link(a.path("comanda.toml"), a.path("next.toml")))(t)
	a.wantOutput(1, "at its next start", "dev", "--addr", "127.0.0.1:0", "--config", a.path("next.toml"), "--app-db", a.path("app.db"))

	a.wantOutput(0, "no longer read", "app-db", "detach")
	term := newTerminal(t)
	term.dir = a.dir
	term.enter("comanda dev --app-db app.db &")
	term.enter("curl -fs --retry 8 --retry-connrefused -X POST http://127.0.0.1:8080/dev/drain")
	term.enter("kill $!")
}
