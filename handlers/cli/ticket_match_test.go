package cli

import (
	"regexp"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

func TestTicketsThatMatch(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path := deadTickets(t, 3)
	run := commandsOn(t, path)
	run(2, "--all", "tickets", "retry")
	run(2, "not by both", "tickets", "retry", "1", "--status", "dead")
	run(2, "pending, review or dead", "tickets", "retry", "--status", "done")
	run(2, "--reason", "tickets", "discard", "--all")
	run(1, "add --previewed", "tickets", "retry", "--all", "--yes")

	b := newBench()
	b.run("tickets", "retry", "--status", "dead", "--db", path)
	advice := regexp.MustCompile(`add (--previewed \S+)`).FindStringSubmatch(b.err.String())
	if advice == nil {
		t.Fatal(b.err.String())
	}
	inserts(t, path, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at) VALUES ('ana', 'mail', '{}', 'k', 'dead', 1)`)
	run(0, "this sends 3 calls", strings.Fields("tickets retry --status dead "+advice[1])...)
	run(0, "dead", "tickets", "list", "--key", "k")
	run(0, "dead", "tickets", "list", "--aggregate", "ana")

	run(0, "as happened", "tickets", "settle", "4", "--reason", "by hand")
	run(1, "a second time", "tickets", "resend", "4")
	run(0, "sent again as ticket 5", "tickets", "resend", "4", "--confirm", "send again")
	run(0, "this sends nothing", "tickets", "resend", "4")
	run(0, "sent again as ticket 6", "tickets", "resend", "4", "--id", "2", "--confirm", "send again")
	inserts(t, path, `DELETE FROM outbox WHERE id = 4`)
	run(0, "was pruned", "tickets", "list", "--key", "k")
}

func TestKeyOfAPrunedDiscard(t *testing.T) {
	path := deadTickets(t, 1)
	inserts(t, path, `INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn) VALUES ('k', 900, 0)`)
	commandsOn(t, path)(0, "was discarded, and later it was pruned", "tickets", "list", "--key", "k")
}

func TestRefusalIsPrintedOnce(t *testing.T) {
	b := newBench()
	code := b.run("tickets", "resend", "1", "--db", deadTickets(t, 1))
	said := b.out.String() + b.err.String()
	if code != 1 || strings.Count(said, "no ticket of an effect of your own") != 1 {
		t.Errorf("exit code %d: %s", code, said)
	}
}

func TestTicketSaysThatItsTargetIsPaused(t *testing.T) {
	path := deadTickets(t, 0)
	run := commandsOn(t, path)
	inserts(t, path, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('ana', 'mail', '{}', 'k')`)
	inserts(t, path, `INSERT INTO targets (name, mode, busy, probe_at) VALUES ('mail', 'lab', 1, 4102444800000)`)
	run(0, "it is busy and has named no time; the next try is at 2100", "targets", "list")
	run(0, "paused", "targets", "pause", "mail")
	run(0, "mail is paused", "tickets", "show", "1")
	run(0, "mail is paused", "tickets", "show", "1", "--json")
}

func TestLongStoryPointsToTheList(t *testing.T) {
	path := deadTickets(t, 0)
	inserts(t, path, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 502) SELECT 'ana', 'mail', '{}', 'k' || i FROM n`)
	commandsOn(t, path)(0, "without 2 older tickets and 0 older ledger rows: `comanda tickets list --aggregate`", "order", "show", "ana")
}

func TestTicketInDoubtNamesAtLeastOnce(t *testing.T) {
	path := deadTickets(t, 0)
	inserts(t, path, `INSERT INTO targets (name, mode, url) VALUES ('mail', 'real', 'https://mail.example'), ('refund', 'real', 'https://pay.example')`)
	inserts(t, path, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, detail, cause)
		VALUES ('ana', 'mail', '{}', 'k', 'review', 'restored', 'perhaps_sent'), ('ana', 'issue_refund', '{}', 'refund:ana', 'review', 'restored', 'perhaps_sent')`)
	for id, want := range map[string]bool{"1": true, "2": false} {
		b := newBench()
		code := b.run("tickets", "show", id, "--db", path)
		if code != 0 || strings.Contains(b.out.String(), `delivery = "at-least-once"`) != want {
			t.Errorf("exit code %d: %s%s", code, &b.out, &b.err)
		}
	}
}
