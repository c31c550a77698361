package queue_test

import (
	"bufio"
	"database/sql"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/relay/queue"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/runs"
)

const (
	soakDatabaseVar = "QUEUE_SOAK_DATABASE"
	soakAppVar      = "QUEUE_SOAK_APP"
)

func openAppDB(address string) *sql.DB {
	if db.IsURL(address) {
		return must(sql.Open("pgx", address))
	}
	return must(sql.Open("sqlite", address+"?_busy_timeout=60000&_journal_mode=WAL"))
}

// definedCheckout is wallets.checkout, built from functions.
func definedCheckout(approved queue.Signal[bool]) *queue.Workflow[string, any] {
	type call = queue.Call[string]
	book := func(c call, tx *sql.Tx, cents, goods int) error {
		return errOf(tx.ExecContext(c, `INSERT INTO app_books VALUES ($1, $2, $3, $4)`, c.Key, c.Input, cents, goods))
	}
	return queue.Define("defined", func(f queue.Flow[string]) queue.Handle[any] {
		part := queue.ElementOf(queue.Compute(f, "parts", func(call) ([]int, error) { return []int{100, 200}, nil }))
		queue.DoTx(f, "charge", func(c call, tx *sql.Tx) (int, error) { return part.Of(c), book(c, tx, -part.Of(c), 0) }).Options(*soon).
			UndoTx(func(c call, tx *sql.Tx, cents int) error { return book(c, tx, cents, 0) }).UndoOptions(*soon).Each(part)
		isApproved := queue.Wait(f, approved, 0).NeedsNoUndo()
		checked := queue.Compute(f, "check", func(c call) (any, error) {
			if !isApproved.Of(c) {
				return nil, queue.ErrPermanent
			}
			return nil, nil
		}, isApproved)
		queue.DoTx(f, "take", func(c call, tx *sql.Tx) (int, error) { return 1, book(c, tx, 0, 1) }).Options(*soon).Pivot()
		queue.Wait(f, queue.Signal[bool]("picked"), 0)
		return checked
	})
}

// playWalletProgram answers each line of its input, such as "approve 7", once it has done that.
func playWalletProgram(t *testing.T) {
	ctx := t.Context()
	w := newWallets()
	defined := definedCheckout(w.approved)
	tasks := []queue.Task{w.checkout, w.gift, defined}
	q := open(t, queue.Config{Database: os.Getenv(soakDatabaseVar), AppDB: openAppDB(os.Getenv(soakAppVar)), Tasks: tasks})
	q.Start()
	fmt.Println("ok")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var do string
		var n int
		must(fmt.Sscan(in.Text(), &do, &n))
		order := fmt.Sprint(n)
		run := []*queue.Workflow[string, any]{w.gift, w.checkout, defined}[n%3].Run(q, order)
		switch do {
		case "buy":
			must(run.Start(ctx, nil, order, nil))
		case "await":
			must(queue.AwaitResult[any](ctx, run, "charge"))
		case "approve", "reject":
			must(run.Signal(ctx, nil, w.approved.Event("decision:"+order, do == "approve")))
		case "pick":
			if n%3 != 0 {
				must(run.Signal(ctx, nil, queue.Signal[bool]("picked").Event("pick:"+order, true)))
			}
		case "catch-up":
			noError(t, q.CatchUp(ctx, queue.Act{}))
		}
		fmt.Println("ok")
	}
}

// walletProgram is a process that runs playWalletProgram.
type walletProgram struct {
	process *exec.Cmd
	in      io.Writer
	out     *bufio.Reader
}

func (p walletProgram) await(t *testing.T) {
	line, _ := p.out.ReadString('\n') // a process that has ended gives another line
	if line != "ok\n" {
		t.Fatalf("the program says: %s%s", line, must(io.ReadAll(p.out)))
	}
}

// walletSoak has two programs on the same databases, their customers, and an operator.
type walletSoak struct {
	t             *testing.T
	random        *rand.Rand
	dir           string
	database, app string
	programs      []walletProgram

	orders      int
	said        []string        // what the application sends again after comanda's restore
	isCancelled map[string]bool // by the operator
	isExempt    map[string]bool // it had ended when a restore of the application changed its books
	lostRows    int
	wasRestored bool // comanda's database
}

func (s *walletSoak) start() {
	for range 2 {
		process := exec.CommandContext(s.t.Context(), os.Args[0], "-test.run=^TestWalletSoak$")
		process.Env = append(os.Environ(), soakDatabaseVar+"="+s.database, soakAppVar+"="+s.app)
		process.Stderr = os.Stderr
		p := walletProgram{process, must(process.StdinPipe()), bufio.NewReader(must(process.StdoutPipe()))}
		noError(s.t, process.Start())
		s.programs = append(s.programs, p)
		p.await(s.t)
	}
}

func (s *walletSoak) kill() {
	for _, p := range s.programs {
		_ = p.process.Process.Kill() // the end of the test may have killed it
		_ = p.process.Wait()         // it reports the kill
	}
	s.programs = nil
}

