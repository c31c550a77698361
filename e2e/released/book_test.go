//go:build integration

package released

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

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/schema/money"
	"comanda/store"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/upgrade"
)

// bookRelease is a release with a book of money. Its program has run the same shop on SQLite and on PostgreSQL.
type bookRelease struct {
	commit   string
	settings string
	trade    func(*oldShop) // makes the data, and leaves the server running
	inFlight bool           // a relay would send its tickets at once, so responses are compared without one
	hasStaff bool           // it has users with PINs, and a printer

	hasDifferences bool // a restore has left some open

	finishRuns func(*oldShop) []string // returns the requests that it took; nil if the shop has no workflow runs

	steps     []string                      // those of the changelog that `upgrade --check` calls needed, sorted
	undoubted []string                      // the orders that `upgrade --check` lists
	corrected func(bookAnswers) bookAnswers // nil if today's responses are the released ones
	check     func(*oldShop, bookAnswers)   // runs after the responses were compared
}

var bookReleases = []bookRelease{
	{
		commit: "93c415e8", settings: oldSettings + kioskSettings, trade: (*oldShop).keepBooks,
		undoubted: undoubted, corrected: bookAnswers.corrected, check: (*oldShop).onlyOverpaidIsWrong,
		steps: []string{"key-ttl", "limit-of-zero", "login", "older-release", "woocommerce-source"},
	},
	{
		commit: "a269e49b", settings: profitSettings, trade: (*oldShop).tradeForProfit, inFlight: true, check: (*oldShop).checkProfitShop,
		steps: []string{"limit-of-zero", "login", "older-release"},
	},
	{
		commit: "6acd0954", settings: profitSettings + workflowSettings(), trade: (*oldShop).tradeWithWorkflows,
		inFlight: true, hasStaff: true, finishRuns: (*oldShop).finishRuns, check: (*oldShop).checkWorkflowShop,
		steps: []string{"limit-of-zero", "older-release"},
	},
	{
		commit: "e1059ec3", settings: signalSettings(), trade: (*oldShop).tradeWithSignals,
		inFlight: true, finishRuns: (*oldShop).finishSignalRuns, check: (*oldShop).checkSignalShop,
		steps: []string{"limit-of-zero", "login", "older-release"},
	},
	{
		commit: "4f3bb9bc", settings: appSettings(), trade: (*oldShop).tradeWithApp,
		inFlight: true, hasStaff: true, finishRuns: (*oldShop).finishCheckouts, check: (*oldShop).checkAppShop,
		steps: []string{"limit-of-zero", "older-release"},
	},
	{
		commit: "dbf2de4e", settings: limitSettings(), trade: (*oldShop).tradeWithLimits,
		inFlight: true, finishRuns: (*oldShop).finishLimitRuns, check: (*oldShop).checkLimitShop,
		steps: []string{"limit-of-zero", "login"},
	},
	{
		commit: "155f2836", settings: differenceSettings(surveyStep), trade: (*oldShop).tradeThroughRestore,
		inFlight: true, hasDifferences: true, finishRuns: (*oldShop).finishDifferenceRuns, check: (*oldShop).checkDifferenceShop,
		steps: []string{"limit-of-zero"},
	},
}

// The recordings of each such release.
const (
	bookFile          = "shop.db.gz"
	bookBackup        = "shop.tar.age" // of that file
	bookBackupKey     = "recovery-key.txt"
	bookFileAnswers   = "answers.json.gz"
	bookDump          = "postgres.dump.gz"
	bookServerAnswers = "postgres-answers.json.gz"
)

// path is absolute, since commands run in directories of their own.
func (r bookRelease) path(t *testing.T, recording string) string {
	t.Helper()
	return must(filepath.Abs(filepath.Join("testdata", r.commit, recording)))(t)
}

