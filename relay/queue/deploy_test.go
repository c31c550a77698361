package queue_test

import (
	"context"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"comanda/relay/queue"
	"comanda/schema"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/views"
)

func TestCallThatIgnoresItsContextIsNotStartedAgain(t *testing.T) {
	testrun.Slow(t, "waits for several leases")
	var calls atomic.Int32
	release := make(chan struct{})
	mail := queue.NewEffect("mail", func(context.Context, queue.Ticket[int]) error {
		calls.Add(1)
		<-release
		return nil
	}, &queue.EffectOptions{Timeout: 100 * time.Millisecond})
	const lease = 3 * time.Second
	config := queue.Config{Database: storetest.Path(t), Tasks: []queue.Task{mail, nothing[int]("other")}, Lease: lease}
	q := open(t, config)
	q.Start()
	must(mail.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "hangs"}))
	testrun.Await(t, "the overdue call", func() bool { return q.Health() != nil })
	wantText(t, q.Health().Error(), "mail still runs for ticket 1")

	// Each process looks for void leases when it claims a ticket.
	second := open(t, config)
	second.Start()
	for i, began := 0, time.Now(); time.Since(began) < 2*lease; i++ {
		key := fmt.Sprint(i)
		must(nothing[int]("other").Add(t.Context(), second, nil, queue.Ticket[int]{Key: key}))
		awaitState(t, second, key, "done")
	}
	wantText(t, alertsOf(t, config.Database), "call of mail overdue")
	close(release)
	awaitState(t, q, "hangs", "done")
	if calls.Load() != 1 {
		t.Errorf("it was called %d times", calls.Load())
	}
	noError(t, q.Health())
}

// alertsOf is what a server beside the program would send.
func alertsOf(t *testing.T, database string) string {
	db := must(store.Open(t.Context(), database, db.Options{MustExist: true, Readers: 1}))
	defer db.Close()
	var all []views.Condition
	noError(t, db.View(t.Context(), func(tx *outbox.Tx) (err error) {
		all, err = views.In(tx).Conditions()
		return err
	}))
	return fmt.Sprint(all)
}

// release is a build of a program in which a mail, a step and a signal have data of one type.
func release[Data any](database string) queue.Config {
	mail := nothing[Data]("mail")
	steps := []queue.Step{{Name: "wait", Signal: queue.Signal[Data]("paid")}, {Name: "send", Do: mail}}
	return queue.Config{Database: database, Tasks: []queue.Task{&queue.Workflow[any, any]{Name: "w", Steps: steps}, mail}}
}

func TestNewProcessFreesWhatTheOldOneCannotDecode(t *testing.T) {
	testrun.Slow(t, "waits for a second look")
	type optional struct{ Coupon *string }
	database := storetest.Path(t)
	old := open(t, release[struct{ Coupon string }](database))
	old.Start()
	config := release[optional](database)
	q := open(t, config)
	must(nothing[optional]("mail").Add(t.Context(), q, nil, queue.Ticket[optional]{Key: "mail"}))
	must(nothing[int]("mail").Add(t.Context(), q, nil, queue.Ticket[int]{Key: "fits neither"}))
	run := config.Tasks[0].(*queue.Workflow[any, any]).Run(q, "run")
	must(run.Start(t.Context(), nil, optional{}, nil))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "null")
	must(run.Signal(t.Context(), nil, queue.Signal[optional]("paid").Event("signal", optional{})))
	for _, key := range []string{"mail", "fits neither", "signal"} {
		awaitState(t, q, key, "review")
	}

	noError(t, old.Close())
	q.Start()
	awaitState(t, q, "mail", "done")
	testrun.Await(t, "the run", func() bool { return must(run.Status(t.Context())).State == "completed" })
	unfit := must(q.Tickets(t.Context(), queue.TicketFilter{State: "review"}))
	if len(unfit) != 1 || unfit[0].Key != "fits neither" || unfit[0].Attempts != 1 {
		t.Errorf("in review: %+v", unfit)
	}
}

func TestOnlyAProgramWithItsEffectForgetsASchedule(t *testing.T) {
	database, invoice := storetest.Path(t), nothing[struct{}]("invoice")
	schedulesAfter := func(c queue.Config) string {
		c.Database = database
		noError(t, open(t, c).Close())
		return rows(t, database, `SELECT name FROM periodic`)
	}
	schedulesAfter(queue.Config{Periodic: []queue.Periodic{{Name: "nightly", Cron: "0 3 * * *", Do: invoice}}})
	afterOther := schedulesAfter(queue.Config{Tasks: []queue.Task{nothing[int]("mail")}})
	afterOwner := schedulesAfter(queue.Config{Tasks: []queue.Task{invoice}})
	if afterOther != "[[nightly]]" || afterOwner != "[]" {
		t.Errorf("another program leaves %s, and the effect's own %s", afterOther, afterOwner)
	}
}

func TestNoMigrate(t *testing.T) {
	testrun.Slow(t, "creates a schema")
	emptyDatabase := func() string {
		if pgtest.On() {
			return pgtest.URL(t)
		}
		return filepath.Join(t.TempDir(), "q.db")
	}
	config := queue.Config{Database: emptyDatabase(), Tasks: []queue.Task{nothing[int]("mail")}, NoMigrate: true}
	allButLast := func() ([]schema.Step, error) {
		steps := must(schema.Steps())
		if db.IsURL(config.Database) {
			steps = must(schema.PostgresSteps())
		}
		return steps[:len(steps)-1], nil
	}
	openOlder := func() {
		noError(t, must(store.Open(t.Context(), config.Database, db.Options{Steps: allButLast})).Close())
	}
	openOlder()
	wantError(t, errOf(queue.Open(t.Context(), config)), db.ErrRefused, "run `comanda migrate`")
	openOlder()

	config.Database = emptyDatabase()
	open(t, config)
}
