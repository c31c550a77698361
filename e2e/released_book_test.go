package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/money"
	"comanda/store"
	"comanda/store/pglab"
	"comanda/store/pgtest"
	"comanda/store/testrun"
)

// What 93c415e8, the first release with a book of money, has left. It kept the same books in a file and on PostgreSQL.
const (
	bookFile          = "testdata/released/93c415e8/shop.db.gz"
	bookBackup        = "testdata/released/93c415e8/shop.tar.age" // of that file
	bookBackupKey     = "testdata/released/93c415e8/recovery-key.txt"
	bookFileAnswers   = "testdata/released/93c415e8/answers.json.gz"
	bookDump          = "testdata/released/93c415e8/postgres.dump.gz"
	bookServerAnswers = "testdata/released/93c415e8/postgres-answers.json.gz"
)

// bookAnswers are what a program says of the money of that release's shop.
type bookAnswers struct {
	oldAnswers
	Statements map[string]fields // by order
	DayBefore  fields            // its report
	Till       fields            // its sales
}

// Today's program says of the money in the released file what the released one said, but for the corrections.
func TestReleasedBook(t *testing.T) {
	if *released == "" {
		testrun.Long(t, "asks about every order of a released shop")
	} else {
		makeBookFile(t)
	}
	s, was := bookShop(t, bookFileAnswers)
	s.write(s.file, string(unpacked(t, bookFile)))
	s.checkReading(was)
	s.open(oldGateway)
	s.sameBook(was.corrected())
	recounted := s.object([]byte(s.run("report", "day", was.Day, "--json", "--recount")))
	s.noChanges("the day's report, counted anew", changes("", s.openAsOne(was.Report), s.openAsOne(recounted)))
	s.onlyOverpaidIsWrong()
}

// The same holds for the dump of a PostgreSQL database, which is loaded as the manual says.
func TestReleasedBookOnPostgreSQL(t *testing.T) {
	pgtest.Long(t)
	if *released != "" {
		makeBookDump(t)
	}
	s, was := bookShop(t, bookServerAnswers)
	dump := filepath.Join(s.dir, "shop.dump")
	s.write(dump, string(unpacked(t, bookDump)))
	s.file = pgtest.Server(t).URL()
	runPostgres(t, "pg_restore", "--single-transaction", "--no-owner", "--dbname", s.file, dump)
	s.checkReading(was)
	s.run("upgrade", "--no-backup") // restore takes no older database
	s.run("restore", "--adopt")
	s.open(oldGateway)
	s.sameMoney(was.corrected())
	s.onlyOverpaidIsWrong()
}

// The released program's whole backup brings the shop back, with its settings and secrets.
func TestReleasedBookIsRestored(t *testing.T) {
	testrun.Slow(t, "starts the program")
	s, was := bookShop(t, bookFileAnswers)
	s.file = filepath.Join(t.TempDir(), "restored.db")
	s.run("restore", must(filepath.Abs(bookBackup))(t), "--key-file", must(filepath.Abs(bookBackupKey))(t), "--adopt")
	if settings := s.run("config", "check"); !strings.Contains(settings, "kiosk") {
		t.Errorf("the restored settings lack a source:\n%s", settings)
	}
	for _, name := range []string{"secret", "token"} { // for the settings with the address of today's vendors
		s.write(filepath.Join(filepath.Dir(s.file), name), string(must(os.ReadFile(filepath.Join(s.dir, name)))(t)))
	}
	s.open(oldGateway)
	s.sameMoney(was.corrected())
	s.onlyOverpaidIsWrong()
}

// undoubted are the orders of which the released program had money in doubt because of a shop's sum.
var undoubted = []string{"kiosk/sum-above-ours"}

// corrected takes that doubt away, and has the tickets wait beside which a nameless copy has arrived.
func (a bookAnswers) corrected() bookAnswers {
	for _, order := range undoubted {
		a.Statements[order]["in_doubt"] = "0.00"
		a.Refunds[order]["in_doubt"] = "0.00"
	}
	for _, order := range []string{"kiosk/waiting-then-sum", "woo/waiting-then-copy"} {
		key := "part_refund:" + order + ":R-2"
		a.Tickets = strings.Replace(a.Tickets, key+" | pending", key+" | review", 1)
	}
	for _, order := range []string{"kiosk/waiting-then-sum", "woo/waiting-then-copy", "woo/copy-of-failed"} {
		a.ask(order, "instead")
		a.Notices = append(a.Notices, order)
	}
	a.ask("kiosk/waiting-then-late-copy", "twice") // its record stays money of its own
	slices.Sort(a.Notices)
	line := "inventory:woo/line-waits:MUG"
	a.Tickets = strings.Replace(a.Tickets, line+" | pending", line+" | dead", 1)
	givePaymentToTill(a.Report)
	for _, step := range a.Report["steps"].([]any) {
		givePaymentToTill(step.(fields))
	}
	return a
}

