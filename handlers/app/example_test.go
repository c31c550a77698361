package app_test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"comanda/handlers/app"
	"comanda/relay/queue"
)

type Mail struct {
	To string `json:"to"`
}

var welcome = queue.NewEffect("user.created", sendWelcome, &queue.EffectOptions{AtLeastOnce: true})

func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	comanda, err := app.Open(ctx, app.Env{Queue: queue.Config{Tasks: []queue.Task{welcome}}}, "serve")
	check(err)
	q := comanda.Queue()
	db := q.SQLite()
	_, err = db.Exec(`CREATE TABLE IF NOT EXISTS my_users (id TEXT PRIMARY KEY, email TEXT NOT NULL UNIQUE)`)
	check(err)
	http.HandleFunc("PUT /users/{id}", func(w http.ResponseWriter, r *http.Request) {
		if err := signUp(r.Context(), q, db, r.PathValue("id"), r.FormValue("email")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	go func() { check(http.ListenAndServe("127.0.0.1:3000", nil)) }()
	check(comanda.Run(ctx))
}

// signUp saves a user and the ticket for a welcome mail, or neither.
func signUp(ctx context.Context, q *queue.Queue, db *sql.DB, id, email string) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	added, err := welcome.Add(ctx, q, tx, queue.Ticket[Mail]{Key: "welcome:" + id, AggregateID: id, Payload: Mail{To: email}})
	if err != nil || !added { // the same request again adds nothing
		return err
	}
	if _, err := tx.ExecContext(ctx, `INSERT INTO my_users VALUES ($1, $2)`, id, email); err != nil {
		return err
	}
	return tx.Commit()
}

// sendWelcome may be called again for one ticket, so it passes the key on.
func sendWelcome(ctx context.Context, t queue.Ticket[Mail]) error {
	body, err := json.Marshal(t.Payload)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, "POST", os.Getenv("MAIL_URL"), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Idempotency-Key", t.Key)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	switch res.StatusCode {
	case http.StatusOK, http.StatusNoContent:
		return nil
	case http.StatusUnprocessableEntity:
		return fmt.Errorf("%w: no such mailbox", queue.ErrPermanent)
	}
	return fmt.Errorf("the mail service says %s", res.Status)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
