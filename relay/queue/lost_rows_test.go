package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// movement is money or goods of one order.
type movement struct {
	Order string `json:"order"`
	Cents int    `json:"cents"`
}

// wallets has two checkouts that charge 100 and 200 cents, await an approval, and then take the goods. In "gift" a child charges.
type wallets struct {
	checkout, gift *queue.Workflow[string, any]
	approved       queue.Signal[bool]
}

const sqlCreateBooks = `CREATE TABLE app_books (
	ticket TEXT NOT NULL, order_key TEXT NOT NULL, cents INTEGER NOT NULL, goods INTEGER NOT NULL)`

func bookEffect(name string, sign, goods int) *queue.Effect[movement] {
	return queue.NewTxEffect(name, func(ctx context.Context, tx *sql.Tx, t queue.Ticket[movement]) (int, error) {
		_, err := tx.ExecContext(ctx, `INSERT INTO app_books VALUES ($1, $2, $3, $4)`, t.Key, t.Payload.Order, sign*t.Payload.Cents, goods)
		return 0, err
	}, soon)
}

func newWallets() wallets {
	const part = `{order: .input, cents: .item}`
	w := wallets{approved: "approved"}
	refund := bookEffect("wallet.refund", 1, 0)
	charge := queue.Step{Name: "charge", Do: bookEffect("wallet.charge", -1, 0), Each: `[100, 200]`, Payload: part}
	child := &queue.Workflow[string, any]{Name: "payment", Steps: []queue.Step{charge}}
	charge.Undo, charge.UndoPayload = refund, part
	approval := queue.Step{Name: "approval", After: []string{"charge"}, Signal: w.approved, FailWhen: ".result != true"}
	take := queue.Step{Name: "take", After: []string{"approval"}, Do: bookEffect("stock.take", 0, 1), Pivot: true,
		Payload: `{order: .input, cents: 0}`}
	pickup := queue.Step{Name: "pickup", After: []string{"take"}, Signal: queue.Signal[bool]("picked")}
	w.checkout = &queue.Workflow[string, any]{Name: "checkout", Steps: []queue.Step{charge, approval, take, pickup}}
	byChild := queue.Step{Name: "charge", Do: child, Undo: refund, UndoPayload: `{order: .input, cents: 300}`}
	w.gift = &queue.Workflow[string, any]{Name: "gift", Steps: []queue.Step{byChild, approval, take}}
	return w
}

// books is what an order has done to its wallet and to the stock.
type books struct{ cents, goods int }

func booksOf(db *sql.DB, order string) (b books) {
	const sums = `SELECT coalesce(sum(cents), 0), coalesce(sum(goods), 0) FROM app_books WHERE order_key = $1`
	check(db.QueryRow(sums, order).Scan(&b.cents, &b.goods))
	return b
}

// tryCommand reports whether a command has succeeded.
func tryCommand(t *testing.T, database string, args ...string) bool {
	return app.Main(t.Context(), args, app.Env{Stdout: io.Discard, Stderr: io.Discard, Environ: []string{"COMANDA_DB=" + database}}) == 0
}

// chargedRun is the run "1" of a workflow, which has charged and awaits its approval.
type chargedRun struct {
	queue.Run[string, any]
	t      *testing.T
	flow   *queue.Workflow[string, any]
	config queue.Config
	q      *queue.Queue
	id     string
}

func newChargedRun(t *testing.T, flow *queue.Workflow[string, any]) *chargedRun {
	r := &chargedRun{t: t, flow: flow, config: queue.Config{Database: storetest.Path(t), AppDB: ownDatabase(t), Tasks: []queue.Task{flow}}}
	r.config.AppDB.SetMaxOpenConns(1)
	must(r.config.AppDB.Exec(sqlCreateBooks))
	r.open()
	r.q.Start()
	must(r.Start(t.Context(), nil, "1", nil))
	must(queue.AwaitResult[any](t.Context(), r.Run, "charge"))
	r.id = fmt.Sprint(must(r.Status(t.Context())).ID)
	return r
}

func (r *chargedRun) open() {
	r.q = open(r.t, r.config)
	r.Run = r.flow.Run(r.q, "1")
}

func (r *chargedRun) restart() {
	noError(r.t, r.q.Close())
	r.open()
	r.q.Start()
}

func (r *chargedRun) prune(keys string) {
	must(r.config.AppDB.Exec(`DELETE FROM comanda_tx_results WHERE idempotency_key LIKE $1`, keys))
}

// takeBack does to some tickets what a restore would.
func (r *chargedRun) takeBack(keys string) {
	r.prune(keys)
	must(r.config.AppDB.Exec(`DELETE FROM app_books WHERE ticket LIKE $1`, keys))
}