// givePaymentToTill corrects totals in which the till's one payment of debt has no source.
func givePaymentToTill(totals fields) {
	for _, row := range totals["by_source"].([]any) {
		switch row := row.(fields); row["source"] {
		case "":
			row["collected"], row["takings"] = fields{"count": 0.0, "amount": "0.00"}, "2000.00"
		case "(till)":
			row["collected"], row["takings"] = fields{"count": 1.0, "amount": "30.00"}, "180.00"
		}
	}
}

func (a bookAnswers) ask(order, topic string) {
	asked := a.Statements[order]["questions"].([]any)
	a.Statements[order]["questions"] = append(asked, fields{"topic": topic})
}

// openAsOne adds up a report's figures of what is not finished. A ticket that is parked moves from one of them to another.
func (s *oldShop) openAsOne(report any) any {
	switch report := report.(type) {
	case []any:
		all := make([]any, len(report))
		for i, item := range report {
			all[i] = s.openAsOne(item)
		}
		return all
	case fields:
		merged := fields{}
		var open money.Amount
		var count float64
		for name, value := range report {
			refunds, isSum := value.(fields)
			orders, isCount := value.(float64)
			switch {
			case isSum && (name == "waiting" || name == "failed"):
				open = open.Add(must(money.Parse(refunds["amount"].(string)))(s.t))
				count += refunds["count"].(float64)
			case isCount && (name == "needs_you" || strings.HasPrefix(name, "waits_")):
				count += orders
			default:
				merged[name] = s.openAsOne(value)
			}
		}
		merged["open"] = fmt.Sprint(count, " of ", open.Short())
		return merged
	}
	return report
}

// checkReading wants `upgrade --check` to list exactly the orders whose sums are corrected.
func (s *oldShop) checkReading(was bookAnswers) {
	s.t.Helper()
	var u store.Upgrade
	if err := json.Unmarshal([]byte(s.run("upgrade", "--check", "--json")), &u); err != nil {
		s.t.Fatal(err)
	}
	var listed []string
	for _, c := range u.Changed {
		listed = append(listed, c.OrderID)
		old := was.Refunds[c.OrderID]
		before := store.OrderSums{Total: old["total"].(string), Left: old["left"].(string), InDoubt: old["in_doubt"].(string)}
		after := store.OrderSums{Total: before.Total, Left: before.Left, InDoubt: "0.00"}
		if c.Before != before || c.After != after || !strings.Contains(c.Cause, "in doubt") {
			s.t.Errorf("the check says %+v; the sums were %+v", c, before)
		}
	}
	if !slices.Equal(listed, undoubted) {
		s.t.Errorf("the check lists %q, want %q", listed, undoubted)
	}
}

// onlyOverpaidIsWrong wants the doctor to find the order of which too much has gone back, and no other fault.
func (s *oldShop) onlyOverpaidIsWrong() {
	s.t.Helper()
	out, errs, _ := run(s.t, []string{"COMANDA_DB=" + s.file, "COMANDA_MACHINE=" + oldMachine}, s.exe, "doctor")
	if !strings.Contains(out, "1 row: woo/overpaid by 100.00 MXN") || !strings.Contains(out, " checks: 1 wrong") {
		s.t.Errorf("the doctor says: %s%s", errs, out)
	}
}

// bookShop is a shop of today's program without a database, and the answers of the released one.
func bookShop(t *testing.T, answers string) (s *oldShop, was bookAnswers) {
	t.Helper()
	if err := json.Unmarshal(unpacked(t, answers), &was); err != nil {
		t.Fatal(err)
	}
	s = newOldShop(t, onFile(t, builtProgram(t)), was.Vendors)
	s.more = kioskSettings
	return s, was
}

// keptBy has the released program keep the shop's books, and saves its answers.
func keptBy(t *testing.T, p *proof, answers string) *oldShop {
	t.Helper()
	s := newOldShop(t, p, &oldVendors{Orders: map[string]fields{}})
	s.more = kioskSettings
	day := time.Now().UTC().Format(time.DateOnly)
	s.keepBooks()
	pack(t, must(json.MarshalIndent(s.bookAnswers(day), "", " "))(t), answers)
	s.close()
	return s
}

