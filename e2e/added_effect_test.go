package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

const effectsPagePath = "../effects/README.md"

// effectsPage returns the code of effects/README.md: the file and the line of each example, and the INSERT.
func effectsPage(t *testing.T) (code []string, insert string) {
	t.Helper()
	text := string(must(os.ReadFile(effectsPagePath))(t))
	for _, block := range e2etest.GoBlocks.FindAllStringSubmatch(text, -1) {
		code = append(code, block[1])
	}
	_, insert, _ = strings.Cut(text, "```sql\n")
	insert, _, _ = strings.Cut(insert, "\n```")
	if len(code) != 4 || insert == "" {
		t.Fatalf("%d blocks of Go and the INSERT %q, want 4 and one", len(code), insert)
	}
	return code, insert
}

// settleAdded serves with flags until the inserted ticket is done and the ledger says how.
func settleAdded(t *testing.T, exe, insert, how string, flags ...string) {
	t.Helper()
	p := shoptest.OnFile(t, exe)
	server := must(p.Serve("", flags...))(t)
	if err := p.ExecOutside(t.Context(), insert, 1); err != nil {
		t.Fatal(err)
	}
	e2etest.Await(t, p.File, `SELECT o.status, l.how FROM outbox o LEFT JOIN ledger l ON l.effect_key = o.idempotency_key`, "done | "+how)
	if err := p.EndAll(t.Context(), server); err != nil {
		t.Error(err)
	}
}

// The page has a command that runs the tests of both its examples, and skips neither.
func TestEffectsPageRunsItsTests(t *testing.T) {
	declared := declaredTests(t, "../e2e/added_effect_test.go")
	var run []string
	for _, command := range testCommands(e2etest.ReadText(t, effectsPagePath)) {
		for _, test := range command.selects(declared) {
			if !command.skips(test) {
				run = append(run, test.name)
			}
		}
	}
	for _, want := range []string{"TestAddedEffectIsSent", "TestAddedEffectWorksInCode"} {
		if !slices.Contains(run, want) {
			t.Errorf("no command of the page runs %s; they run %q", want, run)
		}
	}
}

// An added effect with Check gets the flags of a target, and its request arrives there once.
func TestAddedEffectIsSent(t *testing.T) {
	testrun.Long(t, "a build of its own")
	t.Parallel()
	code, insert := effectsPage(t)
	requests := make(chan string, 16)
	mail := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- r.Header.Get("Idempotency-Key") + " " + string(body)
		_, _ = io.WriteString(w, `{"id":"mail-1"}`)
	}))
	defer mail.Close()
	settleAdded(t, e2etest.WithEffect(t, code[0], code[1]), insert, "remote", "--receipt-url", mail.URL, "--shop", "centro")
	if len(requests) != 1 {
		t.Fatalf("%d requests, want 1", len(requests))
	}
	const want = `centro_receipt_ORD-1 {"order_id":"ORD-1","effect_type":"receipt","effect_key":"receipt:ORD-1","email":"ana@example.com"}`
	if got := <-requests; got != want {
		t.Errorf("the request is %s, want %s", got, want)
	}
}

// An added effect with Carry does its work.
func TestAddedEffectWorksInCode(t *testing.T) {
	testrun.Long(t, "a build of its own")
	t.Parallel()
	code, insert := effectsPage(t)
	dir := t.TempDir()
	exe := e2etest.WithEffect(t, code[2], strings.Replace(code[3], `"slips"`, strconv.Quote(dir), 1))
	settleAdded(t, exe, strings.NewReplacer("send_receipt", "write_slip", "receipt:", "slip:").Replace(insert), "local")
	if slip, err := os.ReadFile(filepath.Join(dir, "slip%3AORD-1.json")); string(slip) != `{"email":"ana@example.com"}` {
		t.Errorf("the slip is %q (%v), want the payload", slip, err)
	}
}