func (r *chargedRun) decide(isApproved bool) {
	must(r.Signal(r.t.Context(), nil, newWallets().approved.Event("decision", isApproved)))
}

func (r *chargedRun) command(args string) string {
	r.t.Helper()
	return command(r.t, r.config.Database, strings.Fields(strings.ReplaceAll(args, "ID", r.id))...)
}

func (r *chargedRun) await(state, waitsFor string) (status queue.RunStatus) {
	r.t.Helper()
	testrun.Await(r.t, "the run to be "+state+" "+waitsFor, func() bool {
		status = must(r.Status(r.t.Context()))
		isPlanned := rows(r.t, r.config.Database, `SELECT id FROM runs WHERE due = 1`) == "[]"
		return isPlanned && status.State == state && status.WaitsFor == waitsFor
	})
	return status
}

// isAskingAgain waits until the run has rolled back, or waits for an operator because of another lost row.
func (r *chargedRun) isAskingAgain() (isAsking bool) {
	r.t.Helper()
	testrun.Await(r.t, "the run to end or to ask again", func() bool {
		isPlanned := rows(r.t, r.config.Database, `SELECT id FROM runs WHERE due = 1`) == "[]"
		status := must(r.Status(r.t.Context()))
		isAsking = status.WaitsFor == "lost_row"
		return isPlanned && (isAsking || status.State == "rolled_back")
	})
	return isAsking
}

func (r *chargedRun) awaitHeld(key string) {
	r.t.Helper()
	testrun.Await(r.t, key+" to be held back", func() bool {
		status, _ := r.q.Ticket(r.t.Context(), key) // it may not be planned yet
		if status.State == "done" {
			r.t.Fatalf("%s was sent", key)
		}
		return strings.Contains(status.Detail, "needs attention")
	})
}

func (r *chargedRun) wantBooks(cents, goods int) {
	r.t.Helper()
	got := booksOf(r.config.AppDB, "1")
	if got != (books{cents, goods}) {
		r.t.Fatalf("the books are %+v, want %d cents and %d goods", got, cents, goods)
	}
}

func TestUndoOfALostChargeWaits(t *testing.T) {
	for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
		r := newChargedRun(t, flow)
		r.takeBack("%")
		r.decide(false)
		r.await("rolling_back", "lost_row")
		wantError(t, errOf(r.Await(t.Context())), queue.ErrNeedsOperator, "charge: lost_row")
		wantText(t, r.command("runs show ID"), "--not-sent charge")
		for _, wrong := range [][]string{nil, {"--not-sent", "take"}} {
			if tryCommand(t, r.config.Database, append([]string{"runs", "cancel", r.id}, wrong...)...) {
				t.Fatalf("the cancellation %v was accepted", wrong)
			}
		}
		r.command("runs cancel ID --not-sent charge")
		if r.isAskingAgain() { // the run had stopped before the undo of its second element was tried
			r.command("runs cancel ID --not-sent charge")
		}
		status := r.await("rolled_back", "")
		r.wantBooks(0, 0)
		if status.Err.Incomplete || len(status.StaysDone) > 1 {
			t.Errorf("%s ends as %+v", flow.Name, status)
		}
	}
}

func TestOnlyTheLostElementIsNotRefunded(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	r.takeBack("%:charge:1")
	r.restart()
	r.decide(true)
	r.await("running", "lost_row")
	must(r.Cancel(t.Context(), nil))
	r.await("rolling_back", "lost_row")
	r.wantBooks(-100, 0)
	r.command("runs cancel ID --not-sent charge")
	r.await("cancelled", "")
	r.wantBooks(0, 0)
}

func TestPrunedStepIsTakenAsDone(t *testing.T) {
	for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
		r := newChargedRun(t, flow)
		r.prune("%")
		r.restart()
		r.await("running", "lost_row")
		r.command("runs continue ID")
		r.restart()
		r.decide(false)
		r.await("rolled_back", "")
		r.wantBooks(0, 0)
	}
}

func TestLostPivotIsAskedAboutFirst(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	r.decide(true)
	must(queue.AwaitResult[int](t.Context(), r.Run, "take"))
	r.takeBack("%:take:0")
	r.takeBack("%:charge:1")
	r.restart()
	r.command("runs cancel ID --not-sent take")
	r.await("rolling_back", "lost_row")
	r.command("runs cancel ID --not-sent charge")
	r.await("cancelled", "")
	r.wantBooks(0, 0)
}