// eachBookRelease runs a parallel subtest for each release.
func eachBookRelease(t *testing.T, test func(*testing.T, bookRelease)) {
	t.Parallel()
	for _, r := range bookReleases {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// expected turns the released program's responses into those that today's has to give.
func (r bookRelease) expected(was bookAnswers) bookAnswers {
	if r.corrected == nil {
		return was
	}
	return r.corrected(was)
}

// bookAnswers are what a program says of the money of that release's shop.
type bookAnswers struct {
	oldAnswers
	Statements map[string]fields // by order
	DayBefore  fields            // its report
	Till       fields            // its sales
	Articles   fields            // not recorded of 93c415e8

	// Recorded since 6acd0954.
	Staff         fields
	Runs          runAnswers
	LaterRequests []string // with which the released program went on to finish the runs

	Differences fields `json:",omitempty"` // recorded since 155f2836
}

// Today's program says of the money in the released file what the released one said, but for the corrections.
func TestReleasedBook(t *testing.T) {
	if *released == "" {
		testrun.Long(t, "asks about every order of a released shop")
	}
	eachBookRelease(t, func(t *testing.T, r bookRelease) {
		if *released != "" {
			r.recordFile(t)
		}
		s, was := r.shop(t, bookFileAnswers)
		e2etest.UnpackInPlace(t, r.path(t, bookFile), s.File)
		s.checkReading(was, r.undoubted)
		s.checkSteps(r.steps)
		s.open(oldGateway)
		s.sameBook(r.expected(was))
		recounted := s.object([]byte(s.run("report", "day", was.Day, "--json", "--recount")))
		s.noChanges("the day's report, counted anew", changes("", s.openAsOne(was.Report), s.openAsOne(recounted)))
		r.check(s, was)
	})
}

// The same holds for the dump of a PostgreSQL database, which is loaded as the manual says.
func TestReleasedBookOnPostgreSQL(t *testing.T) {
	pgtest.Long(t)
	eachBookRelease(t, func(t *testing.T, r bookRelease) {
		if *released != "" {
			r.recordDump(t)
		}
		s, was := r.shop(t, bookServerAnswers)
		dump := filepath.Join(s.Dir, "shop.dump")
		s.write(dump, string(e2etest.Unpacked(t, r.path(t, bookDump))))
		s.File = pgtest.Server(t).URL()
		runPostgres(t, "pg_restore", "--single-transaction", "--no-owner", "--dbname", s.File, dump)
		s.checkReading(was, r.undoubted)
		s.checkSteps(r.steps)
		s.adopt()
		s.open(oldGateway)
		s.sameMoney(r.expected(was))
		r.check(s, was)
	})
}

// The released program's whole backup brings the shop back, with its settings and secrets.
func TestReleasedBookIsRestored(t *testing.T) {
	testrun.Slow(t, "starts the program")
	eachBookRelease(t, func(t *testing.T, r bookRelease) {
		s, was := r.shop(t, bookFileAnswers)
		s.File = filepath.Join(t.TempDir(), "restored.db")
		s.adopt(r.path(t, bookBackup), "--key-file", r.path(t, bookBackupKey))
		if settings := s.run("config", "check"); !strings.Contains(settings, "kiosk") {
			t.Errorf("the restored settings lack a source:\n%s", settings)
		}
		for _, name := range []string{"secret", "token"} { // for the settings with the address of today's vendors
			s.write(filepath.Join(filepath.Dir(s.File), name), string(must(os.ReadFile(filepath.Join(s.Dir, name)))(t)))
		}
		s.open(oldGateway)
		s.sameMoney(r.expected(was))
		r.check(s, was)
	})
}

// adopt lets a copy take the place of the original database.
func (s *oldShop) adopt(args ...string) {
	s.t.Helper()
	s.run(append([]string{"restore", "--adopt"}, args...)...)
	s.restored = true
}

// undoubted are the orders of which 93c415e8 had money in doubt because of a shop's sum.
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
func (s *oldShop) checkReading(was bookAnswers, undoubted []string) {
	s.t.Helper()
	var u store.Upgrade
	if err := json.Unmarshal([]byte(s.run("upgrade", "--check", "--json")), &u); err != nil {
		s.t.Fatal(err)
	}
	var listed []string
	for _, c := range u.Changed {
		listed = append(listed, c.OrderID)
		old := was.Refunds[c.OrderID]
		before := upgrade.OrderSums{Total: old["total"].(string), Left: old["left"].(string), InDoubt: old["in_doubt"].(string)}
		after := upgrade.OrderSums{Total: before.Total, Left: before.Left, InDoubt: "0.00"}
		if c.Before != before || c.After != after || !strings.Contains(c.Cause, "in doubt") {
			s.t.Errorf("the check says %+v; the sums were %+v", c, before)
		}
	}
	if !slices.Equal(listed, undoubted) {
		s.t.Errorf("the check lists %q, want %q", listed, undoubted)
	}
}

// onlyOverpaidIsWrong wants the doctor to find the order of which too much has gone back, and no other fault.
func (s *oldShop) onlyOverpaidIsWrong(bookAnswers) {
	s.t.Helper()
	out, errs, _ := e2etest.Run(s.t, []string{"COMANDA_DB=" + s.File, "COMANDA_MACHINE=" + oldMachine}, s.Exe, "doctor")
	if !strings.Contains(out, "1 row: woo/overpaid by 100.00 MXN") || !strings.Contains(out, " checks: 1 wrong") {
		s.t.Errorf("the doctor says: %s%s", errs, out)
	}
}

// shop is a shop of today's program without a database, and the answers of the released one.
func (r bookRelease) shop(t *testing.T, answers string) (s *oldShop, was bookAnswers) {
	t.Helper()
	if err := json.Unmarshal(e2etest.Unpacked(t, r.path(t, answers)), &was); err != nil {
		t.Fatal(err)
	}
	s = newOldShop(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)), was.Vendors)
	s.settings = r.settings
	s.noRelay = r.inFlight
	s.hasStaff = r.hasStaff
	return s, was
}

