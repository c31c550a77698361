//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const incidentCarts = 500

// The recovery, as the manual's page on monitoring gives it.
const (
	refreshCommand = "runs refresh --workflow checkout"
	retryCommand   = "tickets retry --all"
	rerunCommand   = "runs rerun --workflow checkout --state rolled_back --since 2h --status 400"
)

const goodCheckout = `
workflow.checkout.step = [
  { name = "charge", effect = "charge", payload = '{ cart: .input.cart, basis: "card" }', undo = "void", undo-payload = '{ cart: .input.cart, basis: .result.id }' },
  { name = "ship", effect = "ship", after = ["charge"], payload = '{ cart: .input.cart, basis: .steps.charge.id }', pivot = true },
]
[effect-defaults]
verbatim = true
key-ttl = "24h"
concurrency = 4
[effect]
charge = { url = "URL/charge", success-words = ["booked_ok"] }
void.url = "URL/void"
ship.url = "URL/ship"
`

// Under checkoutLimit the runs in doubt hold every place. The other runs queue behind them with the bad definition, and so do
// the customers' second tries with the good one.
const checkoutLimit = `
workflow.checkout.max-runs = 6
workflow.checkout.max-runs-by = '.input.cart % 11'
`

const newEffect = `sms.url = "URL/sms"`

// badCheckout has every parcel and every void rejected, and some charges too. Others get a response that it does not understand.
var badCheckout = strings.NewReplacer(
	".steps.charge.id", ".steps.charge.typo?",
	".result.id", ".result.typo?",
	`basis: "card"`, `basis: (if .input.cart % 7 == 0 then null else "card" end)`,
	`, success-words = ["booked_ok"]`, "",
).Replace(goodCheckout) + newEffect

func customerRetries(cart int) bool { return cart%10 == 1 }
func customerCancels(cart int) bool { return cart%10 == 2 }
func isDeclined(cart int) bool      { return cart%10 == 3 && cart%7 != 0 } // the bank has got a valid charge

// Each cart is paid and shipped once after a bad deploy, unless its customer has cancelled it or was told that the card was declined.
func TestRecoveryFromABadDeploy(t *testing.T) {
	testrun.Long(t, "500 runs through four deploys")
	for name, limit := range map[string]string{"": "", " with max-runs": checkoutLimit} {
		t.Run("SQLite"+name, func(t *testing.T) {
			recoverFromBadDeploy(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)), limit)
		})
		t.Run("PostgreSQL"+name, func(t *testing.T) {
			pgtest.Long(t)
			recoverFromBadDeploy(t, shoptest.OnURL(t, e2etest.BuiltProgram(t), pgtest.URL(t)), limit)
		})
	}
}

func recoverFromBadDeploy(t *testing.T, p *prove.Proof, limit string) {
	books := &cartBooks{responses: map[string]string{}, standing: map[string]int{}, shipped: map[int]int{}, declined: map[int]bool{}}
	remote := httptest.NewServer(books)
	defer remote.Close()
	var server *harness.Child
	deploy := func(settings string) {
		if server != nil {
			if err := p.EndAll(t.Context(), server); err != nil {
				t.Fatal(err)
			}
		}
		file := e2etest.FileWith(t, limit+strings.ReplaceAll(settings, "URL", remote.URL))
		server = must(p.Serve("", "--config", file, "--shop", "none"))(t)
	}
	add := func(effectType, key string, cart int, payload string) {
		body := fmt.Sprintf(`{"effect_type":%q,"aggregate_id":"cart-%d","idempotency_key":"%s-%[2]d","payload":%[4]s}`, effectType, cart, key, payload)
		if err := p.Client.Call(t.Context(), http.MethodPost, server.URL+"/api/tickets", body, nil); err != nil {
			t.Fatal(err)
		}
	}
	awaitRest := func() {
		e2etest.Await(t, p.File, `SELECT (SELECT count(*) FROM outbox WHERE status IN ('pending', 'processing')) +
			(SELECT count(*) FROM runs WHERE due = 1)`, "0")
	}

	deploy(goodCheckout)
	deploy(badCheckout)
	for cart := range incidentCarts {
		add("checkout", "first", cart, fmt.Sprintf(`{"cart":%d}`, cart))
	}
	awaitRest()
	e2etest.Await(t, p.File, `SELECT DISTINCT state, waits_for FROM runs_v WHERE queued = 0 ORDER BY 1`,
		"rolled_back | \nrolling_back | refused\nrunning | in_doubt")
	if limit != "" {
		e2etest.Await(t, p.File, `SELECT max(queued) FROM runs_v`, "1")
	}

	deploy(goodCheckout)
	for cart := range incidentCarts {
		switch {
		case customerCancels(cart):
			add("comanda.cancel", "cancel", cart, fmt.Sprintf(`{"run":"first-%d"}`, cart))
		case customerRetries(cart):
			add("checkout", "second", cart, fmt.Sprintf(`{"cart":%d}`, cart))
		}
	}
	awaitRest()

	deploy(goodCheckout + newEffect)
	manual := e2etest.ReadText(t, "../../handlers/manual/change.md")
	commands := []string{refreshCommand, retryCommand, rerunCommand}
	leftOut := map[string]bool{}
	for _, command := range commands {
		if !strings.Contains(manual, "`comanda "+command+"`") {
			t.Errorf("the manual does not give %q", command)
		}
		for _, id := range previewAndConfirm(t, p, command) {
			leftOut[id] = true
		}
		awaitRest()
	}
	if len(leftOut) == 0 {
		t.Fatal("no run was left out")
	}
	// A queued run that was left out has had its turn since, and the bad definition may have rolled it back.
	const sqlRunning = `SELECT id FROM runs_v WHERE state = 'running' AND id IN (%s)`
	running := must(prove.AskOnce(p.File, fmt.Sprintf(sqlRunning, strings.Join(slices.Collect(maps.Keys(leftOut)), ", "))))(t)
	operate(t, p, append([]string{"runs", "cancel", "--yes"}, strings.Fields(running)...))
	awaitRest()
	for _, command := range commands {
		previewAndConfirm(t, p, command)
		awaitRest()
	}
	e2etest.Await(t, p.File, `SELECT count(*) FROM runs_v WHERE ended_at IS NULL OR waits_for <> ''`, "0")
	books.judge(t)
}