func TestLostPivotRefundsNoParcelThatHasLeft(t *testing.T) {
	flow := newWallets().checkout
	flow.Steps = append(flow.Steps, queue.Step{Name: "ship", After: []string{"take"}, Do: nothing[string]("ship")})
	r := newChargedRun(t, flow)
	r.decide(true)
	must(queue.AwaitResult[any](t.Context(), r.Run, "ship"))
	r.takeBack("%:take:0")
	r.restart()
	r.command("runs cancel ID --not-sent take")
	r.await("rolling_back", "irreversible")
	r.wantBooks(-300, 0)
}

func TestLostUndoLeavesItsStepDone(t *testing.T) {
	flow := newWallets().checkout
	stuck := queue.NewEffect("app.release", func(context.Context, queue.Ticket[string]) error { return queue.ErrPermanent }, nil)
	flow.Steps[0].After = []string{"reserve"}
	flow.Steps = append(flow.Steps, queue.Step{Name: "reserve", Do: nothing[string]("reserve"), Undo: stuck, UndoPayload: ".input"})
	r := newChargedRun(t, flow)
	r.decide(false)
	r.await("rolling_back", "refused")
	r.takeBack("%:undo")
	r.restart()
	wantText(t, r.command("runs show ID"), "the undo of")
	r.command("runs cancel ID --not-sent charge")
	r.await("rolling_back", "refused")
	noError(t, r.q.Discard(t.Context(), "comanda.step:1:reserve:0:undo", queue.Act{Reason: "by hand"}))
	wantText(t, fmt.Sprint(r.await("rolled_back", "").StaysDone), "charge")
}

func TestLostRowOutlastsARestoreAndItsDeadline(t *testing.T) {
	pgtest.FileOnly(t, "the command restore")
	flow := newWallets().checkout
	flow.Deadline = time.Hour
	r := newChargedRun(t, flow)
	r.takeBack("%")
	noError(t, r.q.Close())
	r.open()
	storetest.Exec(t, r.config.Database, `UPDATE run_timers SET due_at = 1`)
	r.q.Start()
	testrun.Await(t, "the deadline", func() bool { return rows(t, r.config.Database, `SELECT cancelled_by FROM runs`) == "[[deadline]]" })
	r.await("running", "lost_row")
	noError(t, r.q.Close())

	backup := filepath.Join(t.TempDir(), "backup.db")
	command(t, r.config.Database, "backup", backup)
	command(t, r.config.Database, "restore", backup)
	wantText(t, r.command("runs continue --restored --yes"), "no run waits")
	r.open()
	r.command("runs continue ID")
	wantText(t, rows(t, r.config.Database, `SELECT waits_for FROM runs`), "restored")
	r.wantBooks(0, 0)
}

func TestLostRowHoldsAPlannedStepUntilItIsBack(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	r.command("targets pause stock.take")
	r.decide(true)
	awaitState(t, r.q, "comanda.step:1:take:0", "pending")
	must(r.config.AppDB.Exec(`CREATE TABLE app_copy AS SELECT * FROM comanda_tx_results`))
	r.prune("%")
	r.restart()
	r.command("targets resume stock.take")
	r.awaitHeld("comanda.step:1:take:0")
	r.wantBooks(-300, 0)

	must(r.config.AppDB.Exec(`INSERT INTO comanda_tx_results SELECT * FROM app_copy`))
	r.restart()
	awaitState(t, r.q, "comanda.step:1:take:0", "done")
}

func TestFileThatGoesBackUnderTheProgramIsChecked(t *testing.T) {
	pgtest.FileOnly(t, "only a file reads an application's table")
	r := newChargedRun(t, newWallets().checkout)
	r.takeBack("%")
	must(r.config.AppDB.Exec(`VACUUM`)) // like a restore by SQLite's backup API, it changes the schema version
	r.await("running", "lost_row")
}

func TestStepWithAnotherSuccessIsNotChecked(t *testing.T) {
	flow := newWallets().checkout
	transactional := flow.Steps[0].Do
	flow.Steps[0].Do = nothing[movement]("wallet.charge")
	r := newChargedRun(t, flow)
	flow.Steps[0].Do = transactional
	r.restart()
	r.decide(false)
	r.await("rolled_back", "")
}

