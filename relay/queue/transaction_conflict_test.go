package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

// meeting holds its first n callers until all of them have come, so that their transactions overlap.
type meeting struct {
	missing atomic.Int32
	full    chan struct{}
}

func newMeeting(n int) *meeting {
	m := &meeting{full: make(chan struct{})}
	m.missing.Store(int32(n))
	return m
}

func (m *meeting) join(ctx context.Context) {
	if m.missing.Add(-1) == 0 {
		close(m.full)
	}
	select {
	case <-m.full:
	case <-ctx.Done():
	}
}

// accountsOnPostgres has the accounts 0 and 1, each with a balance.
func accountsOnPostgres(t *testing.T, balance int) *sql.DB {
	pgtest.Long(t)
	db := openOwn(t, pgtest.URL(t))
	must(db.Exec(fmt.Sprintf(`CREATE TABLE accounts AS SELECT id, %d AS balance FROM generate_series(0, 1) AS id`, balance)))
	return db
}

func totalBalance(t *testing.T, db *sql.DB) (total int) {
	noError(t, db.QueryRow(`SELECT sum(balance) FROM accounts`).Scan(&total))
	return total
}

// carryOutAll adds the tickets 0 to n-1, and awaits their success. No attempt may use the retry budget or count towards the breaker.
func carryOutAll(t *testing.T, db *sql.DB, effect *queue.Effect[int], n int, handedBack func()) {
	observe := func(a queue.Attempt) {
		switch a.Outcome {
		case "later":
			handedBack()
		case "done":
		default:
			t.Errorf("an attempt has the outcome %s: %s", a.Outcome, a.Detail)
		}
	}
	q := open(t, queue.Config{Database: storetest.Path(t), AppDB: db, Tasks: []queue.Task{effect}, OnAttempt: observe})
	for i := range n {
		must(effect.Add(t.Context(), q, nil, queue.Ticket[int]{Key: fmt.Sprint(i), Payload: i}))
	}
	q.Start()
	for i := range n {
		awaitState(t, q, fmt.Sprint(i), "done")
	}
}

func TestFortyConcurrentCreditsGiveForty(t *testing.T) {
	const credits = 40
	for level, want := range map[sql.IsolationLevel]int{sql.LevelDefault: credits, sql.LevelReadCommitted: 1} {
		t.Run(level.String(), func(t *testing.T) {
			db := accountsOnPostgres(t, 0)
			haveRead := newMeeting(credits)
			credit := queue.NewTxEffect("credit", func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[int]) (balance int, err error) {
				err = tx.QueryRowContext(ctx, `SELECT balance FROM accounts WHERE id = 0`).Scan(&balance)
				if err != nil {
					return 0, err
				}
				haveRead.join(ctx)
				return balance, errOf(tx.ExecContext(ctx, `UPDATE accounts SET balance = $1 WHERE id = 0`, balance+1))
			}, &queue.EffectOptions{Concurrency: credits, RetryBudget: 1, Isolation: level})
			carryOutAll(t, db, credit, credits, func() {})
			got := totalBalance(t, db)
			if got != want {
				t.Errorf("%d credits of 1 give %d, want %d", credits, got, want)
			}
		})
	}
}

// Each ticket takes the customer's last 100 from another account.
func TestConflictAtTheCommitIsRetriedForFree(t *testing.T) {
	db := accountsOnPostgres(t, 50)
	must(db.Exec(`CREATE TABLE withdrawals (account INTEGER)`))
	// The deferred trigger lets a commit fail once, after all of comanda's own statements.
	must(db.Exec(`CREATE SEQUENCE commits;
		CREATE FUNCTION fail_once() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN IF nextval(''commits'') = 1 THEN RAISE serialization_failure; END IF; RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON withdrawals INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail_once()`))
	haveWritten := newMeeting(2)
	withdraw := queue.NewTxEffect("withdraw", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[int]) (any, error) {
		_, err := tx.ExecContext(ctx, `WITH taken AS (UPDATE accounts SET balance = balance - 100
			WHERE id = $1 AND (SELECT sum(balance) FROM accounts) >= 100 RETURNING id) INSERT INTO withdrawals SELECT id FROM taken`, t.Payload)
		haveWritten.join(ctx)
		return nil, err
	}, &queue.EffectOptions{RetryBudget: 1})
	carryOutAll(t, db, withdraw, 2, func() {})
	left := totalBalance(t, db)
	if left != 0 {
		t.Errorf("two withdrawals of 100 leave %d of 100", left)
	}
}

