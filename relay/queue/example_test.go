package queue_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"

	"comanda/relay/queue"
)

// startQueue starts a queue on temporary files. db is the program's own, with the tables of the package's example.
func startQueue(config queue.Config) (q *queue.Queue, db *sql.DB, stop func()) {
	dir, err := os.MkdirTemp("", "example")
	check(err)
	config.Database = filepath.Join(dir, "comanda.db")
	db, err = sql.Open("sqlite", filepath.Join(dir, "app.db")+"?_synchronous=FULL&_busy_timeout=10000")
	check(err)
	_, err = db.Exec(tables)
	check(err)
	config.AppDB = db
	config.Logger = slog.New(slog.DiscardHandler)
	q, err = queue.Open(context.Background(), config)
	check(err)
	q.Start()
	return q, db, func() { check(errors.Join(q.Close(), db.Close(), os.RemoveAll(dir))) }
}

// A row and its ticket are saved together, and a repeat adds nothing.
func ExampleEffect_Add() {
	ctx := context.Background()
	sent := make(chan string)
	welcome := queue.NewEffect("welcome", func(_ context.Context, t queue.Ticket[Mail]) error {
		sent <- t.Payload.To
		return nil
	}, nil)
	q, db, stop := startQueue(queue.Config{Tasks: []queue.Task{welcome}, Strict: true})
	defer stop()

	ticket := queue.Ticket[Mail]{Key: "welcome:1", Payload: Mail{To: "user@example.com"}}
	tx, err := db.BeginTx(ctx, nil)
	check(err)
	_, err = tx.Exec(`INSERT INTO users VALUES ('1', 'user@example.com')`)
	check(err)
	fmt.Println(welcome.Add(ctx, q, tx, ticket))
	check(tx.Commit())

	fmt.Println("mail to", <-sent)
	fmt.Println(welcome.Add(ctx, q, nil, ticket))
	// Output:
	// true <nil>
	// mail to user@example.com
	// false <nil>
}

// A checkout charges a card and waits for an approval. If that is denied, the charge is refunded.
func ExampleWorkflow() {
	type Order struct{ Cents int }
	type Charge struct{ ID string }
	type Approval struct{ Granted bool }

	charge := queue.NewEffectWithResult("card.charge", func(_ context.Context, t queue.Ticket[Order]) (Charge, error) {
		return Charge{ID: fmt.Sprint("ch_", t.Payload.Cents)}, nil
	}, nil)
	refund := queue.NewEffect("card.refund", func(_ context.Context, t queue.Ticket[queue.Undo[Order, Charge]]) error {
		fmt.Println("refund", t.Payload.Result.ID)
		return nil
	}, nil)
	const reviewed = queue.Signal[Approval]("reviewed")
	checkout := &queue.Workflow[Order, Charge]{
		Name: "checkout",
		Steps: []queue.Step{
			{Name: "charge", Do: charge, Undo: refund},
			{Name: "review", After: []string{"charge"}, Signal: reviewed, Timeout: time.Hour, FailWhen: ".result.Granted | not"},
		},
		Output: ".steps.charge",
	}
	q, _, stop := startQueue(queue.Config{Tasks: []queue.Task{checkout}, Strict: true})
	defer stop()

	ctx := context.Background()
	for _, cents := range []int{500, 90000} {
		run := checkout.Run(q, fmt.Sprint("order-", cents))
		_, err := run.Start(ctx, nil, Order{Cents: cents}, nil)
		check(err)
		_, err = run.Signal(ctx, nil, reviewed.Event(fmt.Sprint("review-", cents), Approval{Granted: cents < 1000}))
		check(err)

		paid, err := run.Await(ctx)
		var failure *queue.RunError
		if errors.As(err, &failure) {
			fmt.Println(failure.State, "at", failure.Step)
			continue
		}
		check(err)
		fmt.Println("paid by", paid.ID)
	}
	// Output:
	// paid by ch_500
	// refund ch_90000
	// rolled_back at review
}

// A step sends one request for each parcel, and the responses are its result.
func ExampleNewHTTPEffect() {
	carrier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"parcel":%s}`, body)
	}))
	defer carrier.Close()

	type Parcel struct{ Grams int }
	type Label struct{ Parcel Parcel }
	label := queue.NewHTTPEffect[Parcel]("label", queue.Endpoint{URL: carrier.URL, KeyTTL: 24 * time.Hour}, nil)
	ship := &queue.Workflow[[]int, struct{}]{Name: "ship", Steps: []queue.Step{
		{Name: "labels", Do: label, Each: ".input", Payload: "{Grams: .item}"},
	}}
	q, _, stop := startQueue(queue.Config{Tasks: []queue.Task{ship}, Strict: true})
	defer stop()

	ctx := context.Background()
	run := ship.Run(q, "shipment-1")
	_, err := run.Start(ctx, nil, []int{250, 900}, nil)
	check(err)
	_, err = run.Await(ctx)
	check(err)
	status, err := run.Status(ctx)
	check(err)
	fmt.Println(queue.Result[[]Label](status, "labels"))
	// Output: [{{250}} {{900}}] <nil>
}

func ExamplePeriodic() {
	slots := make(chan queue.Slot, 100)
	report := queue.NewEffect("report", func(_ context.Context, t queue.Ticket[queue.Slot]) error {
		slots <- t.Payload
		return nil
	}, nil)
	_, _, stop := startQueue(queue.Config{Periodic: []queue.Periodic{{Name: "heartbeat", Cron: "@every 1s", Do: report}}})
	defer stop()
	fmt.Println((<-slots).Name)
	// Output: heartbeat
}
