package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
)

// student is a session that runs the blocks of LESSON-SQL.md.
type student struct {
	*harness.Outside
	t      *testing.T
	url    string
	blocks map[string]string // by the name in the comment above each
	ran    map[string]bool
}

func (s student) newSession() student {
	s.Outside = must(harness.OpenOutside(s.url))(s.t)
	s.t.Cleanup(func() { _ = s.Close() })
	return s
}

// sql fills a block in from a picked row, as n8n does.
func (s student) sql(block string, ticket ...any) string {
	s.ran[block] = true
	if ticket == nil {
		return s.blocks[block]
	}
	return strings.NewReplacer("{{ $json.id }}", fmt.Sprint(ticket[0]), "{{ $json.order_id }}", fmt.Sprintf("'%s'", ticket[1]),
		"{{ $json.effect_key }}", fmt.Sprintf("'%s'", ticket[4])).Replace(s.blocks[block])
}

func (s student) do(text string) { s.t.Helper(); must(s.Exec(s.t.Context(), text))(s.t) }
func (s student) pick() [][]any {
	s.t.Helper()
	return must(s.Query(s.t.Context(), s.sql("pick")))(s.t)
}

func (s student) run(ticket []any, blocks ...string) {
	s.t.Helper()
	for _, block := range blocks {
		s.do(s.sql(block, ticket...))
	}
}

func (s student) says(query, want string) {
	s.t.Helper()
	if got := must(s.Answer(s.t.Context(), query))(s.t); got != want {
		s.t.Errorf("%s\nanswers %q, want %q", query, got, want)
	}
}

func (s student) refused(ticket []any, block, why string) {
	s.t.Helper()
	if _, err := s.Exec(s.t.Context(), s.sql(block, ticket...)); err == nil || !strings.Contains(err.Error(), why) {
		s.t.Errorf("%q ends with %v, want %q", block, err, why)
	}
}

// measure compares each query of a block with the comment after it.
func (s student) measure(block string) {
	s.t.Helper()
	queries := regexp.MustCompile(`(SELECT[^;]+;)\s*-- (?:Expected: )?(\w+)`).FindAllStringSubmatch(s.sql(block), -1)
	if len(queries) != max(1, strings.Count(s.sql(block), ";")) {
		s.t.Errorf("%q has %d queries with an answer", block, len(queries))
	}
	for _, m := range queries {
		s.says(m[1], m[2])
	}
}

func TestLessonSQL(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	blocks, ran := map[string]string{}, map[string]bool{}
	page := e2etest.ReadText(t, "LESSON-SQL.md")
	for _, m := range regexp.MustCompile("<!-- (.+) -->\n```sql\n([^`]+)```").FindAllStringSubmatch(page, -1) {
		blocks[m[1]] = m[2]
	}
	for _, lesson := range []func(student, *store.DB){lessonCrash, lessonTwoRelays, lessonFanOut, lessonGuards} {
		url := pgtest.URL(t)
		db := must(store.Open(t.Context(), url, db.Options{}))(t)
		defer db.Close()
		lesson(student{t: t, url: url, blocks: blocks, ran: ran}.newSession(), db)
	}
	if n := strings.Count(page, "```sql"); len(ran) != n {
		t.Errorf("of %d blocks these were run: %v", n, ran)
	}
}

const sqlThreeMinutesLater = `UPDATE outbox SET created_at = created_at - 180000`

// Tests A to C: the relay dies after its effect, and picks the stuck ticket up again.
func lessonCrash(s student, _ *store.DB) {
	s.run(nil, "refund ticket", "refund ticket")
	ticket := s.pick()[0]
	s.run(ticket, "processing", "atomic")
	s.refused(ticket, "done", "is of type bigint")
	plain := s.newSession()
	s.run(nil, "session")
	for stuck := range 2 {
		if len(s.pick()) != stuck || len(plain.pick()) != stuck {
			s.t.Errorf("picked %v and %v, want %d each", s.pick(), plain.pick(), stuck)
		}
		s.do(sqlThreeMinutesLater)
	}
	s.run(ticket, "processing", "atomic", "done")
	s.measure("A and B")
	s.measure("C")
	s.says(`SELECT attempts, processed_at BETWEEN claimed_at AND now_ms() FROM outbox`, "2 | 1")
	s.refused(ticket, "processing", "violates check constraint")
	for _, query := range doctor.Invariants() {
		s.says(query, harness.NoRow)
	}
}