func TestLastingConflictIsNoFailureAndNoRejection(t *testing.T) {
	const tickets = 8 // more than open a circuit breaker
	db := accountsOnPostgres(t, 0)
	var handedBack atomic.Int32
	credit := queue.NewTxEffect("credit", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[int]) (any, error) {
		if handedBack.Load() >= tickets {
			return nil, errOf(tx.ExecContext(ctx, `UPDATE accounts SET balance = balance + 1 WHERE id = 0`))
		}
		conflict := []string{"serialization_failure", "deadlock_detected"}[t.Payload%2]
		return nil, fmt.Errorf("%w: %w", queue.ErrPermanent, errOf(tx.ExecContext(ctx, `DO 'BEGIN RAISE `+conflict+`; END'`)))
	}, &queue.EffectOptions{Concurrency: tickets, RetryBudget: 1})
	carryOutAll(t, db, credit, tickets, func() { handedBack.Add(1) })
	got := totalBalance(t, db)
	if got != tickets {
		t.Errorf("%d credits of 1 give %d", tickets, got)
	}
}

func TestConflictBehindARejectionIsRetried(t *testing.T) {
	db := accountsOnPostgres(t, 2)
	must(db.Exec(`ALTER TABLE accounts ADD CHECK (balance >= 0)`))
	haveBegun := newMeeting(3)
	debit := queue.NewTxEffect("debit", func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[int]) (any, error) {
		haveBegun.join(ctx)
		if errOf(tx.ExecContext(ctx, `UPDATE accounts SET balance = balance - 1 WHERE id = 0`)) != nil {
			return nil, queue.ErrPermanent
		}
		return nil, nil
	}, &queue.EffectOptions{Concurrency: 3})
	outcomes := make(chan string, 100)
	observe := func(a queue.Attempt) {
		if a.Outcome != "later" {
			outcomes <- a.Outcome
		}
	}
	q := open(t, queue.Config{Database: storetest.Path(t), AppDB: db, Tasks: []queue.Task{debit}, OnAttempt: observe})
	for i := range 3 {
		must(debit.Add(t.Context(), q, nil, queue.Ticket[int]{Key: fmt.Sprint(i)}))
	}
	q.Start()
	got := []string{<-outcomes, <-outcomes, <-outcomes}
	slices.Sort(got)
	if fmt.Sprint(got) != "[done done rejected]" || totalBalance(t, db) != 2 {
		t.Errorf("three debits of 1 from an account with 2 end as %v, and both accounts have %d", got, totalBalance(t, db))
	}
}

// The second step of each run looks for the row of the first.
func TestStepsThatShareNoRowsDoNotConflict(t *testing.T) {
	const runs = 8
	db := accountsOnPostgres(t, 0)
	var calls atomic.Int32
	overlapping := func(name string) queue.Task {
		all := newMeeting(runs)
		return queue.NewTxEffect(name, func(ctx context.Context, _ *sql.Tx, _ queue.Ticket[int]) (int, error) {
			calls.Add(1)
			all.join(ctx)
			return 0, nil
		}, &queue.EffectOptions{Concurrency: runs})
	}
	flow := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{
		{Name: "a", Do: overlapping("first"), Payload: ".input"},
		{Name: "b", Do: overlapping("second"), Payload: ".input", After: []string{"a"}},
	}}
	q := open(t, queue.Config{Database: storetest.Path(t), AppDB: db, Tasks: []queue.Task{flow}})
	must(db.Exec(`ANALYZE comanda_tx_results`)) // PostgreSQL reads the whole of a table that it knows to be small
	for i := range runs {
		must(flow.Run(q, fmt.Sprint(i)).Start(t.Context(), nil, i, nil))
	}
	q.Start()
	for i := range runs {
		must(flow.Run(q, fmt.Sprint(i)).Await(t.Context()))
	}
	if calls.Load() != 2*runs {
		t.Errorf("%d steps took %d calls", 2*runs, calls.Load())
	}
}

func TestIsolationIsChecked(t *testing.T) {
	inTx := func(context.Context, *sql.Tx, queue.Ticket[int]) (int, error) { return 0, nil }
	plain := func(context.Context, queue.Ticket[int]) error { return nil }
	for want, task := range map[string]queue.Task{
		"Isolation must be":     queue.NewTxEffect("a", inTx, &queue.EffectOptions{Isolation: sql.LevelLinearizable}),
		"Isolation is only for": queue.NewEffect("a", plain, &queue.EffectOptions{Isolation: sql.LevelSerializable}),
	} {
		_, err := queue.Open(t.Context(), queue.Config{Database: storetest.Path(t), Tasks: []queue.Task{task}})
		wantError(t, err, queue.ErrConfig, want)
	}
}
