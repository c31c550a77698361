//go:build integration

package released

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/handlers/manual"
	"comanda/store/lab/testrun"
	"comanda/store/platform"
)

// checklistFile has three unfinished runs of dbf2de4e. -released records it.
const checklistFile = "testdata/dbf2de4e/checkouts.db.gz"

// checklistWorkflow reads a coupon that no input has, which dbf2de4e took as null.
const checklistWorkflow = `
[workflow.checkout]
step = [
  { name = 'approval', signal = 'approval' },
  { name = 'reserve', after = ['approval'], effect = 'reserve', undo = 'free' },
  { name = 'charge', after = ['reserve'], effect = 'charge', payload = '{ amount: .input.total, coupon: .input.coupon }' },
  { name = 'label', after = ['charge'], effect = 'label' },
  { name = 'ship', after = ['label'], effect = 'ship', pivot = true },
]
`

// checklistLines are what the checklist adds to the effects of checkoutServices, which had only a url.
var checklistLines = map[string]string{
	"reserve": `success-words = ["active"]`,
	"charge":  `key-ttl = "24h"`,
	"label":   `on-202 = "done"`,
}

// A user whose services relied on the defaults of dbf2de4e follows reference-upgrades.md, and no run needs an operator.
func TestChecklistFinishesReleasedRuns(t *testing.T) {
	testrun.Slow(t, "starts the program")
	if *released != "" {
		recordCheckouts(t)
	}
	t.Parallel()
	page, _ := manual.Find("reference-upgrades", "en")
	for _, line := range checklistLines {
		if !strings.Contains(page.Text, "`"+line+"`") {
			t.Errorf("the checklist lacks %s", line)
		}
	}

	c := upgradeCheckouts(t, checklistLines)
	e2etest.Await(t, c.File, `SELECT aggregate_id, state FROM runs_v ORDER BY id`,
		"reserved | completed\ndeclined | rolled_back\nunapproved | completed")
	want := []string{
		"declined free",
		"reserved charge", "reserved label", "reserved ship",
		"unapproved charge", "unapproved label", "unapproved reserve", "unapproved ship",
	}
	if diff := cmp.Diff(want, c.services.actions()); diff != "" {
		t.Errorf("what the services did (-want +got):\n%s", diff)
	}
	c.run("doctor")
}

// Each of those lines is needed: without it, its step goes to review.
func TestChecklistHasNoNeedlessLine(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	for effect := range checklistLines {
		t.Run(effect, func(t *testing.T) {
			t.Parallel()
			others := maps.Clone(checklistLines)
			delete(others, effect)
			c := upgradeCheckouts(t, others)
			e2etest.Await(t, c.File, `SELECT DISTINCT effect_type FROM outbox WHERE status = 'review'`, effect)
		})
	}
}

// The checklist has a user make tokens while the old server runs, and the new program is at hand.
func TestCommandUpgradesNoFileUnderARunningServer(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	c := newCheckouts(t, e2etest.BuiltProgram(t), nil)
	e2etest.UnpackInPlace(t, checklistFile, c.File)
	oldServer := platform.NewLock(c.File+".relay-0123456789abcdef.lock", os.O_RDONLY|os.O_CREATE)
	if !must(oldServer.TryLock())(t) {
		t.Fatal("the lock of the old server is taken")
	}

	_, errs, code := e2etest.Run(t, nil, c.Exe, "token", "add", "shop", "--role", "view", "--db", c.File)
	if code == 0 || !strings.Contains(errs, "an older comanda runs") {
		t.Errorf("the command exits with %d: %s", code, errs)
	}
	e2etest.Await(t, c.File, `SELECT max(version) FROM schema_steps`, "104")

	must(0, oldServer.Unlock())(t)
	c.run("token", "add", "shop", "--role", "view")
}

// checkouts is a comanda beside the services of its workflow.
type checkouts struct {
	*prove.Proof
	t        *testing.T
	services *checkoutServices
}

func newCheckouts(t *testing.T, exe string, lines map[string]string) *checkouts {
	t.Helper()
	c := &checkouts{Proof: shoptest.OnFile(t, exe), t: t, services: &checkoutServices{done: map[string]string{}}}
	c.DefaultLogin = true
	server := httptest.NewServer(c.services)
	t.Cleanup(server.Close)
	var settings strings.Builder
	for _, effect := range []string{"reserve", "free", "charge", "label", "ship"} {
		fmt.Fprintf(&settings, "[effect.%[1]s]\nurl = '%s/%[1]s'\n%[3]s\n", effect, server.URL, lines[effect])
	}
	e2etest.WriteText(t, c.Beside(".toml"), settings.String()+checklistWorkflow)
	return c
}