// SKIP LOCKED parts two relays inside a transaction only.
func lessonTwoRelays(s student, _ *store.DB) {
	other := s.newSession()
	s.run(nil, "refund ticket")
	s.do(prove.SQLBurst(1, 14))
	s.do(`BEGIN`)
	if first, second := s.pick(), other.pick(); len(first) != 10 || len(second) != 5 {
		s.t.Errorf("of 15 tickets the relays pick %d and %d", len(first), len(second))
	}
	s.do(`COMMIT`)
	mine, theirs := s.pick()[0], other.pick()[0]
	s.says(s.sql("known", mine...), harness.NoRow)
	s.run(mine, "processing", "act")
	s.measure("C broken")
	other.says(s.sql("known", theirs...), harness.NoRow)
	other.run(theirs, "processing", "act", "ledger")
	s.run(mine, "ledger")
	s.says(s.sql("doubled"), "refund:ORD-2041 | 2")
}

// Test D: the lesson's relay carries two lines out, and comanda's the third.
func lessonFanOut(s student, _ *store.DB) {
	s.run(nil, "session")
	for _, sku := range []string{"CF-ARA-500", "TE-CHM-100", "CF-DEC-250"} {
		s.do(strings.ReplaceAll(s.sql("line ticket"), "CF-ARA-500", sku))
	}
	for _, ticket := range s.pick()[:2] {
		s.run(ticket, "processing")
		s.do(strings.ReplaceAll(s.sql("atomic", ticket...), "'refund'", "'inventory'"))
		s.run(ticket, "done")
	}
	s.measure("D broken")
	if got := must(s.Answer(s.t.Context(), s.sql("D tickets")))(s.t); strings.Count(got, "done") != 2 || strings.Count(got, "pending") != 1 {
		s.t.Errorf("the tickets are\n%s", got)
	}
	p := shoptest.OnURL(s.t, e2etest.BuiltProgram(s.t), s.url)
	must(must(p.Relay("relay", ""))(s.t), p.UntilDrained(s.t.Context()))(s.t)
	s.measure("D")
	s.measure("drained")
	s.says(s.sql("doubled"), harness.NoRow)
}

// The lesson's UPDATEs get round no guard, and comanda respects their lease.
func lessonGuards(s student, db *store.DB) {
	const constraint = "outbox_processing_"
	s.run(nil, "session", "refund ticket")
	ticket := s.pick()[0]
	s.run(ticket, "processing")
	if void := must(db.NewWatch("comanda").Void(s.t.Context()))(s.t); len(void) > 0 {
		s.t.Errorf("a claim by hand is void at once: %+v", void)
	}
	s.refused(ticket, "done", "not in the ledger")
	s.run(ticket, "atomic")
	for _, cause := range []string{`INSERT INTO rules VALUES ('refund done', 'notify')`,
		`INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, compensating)
		VALUES ('ORD-2041', 'E', 'C', '1', 'MXN', '', '', 1, 'inventory', 0, 1)`} {
		s.do(`BEGIN; ` + cause)
		s.refused(ticket, "done", "may follow")
		s.do(`ROLLBACK`)
	}
	s.do(`UPDATE outbox SET lease_holder = 'comanda'`)
	s.refused(ticket, "done", constraint)
	for _, state := range []string{`status = 'review'`, `status = 'pending', wire_key = 'sent'`} {
		s.do(`UPDATE outbox SET claim_token = NULL, lease_holder = NULL, lease_ms = NULL, processed_at = NULL, ` + state)
		s.refused(ticket, "processing", constraint)
	}
}
