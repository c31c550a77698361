package comandatest_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
)

// signUp is the application under test. It saves a user and the ticket for a welcome mail, or neither.
func signUp(db *sql.DB, user string) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`CREATE TABLE IF NOT EXISTS my_users (id TEXT PRIMARY KEY); INSERT INTO my_users VALUES ($1)`, user); err != nil {
		return err
	}
	welcome := enqueue.Ticket{Type: "user.created", Key: "welcome:" + user, AggregateID: user}
	if _, err := (enqueue.Outbox{}).Add(context.Background(), tx, welcome); err != nil {
		return err
	}
	return tx.Commit()
}

// A mail service is down at first, and the retry gets through.
func Example() {
	t := newExampleT() // in a test, this is its *testing.T
	defer t.end()

	status := http.StatusInternalServerError
	box := comandatest.Open(t, comandatest.Options{
		Settings: `effect.user.created = { url = "https://mail.example/welcome", delivery = "at-least-once" }`,
		Services: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }),
	})
	if err := signUp(box.DB(), "ana"); err != nil {
		t.Fatal(err)
	}
	box.Drain()
	fmt.Println(box.Ticket("welcome:ana").Status)

	status = http.StatusNoContent
	box.Advance(time.Minute)
	box.RequireDone("welcome:ana")
	fmt.Println(box.Ticket("welcome:ana").Attempts, "attempts")
	// Output:
	// pending
	// 2 attempts
}

// A declined card frees the stock that was reserved.
func ExampleBox_Run() {
	t := newExampleT()
	defer t.end()

	charge := queue.NewEffect("charge", func(context.Context, queue.Ticket[struct{}]) error { return queue.ErrPermanent }, nil)
	services := http.NewServeMux()
	services.HandleFunc("stock.example/reserve", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id":"r-17"}`) })
	services.HandleFunc("stock.example/free", func(http.ResponseWriter, *http.Request) {})
	box := comandatest.Open(t, comandatest.Options{
		Settings: `
			effect.reserve = { url = "https://stock.example/reserve", key-ttl = "24h" }
			effect.free    = { url = "https://stock.example/free", key-ttl = "24h" }
			workflow.checkout.step = [
				{ name = "reserve", effect = "reserve", undo = "free", undo-payload = "{reservation: .result.id}" },
				{ name = "charge", effect = "charge", after = ["reserve"] },
			]`,
		Services: services,
		Queue:    queue.Config{Tasks: []queue.Task{charge}},
	})
	box.Add(enqueue.Ticket{Type: "checkout", Key: "checkout:1", AggregateID: "cart-1"})
	box.Drain()

	run := box.Run("checkout:1")
	fmt.Println(run.State, "after", run.FailedStep)
	fmt.Println(box.Tickets("free")[0].Payload)
	// Output:
	// rolled_back after charge
	// {"reservation":"r-17"}
}

func ExampleBox_Advance() {
	t := newExampleT()
	defer t.end()

	report := queue.NewEffect("report", func(_ context.Context, slot queue.Ticket[json.RawMessage]) error {
		fmt.Printf("%s\n", slot.Payload)
		return nil
	}, nil)
	box := comandatest.Open(t, comandatest.Options{
		Queue: queue.Config{Periodic: []queue.Periodic{{Name: "nightly", Cron: "0 3 * * *", Do: report}}},
		Now:   time.Date(2030, time.January, 1, 12, 0, 0, 0, time.UTC),
	})
	box.Advance(3 * 24 * time.Hour)
	// Output:
	// {"name":"nightly","slot":"2030-01-02T03:00:00Z"}
	// {"name":"nightly","slot":"2030-01-03T03:00:00Z"}
	// {"name":"nightly","slot":"2030-01-04T03:00:00Z"}
}

// A service that honours no keys loses its response, so an operator must say what has happened.
func ExampleBox_Command() {
	t := newExampleT()
	defer t.end()

	box := comandatest.Open(t, comandatest.Options{
		Settings: `effect.pay = { url = "https://bank.example/pay", key-ttl = "0s" }`,
		Services: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }),
	})
	box.Add(enqueue.Ticket{Type: "pay", Key: "pay:1", AggregateID: "invoice-1"})
	box.Drain()
	box.Require("pay:1", "review")

	if _, err := box.Command("tickets", "resolve", fmt.Sprint(box.Ticket("pay:1").ID), "--happened", "--reason", "it is on the statement"); err != nil {
		t.Fatal(err)
	}
	fmt.Println(box.Ticket("pay:1").Status)
	// Output: done
}

// A function is called again if the process dies before its success is on disk.
func ExampleBox_CrashAt() {
	t := newExampleT()
	defer t.end()

	pay := queue.NewEffect("pay", func(_ context.Context, payment queue.Ticket[struct{}]) error {
		fmt.Println("called with", payment.Key)
		return nil
	}, nil)
	box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{pay}}})
	box.Add(enqueue.Ticket{Type: "pay", Key: "pay:1", AggregateID: "invoice-1"})
	box.CrashAt("effect.after_send", 1)
	box.Drain()
	box.RequireDone("pay:1")
	// Output:
	// called with pay:1
	// called with pay:1
}