// record has the released program keep the shop's books, and saves its answers. saveData runs while the server is stopped.
func (r bookRelease) record(t *testing.T, p *prove.Proof, answers string, saveData func(*oldShop)) {
	t.Helper()
	s := newOldShop(t, p, &oldVendors{Orders: map[string]fields{}})
	s.settings = r.settings
	s.vendors.RecordedURL = s.vendors.url
	day := time.Now().UTC().Format(time.DateOnly)
	r.trade(s)
	was := s.bookAnswers(day)
	dropRelativeToNow(was.Report)
	dropRelativeToNow(was.DayBefore)
	if r.hasStaff {
		was.Staff = s.staffAnswers()
	}
	if r.hasDifferences {
		was.Differences = s.differences()
	}
	if r.finishRuns != nil {
		was.Runs = s.runAnswers()
	}
	s.close()
	saveData(s)
	if r.finishRuns != nil {
		done, refunds := slices.Clone(s.vendors.Steps.Done), slices.Clone(s.vendors.Refunds)
		was.LaterRequests = r.finishRuns(s)
		s.close()
		s.vendors.Steps.Done, s.vendors.Refunds = done, refunds // the vendors are recorded as they stood when the data was saved
	}
	pack(t, must(json.MarshalIndent(was, "", " "))(t), r.path(t, answers))
}

// dropRelativeToNow removes the figures of a report that depend on the day on which it is read.
func dropRelativeToNow(report fields) {
	currencies, _ := report["sales"].([]any)
	for _, sales := range currencies {
		delete(sales.(fields), "before_so_far")
	}
	debtors, _ := report["debtors"].([]any)
	for _, debtor := range debtors {
		delete(debtor.(fields), "days")
		delete(debtor.(fields), "over_30_days")
	}
}

func (r bookRelease) recordFile(t *testing.T) {
	t.Helper()
	r.record(t, shoptest.OnFile(t, *released), bookFileAnswers, func(s *oldShop) {
		pack(t, must(os.ReadFile(s.File))(t), r.path(t, bookFile))
		backup, key := filepath.Join(s.Dir, "shop.tar.age"), filepath.Join(s.Dir, "key")
		s.run("backup", "--whole", backup, "--new-key", key)
		s.write(r.path(t, bookBackup), string(must(os.ReadFile(backup))(t)))
		s.write(r.path(t, bookBackupKey), string(must(os.ReadFile(key))(t)))
	})
}

func (r bookRelease) recordDump(t *testing.T) {
	t.Helper()
	r.record(t, shoptest.OnURL(t, *released, pgtest.Server(t).URL()), bookServerAnswers, func(s *oldShop) {
		dump := filepath.Join(s.Dir, "shop.dump")
		runPostgres(t, "pg_dump", "--format=custom", "--compress=0", "--file", dump, s.File)
		pack(t, must(os.ReadFile(dump))(t), r.path(t, bookDump))
	})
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
	a.Till = s.get("/api/till/journal?kind=sale")
	a.Articles = s.get("/api/articles")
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
	s.noChanges("the articles", changes("", was.Articles, is.Articles))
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
