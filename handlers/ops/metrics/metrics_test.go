package metrics

import (
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

func newMetrics(t *testing.T) (*Metrics, *store.DB) {
	t.Helper()
	m := New(Options{Targets: map[string]string{outbox.TicketIssueRefund: "refund"}, Names: []string{"refund"},
		Build: prometheus.Labels{"version": "test"}})
	db, err := store.Open(t.Context(), storetest.Path(t), db.Options{Committed: m.Commit})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	m.Watch(db)
	return m, db
}

func scrape(t *testing.T, m *Metrics) string {
	t.Helper()
	w := httptest.NewRecorder()
	m.Handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	if w.Code != 200 {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	return w.Body.String()
}

func put(t *testing.T, db *store.DB, effectType, key string) {
	t.Helper()
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: effectType, Payload: "{}", Key: key})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The names and units are as Prometheus wants them, and no series stands twice.
func TestLint(t *testing.T) {
	m, db := newMetrics(t)
	put(t, db, outbox.TicketIssueRefund, "k1")
	put(t, db, "somebody's own", "k2")
	put(t, db, "another's own", "k3")
	m.Request("/readyz", "GET", 200, "accepted", time.Millisecond)
	m.Settled("refund", "done", time.Millisecond)
	m.Sent("refund", "send", "done", time.Millisecond)
	problems, err := testutil.GatherAndLint(m.registry)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
	text := scrape(t, m)
	for _, want := range []string{
		`comanda_outbox_tickets{state="pending",target="refund"} 1`, `comanda_outbox_tickets{state="pending",target="other"} 2`,
		`comanda_outbox_tickets_created_total 3`, `comanda_file_readable 1`, `comanda_target_state{state="up",target="refund"} 1`,
		`comanda_commit_members_count 3`, `comanda_effect_attempts_total{outcome="done",target="refund"} 1`,
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	if strings.Contains(text, "somebody") {
		t.Error("an effect type that came by hand is a label")
	}
}

// A scrape that can't read the file answers all the same, and says so.
func TestUnreadable(t *testing.T) {
	m, db := newMetrics(t)
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	text := scrape(t, m)
	if !strings.Contains(text, "comanda_file_readable 0\n") || strings.Contains(text, "comanda_outbox_tickets{") {
		t.Error(text)
	}
}

// The manual's alert rules name only metrics that there are.
func TestAlertRulesNameRealMetrics(t *testing.T) {
	m, db := newMetrics(t)
	m.Request("/readyz", "GET", 200, "accepted", 0)
	m.Settled("refund", "done", 0)
	m.Sent("refund", "send", "done", 0)
	if err := db.Update(t.Context(), (*outbox.Tx).Touch); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../manual/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	section := string(page)
	named := map[string]bool{}
	for _, name := range regexp.MustCompile(`comanda_[a-z_]+`).FindAllString(section, -1) {
		named[name] = true
	}
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	for _, d := range metrics { // some are not of every database and machine
		there["comanda_"+d.name] = true
	}
	for _, f := range families {
		if strings.HasPrefix(f.GetName(), "comanda_") {
			there[f.GetName()] = true
		}
	}
	for name := range named {
		if !there[name] {
			t.Errorf("%s is in a rule and not in a scrape", name)
		}
	}
	if len(named) == 0 || strings.Count(section, "- alert:") != 11 {
		t.Errorf("%d metrics, %d rules", len(named), strings.Count(section, "- alert:"))
	}
}

func TestHoldHasItsEnd(t *testing.T) {
	m, db := newMetrics(t)
	if err := db.Update(t.Context(), func(tx *outbox.Tx) error { return tx.HoldTarget("refund", 9_900_000) }); err != nil {
		t.Fatal(err)
	}
	if text := scrape(t, m); !regexp.MustCompile(`comanda_target_hold_seconds{target="refund"} 9\d{3}\b`).MatchString(text) {
		t.Error(text)
	}
}

func TestOnlyAPauseByAnswerIsARefusal(t *testing.T) {
	m, db := newMetrics(t)
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		return outbox.MakeOneReal(tx, outbox.TargetAddress{Name: "refund", URL: "https://gateway.example"}, "test")
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		change func(*outbox.Tx) error
		want   string
	}{
		{func(tx *outbox.Tx) error { return outboxtest.Deny(tx, "refund", "401", "token") }, "1"},
		{func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "ana", "") }, "0"},
	} {
		if err := db.Update(t.Context(), step.change); err != nil {
			t.Fatal(err)
		}
		series := `comanda_target_refuses{target="refund"} ` + step.want + "\n"
		if !strings.Contains(scrape(t, m), series) {
			t.Errorf("no %s", series)
		}
	}
}