var (
	previewToken = regexp.MustCompile(`--previewed ([\w.]+)`)
	leftOutRuns  = regexp.MustCompile(`include the others with --ignore-later-runs: ([\d ]+)`)
)

// previewAndConfirm confirms whatever the preview offers, and returns the numbers of the runs that the act has left out.
func previewAndConfirm(t *testing.T, p *prove.Proof, command string) (leftOut []string) {
	t.Helper()
	args := strings.Fields(command)
	stdout, stderr, code := e2etest.Run(t, []string{"COMANDA_DB=" + p.File}, e2etest.BuiltProgram(t), args...)
	token := previewToken.FindStringSubmatch(stderr)
	switch {
	case token != nil:
		stdout = operate(t, p, append(args, "--previewed", token[1]))
	case code != 0:
		t.Fatalf("%q exits with %d:\n%s%s", args, code, stdout, stderr)
	}
	listed := leftOutRuns.FindStringSubmatch(stdout)
	if listed == nil {
		return nil
	}
	return strings.Fields(listed[1])
}

// operate runs a command that must succeed.
func operate(t *testing.T, p *prove.Proof, args []string) string {
	t.Helper()
	stdout, stderr, code := e2etest.Run(t, []string{"COMANDA_DB=" + p.File}, e2etest.BuiltProgram(t), args...)
	if code != 0 {
		t.Fatalf("%q exits with %d:\n%s%s", args, code, stdout, stderr)
	}
	return stdout
}

// cartBooks are the bank and the carrier. They replay their successes.
type cartBooks struct {
	mu        sync.Mutex
	responses map[string]string // by key
	standing  map[string]int    // the carts of the charges that are not voided, by id
	shipped   map[int]int       // by cart
	declined  map[int]bool      // by cart; such a card would work at its next charge
}

func (b *cartBooks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var sent struct {
		Cart  int
		Basis string
	}
	err := json.NewDecoder(r.Body).Decode(&sent)
	b.mu.Lock()
	defer b.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	key := r.Header.Get("Idempotency-Key")
	if b.responses[key] != "" {
		fmt.Fprint(w, b.responses[key])
		return
	}
	id := fmt.Sprint("id-", len(b.responses))
	status := "succeeded"
	_, isCharged := b.standing[sent.Basis]
	isValidCharge := err == nil && r.URL.Path == "/charge" && sent.Basis == "card"
	switch {
	case isValidCharge && isDeclined(sent.Cart) && !b.declined[sent.Cart]:
		b.declined[sent.Cart] = true
		w.WriteHeader(http.StatusPaymentRequired)
		fmt.Fprint(w, `{"error":"card declined"}`)
		return
	case isValidCharge:
		b.standing[id] = sent.Cart
		if sent.Cart%3 == 0 {
			status = "booked_ok"
		}
	case isCharged && r.URL.Path == "/void":
		delete(b.standing, sent.Basis)
	case isCharged && r.URL.Path == "/ship":
		b.shipped[sent.Cart]++
	default:
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid basis"}`)
		return
	}
	b.responses[key] = fmt.Sprintf(`{"id":%q,"status":%q}`, id, status)
	fmt.Fprint(w, b.responses[key])
}

func (b *cartBooks) judge(t *testing.T) {
	b.mu.Lock()
	defer b.mu.Unlock()
	paid := map[int]int{}
	for _, cart := range b.standing {
		paid[cart]++
	}
	for cart := range incidentCarts {
		want := 1
		if customerCancels(cart) || isDeclined(cart) {
			want = 0
		}
		if paid[cart] != want || b.shipped[cart] != want {
			t.Errorf("cart %d is paid %d times and shipped %d times, want %d", cart, paid[cart], b.shipped[cart], want)
		}
	}
}