func (s *walletSoak) tell(line string) {
	p := s.programs[s.random.IntN(len(s.programs))]
	must(fmt.Fprintln(p.in, line))
	p.await(s.t)
}

func (s *walletSoak) say(do string, order int) {
	line := fmt.Sprint(do, " ", order)
	s.said = append(s.said, line)
	s.tell(line)
}

// A customer decides three orders after buying, and picks the goods up three further orders later.
const soakLag = 3

func (s *walletSoak) trade() {
	s.orders++
	s.say("buy", s.orders)
	s.followUp(s.orders)
}

func (s *walletSoak) followUp(order int) {
	deciding, picking := order-soakLag, order-2*soakLag
	if deciding > 0 && deciding <= s.orders {
		s.say([]string{"approve", "reject"}[deciding%2], deciding)
	}
	if picking > 0 && picking%2 == 0 {
		s.say("pick", picking)
	}
}

func (s *walletSoak) backupOf(database string) string {
	if database == s.app {
		return filepath.Join(s.dir, "app.backup")
	}
	return filepath.Join(s.dir, "comanda.backup")
}

func (s *walletSoak) run(program string, args ...string) {
	out, err := exec.CommandContext(s.t.Context(), program, args...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v: %s", program, err, out)
	}
}

func (s *walletSoak) backUp(database string) {
	backup := s.backupOf(database)
	noError(s.t, os.RemoveAll(backup))
	switch {
	case db.IsURL(database):
		s.run("pg_dump", "--format=custom", "--file", backup, database)
	case database == s.app:
		db := openAppDB(database)
		defer db.Close()
		must(db.Exec(`VACUUM INTO $1`, backup))
	default:
		command(s.t, database, "backup", backup)
	}
}

func (s *walletSoak) restore(database string) {
	backup := s.backupOf(database)
	if db.IsURL(database) {
		must(pglab.Ask(s.t.Context(), database, `SET client_min_messages = error; DROP SCHEMA IF EXISTS comanda, public CASCADE; CREATE SCHEMA public`))
		s.run("pg_restore", "--single-transaction", "--dbname", database, backup)
		return
	}
	for _, suffix := range []string{"", "-wal", "-shm"} {
		noError(s.t, os.RemoveAll(database+suffix))
	}
	if database == s.app {
		noError(s.t, os.WriteFile(database, must(os.ReadFile(backup)), 0o600))
		return
	}
	command(s.t, database, "restore", backup)
}

func (s *walletSoak) restoreApp() {
	s.kill()
	before := s.books()
	s.restore(s.app)
	after := s.books()
	for _, r := range s.runs() {
		if r.State.Ended() && before[r.Key] != after[r.Key] {
			s.isExempt[r.Key] = true
		}
	}
	s.start()
}

func (s *walletSoak) restoreComanda() {
	s.kill()
	s.restore(s.database)
	s.wasRestored = true
	s.start()
	for _, line := range s.said {
		s.tell(line)
	}
	s.tell("catch-up 0")
}

func (s *walletSoak) books() map[string]books {
	db := openAppDB(s.app)
	defer db.Close()
	all := map[string]books{}
	for n := 1; n <= s.orders; n++ {
		all[fmt.Sprint(n)] = booksOf(db, fmt.Sprint(n))
	}
	return all
}

func (s *walletSoak) runs() (all []runs.Run) {
	db := must(store.Open(s.t.Context(), s.database, db.Options{MustExist: true, Readers: 1}))
	defer db.Close()
	noError(s.t, db.View(s.t.Context(), func(tx *outbox.Tx) (err error) {
		all, err = runs.In(tx).Runs(runs.RunFilter{Limit: 1000})
		return err
	}))
	return all
}

// operate follows the manual, and reports whether every order's run has ended. A refused act is tried again by the next call.
func (s *walletSoak) operate() (allEnded bool) {
	ended := 0
	for _, r := range s.runs() {
		id := fmt.Sprint(r.ID)
		switch {
		case r.WaitsFor == workflow.WaitsLostRow:
			if tryCommand(s.t, s.database, "runs", "cancel", id, "--not-sent", r.WaitsStep) {
				s.isCancelled[r.Key] = true
				s.lostRows++
			}
		case r.WaitsFor == workflow.WaitsRestored && s.isCancelled[r.Key]:
			tryCommand(s.t, s.database, "runs", "cancel", id)
		case r.WaitsFor == workflow.WaitsRestored, r.WaitsFor == workflow.WaitsIrreversible:
			tryCommand(s.t, s.database, "runs", "continue", id)
		case r.WaitsFor == workflow.WaitsInDoubt && r.WaitsStep == "check" && s.wasRestored: // the customer has declined, there too
			ticket := regexp.MustCompile(`tickets resolve (\d+)`).FindStringSubmatch(command(s.t, s.database, "runs", "show", id))
			if ticket != nil {
				tryCommand(s.t, s.database, "tickets", "resolve", ticket[1], "--not-happened", "--reason", "declined")
				tryCommand(s.t, s.database, "tickets", "retry", ticket[1])
			}
		case r.WaitsFor == workflow.WaitsChildFailed:
			s.settleChild(r)
		case r.State.Ended() && r.ParentID == 0:
			ended++
		}
	}
	return ended == s.orders
}

