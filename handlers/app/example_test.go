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
	"comanda/handlers/ticket"
)

func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	comanda, err := app.Open(ctx, app.Env{Funcs: []app.Func{{Type: "user.created", Do: welcome, Delivery: app.AtLeastOnce}}}, "serve")
	check(err)
	db, err := sql.Open("sqlite", ticket.SQLiteDSN("comanda.db"))
	check(err)
	defer db.Close()
	_, err = db.Exec(`CREATE TABLE IF NOT EXISTS my_users (id TEXT PRIMARY KEY, email TEXT NOT NULL UNIQUE)`)
	check(err)
	http.HandleFunc("PUT /users/{id}", func(w http.ResponseWriter, r *http.Request) {
		if err := signUp(r.Context(), comanda, db, r.PathValue("id"), r.FormValue("email")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	go func() { check(http.ListenAndServe("127.0.0.1:3000", nil)) }()
	check(comanda.Run(ctx))
}

// signUp saves a user and the ticket for a welcome mail, or neither.
func signUp(ctx context.Context, comanda *app.Appliance, db *sql.DB, id, email string) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	payload, _ := json.Marshal(map[string]string{"to": email})
	added, err := comanda.Add(ctx, tx, ticket.Ticket{Type: "user.created", Key: "welcome:" + id, AggregateID: id, Payload: payload})
	if err != nil || !added { // the same request again adds nothing
		return err
	}
	if _, err := tx.ExecContext(ctx, `INSERT INTO my_users VALUES ($1, $2)`, id, email); err != nil {
		return err
	}
	return tx.Commit()
}

// welcome may be called again for one ticket, so it passes the key on.
func welcome(ctx context.Context, t ticket.Ticket) error {
	req, err := http.NewRequestWithContext(ctx, "POST", os.Getenv("MAIL_URL"), bytes.NewReader(t.Payload))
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
		return fmt.Errorf("%w: no such mailbox", ticket.ErrPermanent)
	}
	return fmt.Errorf("the mail service says %s", res.Status)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