func TestStepThatWasResolvedByHandIsNotChecked(t *testing.T) {
	w := newWriter(t, func(_ context.Context, tx *sql.Tx, _ int) error { return tx.Commit() })
	flow := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{
		{Name: "a", Do: w.Effect}, {Name: "b", After: []string{"a"}, Signal: newWallets().approved}}}
	config := queue.Config{Database: storetest.Path(t), AppDB: w.db, Tasks: []queue.Task{flow}}
	q := open(t, config)
	q.Start()
	must(flow.Run(q, "1").Start(t.Context(), nil, 0, nil))
	awaitState(t, q, "comanda.step:1:a:0", "review")
	noError(t, q.Resolve(t.Context(), "comanda.step:1:a:0", true, queue.Act{Reason: "looked"}))
	open(t, config)
	if strings.Contains(rows(t, config.Database, `SELECT waits_for FROM runs`), "lost_row") {
		t.Error("the run waits for a row that never had a result")
	}
}

func TestStepOfAnEarlierReleaseIsCheckedOnceItsRowWasSeen(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	storetest.Exec(t, r.config.Database, `UPDATE run_steps SET tx_row = ''`)
	r.prune("%:charge:0")
	r.restart()
	r.await("running", "")
	r.takeBack("%")
	r.restart()
	r.await("running", "lost_row")
}

func TestLostRowOfARunningChildHoldsItsTree(t *testing.T) {
	child := newWallets().checkout
	sibling := queue.Step{Name: "ship", After: []string{"go"}, Do: bookEffect("ship", 0, 1), Payload: `{order: .input, cents: 0}`}
	parent := &queue.Workflow[string, any]{Name: "parent", Steps: []queue.Step{
		{Name: "charge", Do: nothing[string]("first")}, {Name: "buy", Do: child, Undo: nothing[any]("unbuy")},
		{Name: "go", Signal: child.Steps[1].Signal}, sibling}}
	r := newChargedRun(t, parent)
	must(queue.AwaitResult[any](t.Context(), child.Run(r.q, "comanda.step:1:buy:0"), "charge"))
	r.takeBack("%")
	r.restart()
	r.decide(true)
	r.awaitHeld("comanda.step:1:ship:0")
	r.command("runs cancel ID")
	r.await("rolling_back", "child")
	childID := must(child.Run(r.q, "comanda.step:1:buy:0").Status(t.Context())).ID
	r.command(fmt.Sprint("runs cancel ", childID, " --not-sent charge"))
	r.await("cancelled", "uncompensated") // the parent's charge stays done, and its cancellation has not listed that
	r.wantBooks(0, 0)
}

func TestProgramWithoutTheEffectChecksNoRow(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	r.prune("%")
	open(t, queue.Config{Database: r.config.Database, AppDB: r.config.AppDB, Tasks: []queue.Task{bookEffect("other", 1, 0)}})
	r.await("running", "")
}

// keepDone confirms a rerun that keeps what is done, and follows it from then on.
func (r *chargedRun) keepDone() {
	var preview strings.Builder
	env := app.Env{Stdout: io.Discard, Stderr: &preview, Environ: []string{"COMANDA_DB=" + r.config.Database}}
	app.Main(r.t.Context(), []string{"runs", "rerun", r.id}, env)
	_, token, _ := strings.Cut(preview.String(), "--previewed ")
	r.command("runs rerun ID --previewed " + strings.Fields(token)[0])
	r.Run = r.flow.Run(r.q, must(r.Status(r.t.Context())).RerunKey)
	testrun.Await(r.t, "the rerun to start", func() bool {
		status, _ := r.Status(r.t.Context())
		r.id = fmt.Sprint(status.ID)
		return status.State == "running"
	})
}

// newKeptCharge is a run that has completed with its charge, and is then given the rest of its workflow.
func newKeptCharge(t *testing.T, flow *queue.Workflow[string, any]) *chargedRun {
	r := newChargedRun(t, &queue.Workflow[string, any]{Name: flow.Name, Steps: flow.Steps[:1]})
	r.await("completed", "")
	r.flow = flow
	r.config.Tasks = []queue.Task{flow}
	r.restart()
	return r
}

func TestRerunKeepsNoChargeOnTrust(t *testing.T) {
	for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
		r := newKeptCharge(t, flow)
		r.takeBack("%")
		r.keepDone()
		r.await("running", "lost_row")
		r.command("runs cancel ID --not-sent charge")
		r.await("cancelled", "")
		r.wantBooks(0, 0)
	}
}

