package queue_test

import (
	"cmp"
	"context"
	"database/sql"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	_ "modernc.org/sqlite"

	"comanda/relay/queue"
)

const tables = `
CREATE TABLE IF NOT EXISTS users (id TEXT PRIMARY KEY, email TEXT NOT NULL UNIQUE);
CREATE TABLE IF NOT EXISTS comanda_outbox (
	id              INTEGER PRIMARY KEY AUTOINCREMENT,
	aggregate_id    TEXT NOT NULL,
	effect_type     TEXT NOT NULL,
	payload         TEXT NOT NULL,
	idempotency_key TEXT NOT NULL UNIQUE
)`

type Mail struct {
	To string `json:"to"`
}

var welcome = queue.NewHTTPEffect[Mail]("welcome", queue.Endpoint{URL: os.Getenv("MAIL_URL")}, &queue.EffectOptions{AtLeastOnce: true})

func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	db, err := sql.Open("sqlite", "app.db?_journal_mode=WAL&_synchronous=FULL&_busy_timeout=10000&_txlock=immediate")
	check(err)
	defer db.Close()
	_, err = db.Exec(tables)
	check(err)
	database := cmp.Or(os.Getenv("COMANDA_DB"), "comanda.db")
	q, err := queue.Open(ctx, queue.Config{Database: database, AppDB: db, Tasks: []queue.Task{welcome}, Strict: true})
	check(err)
	q.Start()

	http.HandleFunc("PUT /users/{id}", func(w http.ResponseWriter, r *http.Request) {
		if err := signUp(r.Context(), q, db, r.PathValue("id"), r.FormValue("email")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	go func() { check(http.ListenAndServe("127.0.0.1:3000", nil)) }()
	<-ctx.Done()
	check(q.Close())
}

// signUp saves a user and the ticket for a welcome mail, or neither.
func signUp(ctx context.Context, q *queue.Queue, db *sql.DB, id, email string) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	added, err := welcome.Add(ctx, q, tx, queue.Ticket[Mail]{Key: "welcome:" + id, AggregateID: id, Payload: Mail{To: email}})
	if err != nil {
		return err
	}
	if !added { // the request is a repeat
		return nil
	}
	if _, err := tx.ExecContext(ctx, `INSERT INTO users VALUES ($1, $2)`, id, email); err != nil {
		return err
	}
	return tx.Commit()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
