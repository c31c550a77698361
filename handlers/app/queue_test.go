package app_test

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata" // the zones of the tests, whatever the machine knows

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

const createOwnTables = `CREATE TABLE my_charges (cents INTEGER);
	CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT, aggregate_id TEXT NOT NULL,
		effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE)`

var (
	bookCharge = queue.NewTxEffect("wallet.charge", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[int]) (int, error) {
		_, err := tx.ExecContext(ctx, `INSERT INTO my_charges VALUES ($1)`, t.Payload)
		return t.Payload, err
	}, nil)
	approved      = queue.Signal[string]("approved")
	typedCheckout = &queue.Workflow[int, string]{Name: "checkout", Output: ".steps.approval", Steps: []queue.Step{
		{Name: "charge", Do: bookCharge},
		{Name: "approval", Signal: approved, After: []string{"charge"}},
	}}
)

func (r *rig) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatalf("%v\n%s", err, r.log.String())
	}
}

// withAppDB gives the rig's program a SQLite file of its own.
func (r *rig) withAppDB() *sql.DB {
	pool, err := sql.Open(db.DriverName, "file:"+filepath.ToSlash(filepath.Join(r.dir, "app.db"))+"?_journal_mode=WAL&_busy_timeout=5000")
	r.check(err)
	r.Cleanup(func() { r.check(pool.Close()) })
	_, err = pool.Exec(createOwnTables)
	r.check(err)
	r.env.Queue.AppDB = pool
	return pool
}

func TestQueueOfAnApplianceRunsATypedWorkflow(t *testing.T) {
	testrun.Slow(t, "a server")
	for _, tables := range []string{"in comanda's file", "in AppDB"} {
		t.Run(tables, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, ctx := newRig(t), t.Context()
				r.inGo(typedCheckout)
				var pool *sql.DB
				if tables == "in AppDB" {
					pool = r.withAppDB()
				}
				e := r.embed("serve")
				q := e.Queue()
				if pool == nil {
					pool = q.SQLite()
					_, err := pool.Exec(`CREATE TABLE my_charges (cents INTEGER)`)
					r.check(err)
				}
				q.Start()
				r.check(q.Close()) // neither concerns the appliance

				run := typedCheckout.Run(q, "order-1")
				tx, err := pool.Begin()
				r.check(err)
				_, err = run.Start(ctx, tx, 300, nil)
				r.check(errors.Join(err, tx.Commit()))
				cents, err := queue.AwaitResult[int](ctx, run, "charge")
				r.check(err)
				_, err = run.Signal(ctx, nil, approved.Event("approval-1", "yes"))
				r.check(err)
				output, err := run.Await(ctx)
				r.check(errors.Join(err, q.Health()))
				var booked int
				r.check(pool.QueryRow(`SELECT sum(cents) FROM my_charges`).Scan(&booked))
				if cents != 300 || booked != 300 || output != "yes" {
					t.Errorf("the step gave %d, %d are booked, and the output is %q", cents, booked, output)
				}
				wantWords(t, r.ask("GET", e.URL()+"/metrics", ""), `target="wallet.charge"`, `workflow="checkout"`)

				unsignalled := typedCheckout.Run(q, "order-2")
				_, err = unsignalled.Start(ctx, nil, 1, nil)
				r.check(err)
				awaited := make(chan error)
				go func() { _, err := unsignalled.Await(ctx); awaited <- err }()
				time.Sleep(time.Second)
				e.stop()
				stopped := time.Now()
				if err := <-awaited; !errors.Is(err, queue.ErrClosed) || time.Since(stopped) > 0 {
					t.Errorf("a wait ends %s after the stop, with %v", time.Since(stopped), err)
				}
				if err := q.Health(); !errors.Is(err, queue.ErrClosed) {
					t.Errorf("after the stop, Health says %v", err)
				}
				r.isFree()
			})
		})
	}
}

func TestApplianceNoticesThatAppDBHasLostAStep(t *testing.T) {
	testrun.Slow(t, "two starts")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.inGo(typedCheckout)
		pool := r.withAppDB()
		e := r.embed("relay")
		_, err := typedCheckout.Run(e.Queue(), "order-1").Start(t.Context(), nil, 300, nil)
		r.check(err)
		time.Sleep(5 * time.Second)
		e.stop()
		_, err = pool.Exec(`DELETE FROM comanda_tx_results`)
		r.check(err)

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err = typedCheckout.Run(r.embed("relay").Queue(), "order-1").Await(ctx)
		if !errors.Is(err, queue.ErrNeedsOperator) {
			t.Errorf("Await says %v", err)
		}
	})
}