// upgradeCheckouts follows the checklist with these lines, and lets the runs go on.
func upgradeCheckouts(t *testing.T, lines map[string]string) *checkouts {
	t.Helper()
	c := newCheckouts(t, e2etest.BuiltProgram(t), lines)
	e2etest.UnpackInPlace(t, checklistFile, c.File)
	if said := c.run("upgrade", "--check"); !strings.Contains(said, "from schema 104") {
		t.Errorf("the check does not name the schema:\n%s", said)
	}
	c.run("config", "check")
	token := regexp.MustCompile(`comanda_\S{20,}`).FindString(c.run("token", "add", "shop", "--signals", "approval"))
	server := c.serve()

	c.run("targets", "resume", "charge")
	if status := c.approve(server, "unapproved", ""); status != http.StatusUnauthorized {
		t.Errorf("a request without a token got %d", status)
	}
	if status := c.approve(server, "unapproved", token); status/100 != 2 {
		t.Fatalf("a request with the token got %d", status)
	}
	return c
}

// recordCheckouts leaves two runs before a paused charge, and one before its approval. The file has a token.
func recordCheckouts(t *testing.T) {
	t.Helper()
	c := newCheckouts(t, *released, nil)
	server := c.serve()
	c.run("token", "add", "prometheus", "--role", "metrics")
	c.run("targets", "pause", "charge")
	for _, cart := range []string{"reserved", "declined", "unapproved"} {
		c.run("runs", "start", "checkout", "--key", cart, "--aggregate", cart, "--input", `{"total":80}`)
	}
	c.approve(server, "reserved", "")
	c.approve(server, "declined", "")
	e2etest.Await(t, c.File, `SELECT count(*) FROM outbox WHERE effect_type = 'charge'`, "2")
	e2etest.Await(t, c.File, `SELECT count(*) FROM runs_v`, "3")
	must(0, c.EndAll(t.Context(), server))(t)
	pack(t, must(os.ReadFile(c.File))(t), checklistFile)
}

func (c *checkouts) serve() *harness.Child {
	c.t.Helper()
	return must(c.Serve("", "--machine", oldMachine))(c.t)
}

// run runs a command that has to succeed, and returns what it prints.
func (c *checkouts) run(words ...string) string {
	c.t.Helper()
	out, errs, code := e2etest.Run(c.t, []string{"COMANDA_DB=" + c.File, "COMANDA_MACHINE=" + oldMachine}, c.Exe, words...)
	if code != 0 {
		c.t.Fatalf("comanda %q exits with %d: %s%s", words, code, errs, out)
	}
	return out
}

// approve sends a cart's signal, with a token unless that is empty, and returns the response's status.
func (c *checkouts) approve(server *harness.Child, cart, token string) int {
	c.t.Helper()
	const ticket = `{"effect_type":"comanda.signal","idempotency_key":"approval:%s","aggregate_id":%[1]q,"payload":{"run":%[1]q,"signal":"approval"}}`
	headers := []string{"Content-Type", "application/json"}
	if token != "" {
		headers = append(headers, "Authorization", "Bearer "+token)
	}
	res, _ := e2etest.Ask(c.t, http.MethodPost, server.URL+"/api/tickets", fmt.Sprintf(ticket, cart), headers...)
	return res.StatusCode
}

// checkoutServices honour idempotency keys. Each gives a response that dbf2de4e needed no setting for.
type checkoutServices struct {
	mu   sync.Mutex
	done map[string]string // "CART ACTION" by idempotency key
}

var cartOfKey = regexp.MustCompile(`reserved|declined|unapproved`)

func (s *checkoutServices) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key, action := r.Header.Get("Idempotency-Key"), path.Base(r.URL.Path)
	cart := cartOfKey.FindString(key)
	w.Header().Set("Content-Type", "application/json")
	if action == "charge" && cart == "declined" {
		http.Error(w, `{"error":"declined"}`, http.StatusPaymentRequired)
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	_, isRepeat := s.done[key]
	s.done[key] = cart + " " + action
	status, body := http.StatusOK, `{"id":"1"}`
	switch {
	case action == "reserve":
		status, body = http.StatusCreated, `{"id":"1","status":"active"}`
	case action == "charge" && !isRepeat:
		status = http.StatusGatewayTimeout
	case action == "label":
		status = http.StatusAccepted
	}
	w.WriteHeader(status)
	fmt.Fprint(w, body)
}

// actions lists what has happened, sorted. An action that came under two keys is there twice.
func (s *checkoutServices) actions() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Values(s.done))
}
