package e2e

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

func wipePage(page []byte)  { clear(page) }
func dropEntry(page []byte) { page[4]-- }

const (
	sqlAsIfKilled    = `INSERT INTO processes (holder, pid, started_at) VALUES ('gone', 1, 1)`
	sqlImpossibleRow = `PRAGMA ignore_check_constraints = ON; UPDATE outbox SET processed_at = NULL WHERE id = 1`
)

// After a kill, broken pages and missing rows refuse the very first order. A wrong index and an impossible row refuse none.
func TestDamageIsToldFromLesserFaults(t *testing.T) {
	testrun.Long(t, "servers on many files")
	t.Parallel()
	for name, c := range map[string]struct {
		harm func(shoptest.Patient)
		want string
	}{
		"a broken page":       {func(p shoptest.Patient) { p.Spoil("ledger", wipePage) }, "is damaged"},
		"a page lost a row":   {func(p shoptest.Patient) { p.Spoil("ledger", dropEntry) }, "is damaged"},
		"a ticket is missing": {func(p shoptest.Patient) { p.ByHand(`DELETE FROM outbox WHERE id = 2`) }, "is damaged"},
		"a wrong index":       {func(p shoptest.Patient) { p.Spoil("outbox_order_id", dropEntry) }, `"decision"`},
		"an impossible row":   {func(p shoptest.Patient) { p.ByHand(sqlImpossibleRow) }, `"decision"`},
	} {
		t.Run(name, func(t *testing.T) {
			p := shoptest.NewPatient(t)
			p.ByHand(sqlAsIfKilled)
			c.harm(p)
			s := p.Up()
			p.Answers(s, 4, c.want)
			p.Answers(s, 1, c.want)
		})
	}
}

// Damage that a read or the doctor meets stops the orders of every process, until the file is whole again.
func TestDamageMetWhileServing(t *testing.T) {
	testrun.Long(t, "servers on many files")
	t.Parallel()
	for name, meet := range map[string]func(shoptest.Patient, *harness.Child){
		"by a read":     func(p shoptest.Patient, s *harness.Child) { p.BodyOf(http.Get(s.URL + "/api/orders/ORD-1")) },
		"by the doctor": func(p shoptest.Patient, _ *harness.Child) { _ = p.Doctor() },
	} {
		t.Run(name, func(t *testing.T) {
			p := shoptest.NewPatient(t)
			whole := must(os.ReadFile(p.File))(t)
			p.Spoil("ledger", wipePage)
			first, second := p.Up(), p.Up()
			meet(p, first)
			for end := time.Now().Add(time.Minute); !strings.Contains(p.BodyOf(http.Get(second.URL+"/readyz")), "comanda repair") && time.Now().Before(end); {
				time.Sleep(10 * time.Millisecond)
			}
			p.Answers(second, 4, "is damaged")
			if p.Doctor("--accept-loss") == nil {
				t.Error("a broken page was accepted")
			}
			p.OK(first.EndGently(t.Context()))
			p.OK(second.EndGently(t.Context()))
			p.OK(os.WriteFile(p.File, whole, 0o600))
			p.Answers(p.Up(), 4, "accepted")
		})
	}
}

// An old copy that was moved under a server is whole in itself. It takes no order until the loss is accepted.
func TestOldCopyWaitsForTheOperator(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	p := shoptest.NewPatient(t)
	p.OK(os.WriteFile(p.File+".old", must(os.ReadFile(p.File))(t), 0o600))
	s := p.Up()
	p.Answers(s, 4, "accepted")
	p.OK(os.Rename(p.File+".old", p.File))
	_ = s.EndGently(t.Context()) // exit code 1
	p.OK(os.Remove(p.File + "-wal"))
	p.OK(p.Up().EndGently(t.Context())) // a restart forgets nothing
	s = p.Up()
	p.Answers(s, 4, "is damaged")
	p.OK(p.Doctor("--accept-loss"))
	p.Answers(s, 5, "accepted")
	p.OK(s.EndGently(t.Context()))
	p.ByHand(sqlAsIfKilled)
	p.Answers(p.Up(), 6, "accepted")
}

func TestDumpIsTakenBack(t *testing.T) {
	testrun.Long(t, "servers on many files")
	t.Parallel()
	const asIfDumped = `; PRAGMA application_id = 0; PRAGMA user_version = 0; PRAGMA journal_mode = DELETE; PRAGMA auto_vacuum = NONE; VACUUM`
	for name, c := range map[string]struct {
		save                   func(shoptest.Patient)
		sound, loss, isNewFile bool
	}{
		".dump":                    {save: func(p shoptest.Patient) { p.Rebuild(".dump") }, sound: true, isNewFile: true},
		".dump past a broken page": {save: func(p shoptest.Patient) { p.Spoil("ticket_counts", wipePage); p.Rebuild(".dump") }, sound: true, isNewFile: true},
		".recover":                 {save: func(p shoptest.Patient) { p.Spoil("ticket_counts", wipePage); p.Rebuild(".recover") }, sound: true, isNewFile: true},
		"an impossible row":        {save: func(p shoptest.Patient) { p.ByHand(sqlImpossibleRow); p.Rebuild(".dump") }, isNewFile: true},
		"parts are missing": {save: func(p shoptest.Patient) {
			p.ByHand(`DROP INDEX outbox_pending; DROP TRIGGER outbox_new; DELETE FROM sequence; DELETE FROM relay_state` + asIfDumped)
		}, sound: true},
		"a ticket is missing": {save: func(p shoptest.Patient) { p.ByHand(`DELETE FROM outbox WHERE id = 2; PRAGMA journal_mode = DELETE`) }, loss: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := shoptest.NewPatient(t)
			p.ByHand(`UPDATE shop SET name = 'centro'`)
			c.save(p)
			s := p.Up()
			if c.isNewFile { // it may be an older copy, so it sends nothing unasked
				if _, stderr, code := e2etest.Run(t, nil, p.Exe, "restore", "--moved", "--db", p.File); code != 0 {
					t.Fatal(stderr)
				}
				p.OK(s.EndGently(t.Context()))
				s = p.Up()
			}
			p.OK(p.Until(t.Context(), `SELECT name FROM shop`, "centro"))
			if c.loss {
				p.Answers(s, 4, "is damaged")
				p.OK(p.Doctor("--accept-loss"))
			}
			if err := p.Doctor(); c.sound {
				p.OK(err)
			}
			p.OK(p.Until(t.Context(), `SELECT name FROM shop`, "centro"))
			p.Answers(s, 1, "duplicate")
			p.Answers(s, 4, "accepted")
			p.OK(p.Until(t.Context(), `SELECT count(*) FROM external_effects_log`, "4"))
		})
	}
}