func TestGoEffectsOutlastARestartForNewSettings(t *testing.T) {
	testrun.Slow(t, "three starts")
	inTillShop(t, func(s *tillShop) {
		s.inGo(bookCharge)
		s.exec(`CREATE TABLE my_charges (cents INTEGER)`)
		s.withPlainGateway("")
		s.save(editGateway, "url=http://second.example/refunds").has("303")
		s.page("/settings").has("second.example").lacks(`id="pending"`)
		s.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('ana', 'wallet.charge', '300', 'charge:1')`)
		time.Sleep(15 * time.Second)
		s.wantRows(`SELECT cents FROM my_charges`, "300")
		s.stop()
		s.isFree()
	})
}

// The file that stands in for a lost one must not take the program's rows, whose tickets would go with it.
func TestStandInLeavesAppDBAlone(t *testing.T) {
	testrun.Slow(t, "a lost file")
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.env.NoBallast = false // the ballast shows that a file was there
		o.inGo(bookCharge)
		pool := o.withAppDB()
		o.serve()
		o.stop()
		_, err := pool.Exec(`DROP TABLE comanda_tx_results`)
		o.check(err)
		o.lose("shop.db", true)
		o.get("/").has("a second time")
		if pool.QueryRow(`SELECT count(*) FROM comanda_tx_results`).Scan(new(int)) == nil {
			t.Error("the stand-in has used the program's database")
		}
	})
}

func TestQueueConfigAndTheCommandLineMustAgree(t *testing.T) {
	for name, c := range map[string]struct {
		config                   queue.Config
		args, variable, settings string
		want                     string // "" if it starts
	}{
		"the same twice":   {config: queue.Config{Lease: time.Hour, StopWait: time.Second, Machine: "a"}, args: "--lease 60m"},
		"another database": {args: "--db @other.db", want: "queue.Config.Database is one thing, and --db"},
		"another lease":    {config: queue.Config{Lease: time.Hour}, variable: "COMANDA_LEASE=2m", want: "queue.Config.Lease is one thing"},
		"another wait":     {config: queue.Config{StopWait: time.Second}, args: "--stop-wait 8s", want: "queue.Config.StopWait is one thing"},
		"another machine":  {config: queue.Config{Machine: "a"}, args: "--machine b", want: "queue.Config.Machine is one thing"},
		"in the file":      {config: queue.Config{Lease: time.Hour}, settings: "lease = '2m'", want: "lease is one thing by COMANDA_LEASE and another in"},
		"two app files":    {config: queue.Config{AppDB: new(sql.DB)}, args: "--app-db @app.db", want: "queue.Config.AppDB is one thing"},
		"adopt":            {config: queue.Config{Adopt: true}, want: "give an appliance --adopt"},
		"moved":            {config: queue.Config{Moved: true}, want: "comanda restore --moved"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.env.Queue = c.config
			r.env.Queue.Database = r.db
			r.env.Environ = append(r.env.Environ, c.variable)
			r.write("shop.toml", c.settings)
			args := []string{"relay"}
			for _, arg := range strings.Fields(c.args) {
				args = append(args, strings.Replace(arg, "@", r.dir+string(filepath.Separator), 1))
			}
			a, err := app.Open(t.Context(), r.env, args...)
			if err == nil {
				r.check(a.Close())
			}
			if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestQueueConfigKeepsItsMeaningInAnAppliance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.env.Environ = []string{} // so that a secret closes localhost
		var log testrun.Log
		hook := queue.NewHTTPEffect[queue.Slot]("hook", queue.Endpoint{URL: "https://hook.example/", Token: "made-up"}, &queue.EffectOptions{AtLeastOnce: true})
		r.env.Queue = queue.Config{Logger: slog.New(slog.NewTextHandler(&log, nil)), Retention: time.Hour,
			Periodic: []queue.Periodic{{Name: "nightly", Cron: "0 3 * * *", Do: hook}}}
		r.write("shop.toml", "zone = 'Asia/Tokyo'\neffect.mail.url = 'https://mail.example/'")
		e := r.embed("serve")
		r.wantRows(`SELECT cron FROM periodic`, "CRON_TZ=UTC 0 3 * * *")
		r.wantRows(`SELECT effect_type FROM effect_retention`, "hook")
		if status, _ := r.try("GET", e.URL()+"/api/targets", ""); status != 401 {
			t.Errorf("beside a token, localhost gets %d without a login", status)
		}
		if log.String() == "" || r.log.String() != "" {
			t.Errorf("the Logger got %q, and standard error %q", log.String(), r.log.String())
		}
	})
}
