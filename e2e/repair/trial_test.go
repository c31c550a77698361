//go:build integration

package repair

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/triage"
	"comanda/schema"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/repair"
)

// Whichever page is blank, a repair loses no row in silence, doubles no refund, and leaves a shop that sells.
func TestRepairTrial(t *testing.T) {
	testrun.Slow(t, "repairs a file for each page")
	traded := tradedShop(t)
	rows := newShop(t, traded).rows()
	pages := rand.New(rand.NewPCG(1, 2)).Perm(len(traded.file) / schema.PageSize)
	counts := map[string]int{}
	for _, page := range pages[:testrun.Size(5, testrun.FullSize(60, 200))] {
		t.Run(fmt.Sprint("page ", page+1), func(t *testing.T) {
			damaged := traded
			damaged.file = slices.Clone(traded.file)
			clear(damaged.file[page*schema.PageSize:][:schema.PageSize])
			s := newShop(t, damaged)

			output, err := s.box.Command("repair", "--yes", "--json")
			if err != nil {
				counts["refused"]++
				t.Fatal(err) // one page is never too much
			}
			var report repair.Report
			s.check(json.Unmarshal([]byte(output), &report))
			switch {
			case report.Whole:
				counts["whole"]++
			case report.Money:
				counts["partial, with rows about money"]++
			default:
				counts["partial, without"]++
			}
			s.compare(rows, report)
			s.goOn(report)
			if t.Failed() {
				t.Log(output)
			}
		})
	}
	t.Logf("of a file with %d pages: %v", len(pages), counts)
	const outcomes = 3
	if testrun.All() && len(counts) < outcomes {
		t.Error("these pages do not meet each outcome of a repair: try more of them")
	}
}

var (
	// Counters, and the reports that are written later.
	remade = regexp.MustCompile(`^(sqlite_|index_|sales_|customer_trigrams$|till_exceptions$|sequence$)`)
	// The columns of old rows that an epoch, a new search index or the new file's identity changes.
	rewritten = []string{"outbox.detail", "outbox.cause", "outbox.cause_args", "customers.indexed_as", "losses.accepted",
		"home.inode", "home.born_at"}
)

// rows has the rows of each table of a stopped shop, as text.
func (s *testShop) rows() map[string][]string {
	texts := func(query string, args ...any) (all []string) {
		rows, err := s.box.DB().Query(query, args...)
		s.check(err)
		defer rows.Close()
		for rows.Next() {
			var text string
			s.check(rows.Scan(&text))
			all = append(all, text)
		}
		s.check(rows.Err())
		return all
	}
	s.box.DB().SetMaxIdleConns(1)
	defer s.box.DB().SetMaxIdleConns(0)
	all := map[string][]string{}
	for _, table := range slices.DeleteFunc(texts(`SELECT name FROM sqlite_schema WHERE type = 'table'`), remade.MatchString) {
		var columns []string
		for _, column := range texts(`SELECT name FROM pragma_table_info($1)`, table) {
			if !slices.Contains(rewritten, table+"."+column) {
				columns = append(columns, `quote("`+column+`")`)
			}
		}
		all[table] = texts(`SELECT ` + strings.Join(columns, ` || ' ' || `) + ` FROM ` + table)
	}
	return all
}

// compare holds each row that is missing or has changed against the report.
func (s *testShop) compare(before map[string][]string, report repair.Report) {
	losses := map[string]repair.Loss{}
	for _, l := range report.Losses {
		losses[l.Table] = l
	}
	after := s.rows()
	for table, rows := range before {
		gone := slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return slices.Contains(after[table], row) })
		loss, isReported := losses[table]
		followsLoss := table == "ticket_counts" && losses["outbox"].Table != ""
		isPaused := (table == "targets" || table == "relay_state") && len(report.Closed) > 0
		switch {
		case len(gone) == 0, followsLoss, isPaused:
		case !isReported:
			s.Errorf("%s has lost %d rows in silence, such as %.300s", table, len(gone), gone[0])
		case loss.Exact && int64(len(gone)) > loss.Rows+loss.Dropped:
			s.Errorf("%s has lost %d rows, which is more than %+v", table, len(gone), loss)
		}
		if report.Whole && table != "operator_log" && len(after[table]) != len(rows) {
			s.Errorf("%s had %d rows, and has %d", table, len(rows), len(after[table]))
		}
	}
	if len(report.Findings) > 0 {
		s.Errorf("the repaired file's backups would not be verified: %q", report.Findings)
	}
}

// goOn is an owner who opens all that the repair has closed, and catches up at once. Every order is sent again before and after that.
func (s *testShop) goOn(report repair.Report) {
	if report.Held {
		s.command("restore", "--adopt")
	}
	s.box.Start(s.options)
	s.serve(func(d *triage.Director) {
		s.check(d.DB.Update(s.Context(), func(tx *outbox.Tx) error { return tx.ResumeTarget(outbox.LedgerRefund, "ana") }))
		s.check(d.DB.Update(s.Context(), func(tx *outbox.Tx) error { return tx.Pause(false, "ana") }))
		for number := 0; number < orders; number += 3 {
			s.order(d, number)
		}
		s.box.Advance(time.Minute)
		s.command("restore", "--caught-up", "--yes")
		for number := range orders {
			s.order(d, number)
		}
		s.order(d, orders+1)
		s.sell(d, "after the repair")
		s.box.Advance(time.Minute)
		_, err := d.DB.Backups.CheckFile(s.Context(), false)
		s.check(err)
		s.check(d.DB.Damage())
	})

	made := s.refundsMade()
	for number := 1; number <= orders+1; number += 2 {
		waitsForAPerson := report.Money && number >= pausedFrom && number < orders
		want := 1
		if waitsForAPerson || (number < orders && isGivenUp(number)) {
			want = 0
		}
		if got := made[fmt.Sprint("ORD-", number)]; got != want {
			s.Errorf("ORD-%d was refunded %d times, want %d", number, got, want)
		}
	}
}

func TestRepairCommandShowsBeforeItReplaces(t *testing.T) {
	testrun.Slow(t, "repairs a file three times")
	s := newShop(t, tradedShop(t))
	var page int64
	s.check(s.box.DB().QueryRow(`SELECT min(pageno) FROM dbstat WHERE name = 'orders' AND pagetype = 'leaf'`).Scan(&page))
	damaged, err := os.ReadFile(s.file)
	s.check(err)
	clear(damaged[(page-1)*schema.PageSize:][:schema.PageSize])
	s.check(os.WriteFile(s.file, damaged, 0o600))

	for _, c := range []struct {
		args []string
		says []string
		kept string // where the damaged file is afterwards
	}{
		{nil, []string{"orders: rows that are gone: 5", "ORD-0", "until a person confirms it", "Add --yes"}, s.file},
		{[]string{"--lang", "es"}, []string{"orders: filas que ya no están: 5", "Agregue --yes"}, s.file},
		{[]string{"--yes"}, []string{"is now " + s.file + ".before-restore-1"}, s.file + ".before-restore-1"},
	} {
		output := s.command(append([]string{"repair"}, c.args...)...)
		t.Log(output)
		for _, want := range c.says {
			if !strings.Contains(output, want) {
				t.Errorf("repair %q does not say %q", c.args, want)
			}
		}
		kept, err := os.ReadFile(c.kept)
		s.check(err)
		if !slices.Equal(kept, damaged) {
			t.Errorf("after repair %q, %s is not the damaged file", c.args, c.kept)
		}
	}
}