// settleChild refunds by hand what a cancelled child has charged, and has its parent go on without it.
func (s *walletSoak) settleChild(r runs.Run) {
	db := openAppDB(s.app)
	defer db.Close()
	must(db.Exec(`INSERT INTO app_books VALUES ('by hand', $1, $2, 0)`, r.Key, -booksOf(db, r.Key).cents))
	s.isExempt[r.Key] = true // a restore would take that refund back too
	tryCommand(s.t, s.database, "runs", "continue", fmt.Sprint(r.ID))
}

// judge wants each wallet to have paid for its goods or to be whole, unless its run says that an undo is left out. No operator
// has chosen to leave a part of a child's charges, so that needs an alert too.
func (s *walletSoak) judge() {
	all := s.books()
	for _, r := range s.runs() {
		if r.ParentID != 0 || s.isExempt[r.Key] {
			continue
		}
		got := all[r.Key]
		isRight := got == books{}
		switch {
		case r.State == workflow.Completed:
			isRight = got == books{cents: -300, goods: 1}
		case r.Incomplete:
			isPartOfChild := r.Workflow == "gift" && got.cents != -300
			hasAlert := r.WaitsFor == workflow.WaitsUncompensated
			isRight = got.cents < 0 && got.goods == 0 && hasAlert == isPartOfChild
		}
		if !isRight {
			s.t.Errorf("order %s is %s, and its books are %+v", r.Key, r.State, got)
		}
	}
	s.t.Logf("%d orders, %d answers about lost rows, and %d exempt orders", s.orders, s.lostRows, len(s.isExempt))
}

func soakWallets(t *testing.T, seed uint64, database, app string) {
	s := &walletSoak{t: t, random: rand.New(rand.NewPCG(seed, 1)), dir: t.TempDir(), database: database, app: app,
		isCancelled: map[string]bool{}, isExempt: map[string]bool{}}
	db := openAppDB(app)
	must(db.Exec(sqlCreateBooks))
	noError(t, db.Close())
	defer s.kill()
	s.start()
	s.backUp(app)
	s.backUp(database)
	for range soakLag { // so every seed loses the charges of a rejected order, an approved one, and a child
		s.trade()
		s.tell(fmt.Sprint("await ", s.orders))
	}
	s.restoreApp()

	acts := []func(){
		func() { s.kill(); s.start() },
		func() { s.backUp(app) },
		func() { s.backUp(database) },
		s.restoreApp,
		s.restoreComanda,
	}
	for range testrun.FullSize(2, 5) {
		for _, i := range s.random.Perm(len(acts)) {
			if s.random.IntN(3) > 0 {
				s.operate()
			}
			for range 1 + s.random.IntN(5) {
				s.trade()
			}
			time.Sleep(time.Duration(s.random.IntN(30)) * time.Millisecond)
			acts[i]()
		}
	}
	for later := 1; later <= 2*soakLag; later++ {
		s.followUp(s.orders + later)
	}
	defer s.reportUnfinished()
	testrun.Await(t, "the end of all runs", s.operate)
	s.judge()
}

func (s *walletSoak) reportUnfinished() {
	for _, r := range s.runs() {
		if !r.State.Ended() {
			s.t.Log(command(s.t, s.database, "runs", "show", fmt.Sprint(r.ID)))
		}
	}
}

// No wallet gains or loses a cent untold, through kills and through restores of either database.
func TestWalletSoak(t *testing.T) {
	if os.Getenv(soakDatabaseVar) != "" {
		playWalletProgram(t)
		return
	}
	testrun.Slow(t, "processes")
	pgtest.FileOnly(t, "it chooses its databases itself")
	for seed := range uint64(testrun.FullSize(1, 3)) {
		t.Run(fmt.Sprint("SQLite/", seed), func(t *testing.T) {
			t.Parallel()
			soakWallets(t, seed, filepath.Join(t.TempDir(), "comanda.db"), filepath.Join(t.TempDir(), "app.db"))
		})
		t.Run(fmt.Sprint("PostgreSQL/", seed), func(t *testing.T) {
			t.Parallel()
			pgtest.Long(t)
			server := pgtest.Server(t)
			create := func(name string) string {
				must(pglab.Ask(t.Context(), server.URL(), `CREATE DATABASE `+name))
				return strings.Replace(server.URL(), server.Addr()+"/postgres", server.Addr()+"/"+name, 1)
			}
			soakWallets(t, seed, create("engine"), create("app"))
		})
	}
}
