package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/store/pgtest"
)

// thereAndBack lists the two targets of a shop's moves.
func thereAndBack(t *testing.T) []string {
	pgtest.Long(t)
	return []string{pgtest.URL(t), filepath.Join(t.TempDir(), "back.db")}
}

// moveTo runs `comanda move`, which must say the given words. If it succeeds, the patient goes on at the target.
func (p patient) moveTo(target, words string) {
	p.t.Helper()
	p.ok(p.closeFile())
	args, env := []string{"move", "--from", p.file, "--to", target}, []string(nil)
	for i, arg := range args {
		if u, err := url.Parse(arg); err == nil && u.User != nil {
			password, _ := u.User.Password()
			u.User = url.User(u.User.Username())
			args[i], env = u.String(), []string{"PGPASSWORD=" + password}
		}
	}
	out, errs, code := run(p.t, env, p.exe, args...)
	if !strings.Contains(out+errs, words) {
		p.t.Fatalf("move exits with %d, without %q: %s%s", code, words, out, errs)
	}
	if code != 0 {
		return
	}
	if _, err := p.serve(""); err == nil || !strings.Contains(err.Error(), "the shop has moved to") {
		p.t.Fatalf("a start on the source: %v", err)
	}
	if out, errs, _ := run(p.t, []string{"COMANDA_DB=" + p.file}, p.exe, "doctor"); out != "" || !strings.Contains(errs, "has moved to") {
		p.t.Errorf("the doctor must advise no restore of the source: %s%s", out, errs)
	}
	p.file = target
}

// printed returns the output of commands on the patient's shop.
func (p patient) printed(commands ...string) (all []string) {
	p.t.Helper()
	for _, command := range commands {
		out, errs, code := run(p.t, []string{"COMANDA_DB=" + p.file}, p.exe, strings.Fields(command)...)
		all = append(all, out)
		if code != 0 {
			p.t.Fatalf("%s exits with %d: %s%s", command, code, out, errs)
		}
	}
	return all
}

// A shop has the same receipts, reports and search after each move, knows its old events, and takes new orders.
func TestMoveSampleWeek(t *testing.T) {
	targets := thereAndBack(t)
	p := patient{onFile(t, builtProgram(t)), t}
	p.ok(SampleWeek(t.Context(), p.file))
	today := time.Now().Format(time.DateOnly)
	seen := func(s *child) []string {
		all := p.printed("report month --csv "+today, "report week --csv "+today, "credit history "+sampleAccount,
			"receipt ORD-3000", "receipt ORD-3034", "receipt ORD-3035", "receipt ORD-3037", "receipt ORD-new0")
		for _, words := range []string{"pena", "CF-DEC-250", "720.00", "ORD-new"} {
			found := regexp.MustCompile(`/orders/ORD-\w+`).FindAllString(p.bodyOf(http.Get(s.url+"/orders?q="+words)), -1)
			all = append(all, fmt.Sprint(found))
			if len(found) == 0 {
				t.Errorf("%q finds no order", words)
			}
		}
		return all
	}
	sell := func(s *child, n int, want string) {
		must(p.post(t.Context(), s, releasedOrder(fmt.Sprint("ORD-new", n), "CUS-8"), want))(t)
		await(t, p.file, sqlWaiting, "0")
	}
	s := must(p.serve(""))(t)
	sell(s, 0, "accepted")
	sell(s, 1, "accepted")
	for i, target := range targets {
		before := seen(s)
		p.moveTo(target, "stop every server")
		p.down(s)
		p.moveTo(target, "tables are equal")
		s = must(p.serve(""))(t)
		if diff := cmp.Diff(before, seen(s)); diff != "" {
			t.Error(diff)
		}
		sell(s, i+1, "duplicate")
		sell(s, i+2, "accepted")
	}
	await(t, p.file, `SELECT count(*), max(rowid), (SELECT count(*) FROM epochs) FROM orders`, "44 | 44 | 0")
	p.down(s)
	p.printed("doctor")
}

// The file of the released program moves with its refunds in doubt. One that the gateway has made is sent again from the
// other database under the same key, and so happens once.
func TestMoveReleasedFile(t *testing.T) {
	targets := thereAndBack(t)
	p := patient{onFile(t, builtProgram(t)), t}
	unpack(t, p.file)
	p.moveTo(targets[0], "comanda upgrade")
	p.printed("upgrade")
	p.moveTo(targets[0], "in processing")
	w := must(p.world("24h"))(t)
	flags := p.toWorld(w, []string{"--refund-key-ttl", "0"})
	drain := func() {
		s := must(p.serve("", flags...))(t)
		await(t, p.file, sqlWaiting, "0")
		p.down(s)
	}
	drain()
	for i, target := range targets {
		order := fmt.Sprint("ORD-doubt", i)
		s := must(p.serve("effect.after_send", flags...))(t)
		_, _ = p.client.order(t.Context(), s.url, releasedOrder(order, "CUS-7"))
		p.ok(s.waitKilled(t.Context()))
		drain()
		receipts := []string{"receipt ORD-dead", "receipt ORD-refund", "receipt ORD-stock", "receipt ORD-unknown", "receipt " + order}
		before := p.printed(receipts...)
		p.moveTo(target, "2 tickets with a send of unknown outcome")
		if diff := cmp.Diff(before, p.printed(receipts...)); diff != "" {
			t.Error(diff)
		}
		ticket := must(p.query(t.Context(), `SELECT max(id) FROM outbox`))(t)
		if _, errs, code := run(t, []string{"COMANDA_DB=" + p.file}, p.exe, "tickets", "retry", ticket, "--reason", "test", "--confirm", "send again"); code != 0 {
			t.Fatal(errs)
		}
		drain()
		await(t, p.file, `SELECT status FROM outbox WHERE id = `+ticket, "done")
		if n := must(p.worldCount(t.Context(), w, "refund:"+order))(t); n != "1" {
			t.Errorf("%s was refunded %s times", order, n)
		}
	}
	p.printed("doctor")
}