func makeBookFile(t *testing.T) {
	t.Helper()
	s := keptBy(t, onFile(t, *released), bookFileAnswers)
	pack(t, must(os.ReadFile(s.file))(t), bookFile)
	backup, key := filepath.Join(s.dir, "shop.tar.age"), filepath.Join(s.dir, "key")
	s.run("backup", "--whole", backup, "--new-key", key)
	s.write(bookBackup, string(must(os.ReadFile(backup))(t)))
	s.write(bookBackupKey, string(must(os.ReadFile(key))(t)))
}

func makeBookDump(t *testing.T) {
	t.Helper()
	s := keptBy(t, onURL(t, *released, pgtest.Server(t).URL()), bookServerAnswers)
	dump := filepath.Join(s.dir, "shop.dump")
	runPostgres(t, "pg_dump", "--format=custom", "--compress=0", "--file", dump, s.file)
	pack(t, must(os.ReadFile(dump))(t), bookDump)
}

// runPostgres runs one of PostgreSQL's own programs.
func runPostgres(t *testing.T, program string, args ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), filepath.Join(must(pglab.Programs())(t), program), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
}

func (s *oldShop) bookAnswers(day string) bookAnswers {
	s.t.Helper()
	a := bookAnswers{oldAnswers: s.standing(day), Statements: map[string]fields{}}
	for order := range a.Refunds {
		a.Statements[order] = s.statement(order)
		if receipt := s.run("receipt", order); !unfinished.MatchString(receipt) {
			a.Receipts[order] = receipt
		}
	}
	a.History["ANA"] = s.run("credit", "history", "ANA")
	dayBefore := must(time.Parse(time.DateOnly, day))(s.t).AddDate(0, 0, -1).Format(time.DateOnly)
	a.DayBefore = s.object([]byte(s.run("report", "day", dayBefore, "--json")))
	a.Till = s.object(fetched(s.t, s.server, "/api/till/journal?kind=sale"))
	return a
}

// sumsIn are the amounts of a statement, and whether its order is stopped.
func sumsIn(statement fields) fields {
	sums := maps.Clone(statement)
	maps.DeleteFunc(sums, func(_ string, value any) bool {
		_, isList := value.([]any)
		return isList
	})
	return sums
}

// sameMoney compares what a restore must not change either, and returns today's answers.
func (s *oldShop) sameMoney(was bookAnswers) bookAnswers {
	s.t.Helper()
	is := s.bookAnswers(was.Day)
	for _, order := range slices.Sorted(maps.Keys(was.Statements)) {
		before, now := was.Statements[order], is.Statements[order]
		s.noChanges("the sums of "+order, changes("", sumsIn(before), now))
		s.noChanges("the articles of "+order, changes("", before["line_items"], now["line_items"]))
		given := maps.Clone(was.Refunds[order])
		delete(given, "parts") // they have the state of their tickets
		s.noChanges("the refunds of "+order, changes("", given, is.Refunds[order]))
		if receipt, finished := was.Receipts[order]; finished {
			s.noChanges("the receipt of "+order, changedLines(receipt, is.Receipts[order]))
		}
	}
	s.noChanges("the history of ANA", changedLines(was.History["ANA"], is.History["ANA"]))
	s.noChanges("the day's report", changes("", s.openAsOne(was.Report), s.openAsOne(is.Report)))
	s.noChanges("the report of the day before", changes("", was.DayBefore, is.DayBefore))
	s.noChanges("the till's sales", changes("", was.Till, is.Till))
	return is
}

// sameBook is sameMoney, and compares the tickets and the questions too.
func (s *oldShop) sameBook(was bookAnswers) {
	s.t.Helper()
	is := s.sameMoney(was)
	s.noChanges("the tickets", changedLines(was.Tickets, is.Tickets))
	s.noChanges("the questions", changedLines(was.questions(), is.questions()))
	s.noChanges("the orders that wait for a person", changedLines(strings.Join(was.Notices, "\n"), strings.Join(is.Notices, "\n")))
}

// questions has a line for each open question, with its order and its topic.
func (a bookAnswers) questions() string {
	var lines []string
	for order, statement := range a.Statements {
		for _, q := range statement["questions"].([]any) {
			lines = append(lines, fmt.Sprint(order, " ", q.(fields)["topic"]))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