func TestNewChildLooksForTheRowsThatItKeeps(t *testing.T) {
	for waitsFor, lostKeys := range map[string]string{"": "no key", "lost_row": "%"} {
		charge := queue.Step{Name: "charge", Do: bookEffect("wallet.charge", -1, 0), Payload: `{order: .input, cents: 300}`}
		approval := queue.Step{Name: "approval", After: []string{"charge"}, Signal: queue.Signal[bool]("approved")}
		child := &queue.Workflow[string, any]{Name: "payment", Steps: []queue.Step{charge, approval}}
		r := newChargedRun(t, &queue.Workflow[string, any]{Name: "order", Steps: []queue.Step{
			{Name: "charge", Do: nothing[string]("note"), Payload: ".input"}, {Name: "payment", Do: child},
		}})
		awaitRows := func(query, want string) {
			testrun.Await(t, query+" to give "+want, func() bool { return rows(t, r.config.Database, query) == want })
		}
		awaitRows(`SELECT count(*) FROM run_steps WHERE step = 'approval' AND passed = 'waiting'`, "[[1]]")
		r.command("runs cancel ID")
		testrun.Await(t, "the run to end", func() bool { return must(r.Status(t.Context())).Ended })
		r.takeBack(lostKeys)
		r.keepDone()
		awaitRows(`SELECT waits_for FROM runs WHERE workflow = 'payment' AND kept_from IS NOT NULL AND due = 0`, "[["+waitsFor+"]]")
		if waitsFor == "" {
			r.wantBooks(-300, 0)
		}
	}
}

func TestUndoOfAKeptChargeLooksForItsRow(t *testing.T) {
	for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
		r := newKeptCharge(t, flow)
		r.keepDone()
		r.await("running", "")
		r.takeBack("%")
		r.command("runs cancel ID")
		r.await("rolling_back", "lost_row")
		r.wantBooks(0, 0)
	}
}

func TestPartlyLostChildCallsAnOperator(t *testing.T) {
	withMail := newWallets().gift
	child := withMail.Steps[0].Do.(*queue.Workflow[string, any])
	child.Steps = append(child.Steps, queue.Step{Name: "mail", Do: nothing[string]("mail")})
	for name, c := range map[string]struct {
		flow  *queue.Workflow[string, any]
		lost  string
		cents int
	}{
		"a charge stands":                    {newWallets().gift, "%:charge:1", -100},
		"a step outside the database stands": {withMail, "%", 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := newChargedRun(t, c.flow)
			r.takeBack(c.lost)
			r.restart()
			r.command("runs cancel ID --not-sent charge")
			status := r.await("cancelled", "uncompensated")
			r.wantBooks(c.cents, 0)
			if !status.Err.Incomplete || fmt.Sprint(status.StaysDone) != "[charge]" {
				t.Errorf("the run ends as %+v", status)
			}
			r.command("runs dismiss ID")
			storetest.Exec(t, r.config.Database, `UPDATE runs SET due = 1 WHERE parent_id IS NULL`)
			r.restart()
			r.await("cancelled", "")
		})
	}
}

func TestChildThatLosesItsOtherRowTooNeedsNoAlert(t *testing.T) {
	r := newChargedRun(t, newWallets().gift)
	for _, lost := range []string{"%:charge:1", "%"} {
		r.takeBack(lost)
		r.restart()
	}
	r.command("runs cancel ID --not-sent charge")
	r.await("cancelled", "")
	r.wantBooks(0, 0)
}

// The second program can't read the application's file, so it never learns whether that has gone back.
func TestUndoOfATransactionalStepAwaitsTheApplicationsFile(t *testing.T) {
	pgtest.FileOnly(t, "only a file reads an application's table")
	for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
		refund := nothing[any]("app.refund")
		flow.Steps[0].Undo = refund
		flow.Steps[1].After = []string{"charge", "reserve"}
		flow.Steps = append(flow.Steps, queue.Step{Name: "reserve", Do: nothing[string]("reserve"), Undo: refund})
		r := newChargedRun(t, flow)
		r.command("targets pause app.refund")
		r.decide(false)
		awaitState(t, r.q, "comanda.step:1:charge:0:undo", "pending")
		noError(t, r.q.Close())
		r.command("targets resume app.refund")

		blind := start(t, r.config.Database, refund)
		testrun.Await(t, "one undo to wait, and the other to go out", func() bool {
			const sqlUndo = `SELECT status, CASE WHEN cause_args LIKE '%app_db%' THEN 'app_db' ELSE '' END FROM outbox WHERE idempotency_key = `
			charge := rows(t, r.config.Database, sqlUndo+`'comanda.step:1:charge:0:undo'`)
			if strings.Contains(charge, "done") {
				t.Fatalf("the refund of %s was sent", flow.Name)
			}
			reserve := rows(t, r.config.Database, sqlUndo+`'comanda.step:1:reserve:0:undo'`)
			return strings.Contains(charge, "app_db") && strings.Contains(reserve, "done")
		})
		noError(t, blind.Close())
		r.open()
		r.q.Start()
		r.await("rolled_back", "")
	}
}
