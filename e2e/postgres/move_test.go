//go:build integration

package postgres

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/e2e/sample"
	"comanda/store/lab/pgtest"
)

// thereAndBack lists the two targets of a shop's moves.
func thereAndBack(t *testing.T) []string {
	pgtest.Long(t)
	return []string{pgtest.URL(t), filepath.Join(t.TempDir(), "back.db")}
}

// A shop has the same receipts, reports and search after each move, knows its old events, and takes new orders.
func TestMoveSampleWeek(t *testing.T) {
	t.Parallel()
	targets := thereAndBack(t)
	p := shoptest.Patient{Proof: shoptest.OnFile(t, e2etest.BuiltProgram(t)), T: t}
	p.OK(sample.SampleWeek(t.Context(), p.File))
	today := time.Now().Format(time.DateOnly)
	seen := func(s *harness.Child) []string {
		all := p.Printed("report month --csv "+today, "report week --csv "+today, "credit history "+sample.Account,
			"receipt ORD-3000", "receipt ORD-3034", "receipt ORD-3035", "receipt ORD-3037", "receipt ORD-new0")
		for _, words := range []string{"pena", "CF-DEC-250", "720.00", "ORD-new"} {
			found := regexp.MustCompile(`/orders/ORD-\w+`).FindAllString(p.BodyOf(http.Get(s.URL+"/orders?q="+words)), -1)
			all = append(all, fmt.Sprint(found))
			if len(found) == 0 {
				t.Errorf("%q finds no order", words)
			}
		}
		return all
	}
	sell := func(s *harness.Child, n int, want string) {
		must(p.Post(t.Context(), s, e2etest.ReleasedOrder(fmt.Sprint("ORD-new", n), "CUS-8"), want))(t)
		e2etest.Await(t, p.File, prove.SQLWaiting, "0")
	}
	s := must(p.Serve(""))(t)
	sell(s, 0, "accepted")
	sell(s, 1, "accepted")
	for i, target := range targets {
		before := seen(s)
		p.MoveTo(target, "stop every server")
		p.Down(s)
		p.MoveTo(target, "tables are equal")
		s = must(p.Serve(""))(t)
		if diff := cmp.Diff(before, seen(s)); diff != "" {
			t.Error(diff)
		}
		sell(s, i+1, "duplicate")
		sell(s, i+2, "accepted")
	}
	e2etest.Await(t, p.File, `SELECT count(*), max(rowid), (SELECT count(*) FROM epochs) FROM orders`, "44 | 44 | 0")
	p.Down(s)
	p.Printed("doctor")
}

// The file of the released program moves with its refunds in doubt. One that the gateway has made is sent again from the
// other database under the same key, and so happens once.
func TestMoveReleasedFile(t *testing.T) {
	t.Parallel()
	targets := thereAndBack(t)
	p := shoptest.Patient{Proof: shoptest.OnFile(t, e2etest.BuiltProgram(t)), T: t}
	e2etest.Unpack(t, p.File)
	p.MoveTo(targets[0], "comanda upgrade")
	p.Printed("upgrade")
	p.MoveTo(targets[0], "in processing")
	w := must(p.World("24h"))(t)
	flags := p.ToWorld(w, []string{"--refund-key-ttl", "0"})
	drain := func() {
		s := must(p.Serve("", flags...))(t)
		e2etest.Await(t, p.File, prove.SQLWaiting, "0")
		p.Down(s)
	}
	p.Printed("credit set CUS-7 0 MXN")
	drain()
	for i, target := range targets {
		order := fmt.Sprint("ORD-doubt", i)
		s := must(p.Serve("effect.after_send", flags...))(t)
		_, _ = p.Client.Order(t.Context(), s.URL, e2etest.ReleasedOrder(order, "CUS-7"))
		p.OK(s.WaitKilled(t.Context()))
		drain()
		receipts := []string{"receipt ORD-dead", "receipt ORD-refund", "receipt ORD-stock", "receipt ORD-unknown", "receipt " + order}
		before := p.Printed(receipts...)
		p.MoveTo(target, "2 tickets with a send of unknown outcome")
		if diff := cmp.Diff(before, p.Printed(receipts...)); diff != "" {
			t.Error(diff)
		}
		ticket := must(p.Query(t.Context(), `SELECT max(id) FROM outbox`))(t)
		if _, errs, code := e2etest.Run(t, []string{"COMANDA_DB=" + p.File}, p.Exe, "tickets", "retry", ticket, "--reason", "test", "--confirm", "send again"); code != 0 {
			t.Fatal(errs)
		}
		drain()
		e2etest.Await(t, p.File, `SELECT status FROM outbox WHERE id = `+ticket, "done")
		if n := must(p.WorldCount(t.Context(), w, "refund:"+order))(t); n != "1" {
			t.Errorf("%s was refunded %s times", order, n)
		}
	}
	p.Printed("doctor")
}
