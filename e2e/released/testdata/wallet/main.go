// Wallet is an application with a transactional effect. The tests build it with a released library and with today's.
//
//	wallet QUEUE_FILE APP_DB CUSTOMER...
//
// It credits each customer, and prints the outcome. The customer "blocked" is rejected.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"

	"comanda/relay/queue"
)

type Credit struct {
	Customer string `json:"customer"`
	Cents    int    `json:"cents"`
}

var credit = queue.NewTxEffect("wallet.credit", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[Credit]) (string, error) {
	fmt.Println("called for", t.Payload.Customer)
	if t.Payload.Customer == "blocked" {
		return "", queue.ErrPermanent
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO wallet (customer, cents) VALUES ($1, $2)`, t.Payload.Customer, t.Payload.Cents)
	return "receipt of " + t.Payload.Customer, err
}, nil)

func main() {
	ctx := context.Background()
	db, err := openAppDB(os.Args[2])
	check(err)
	_, err = db.Exec(`CREATE TABLE IF NOT EXISTS wallet (customer TEXT NOT NULL, cents INTEGER NOT NULL)`)
	check(err)
	q, err := queue.Open(ctx, queue.Config{Database: os.Args[1], AppDB: db, Tasks: []queue.Task{credit}})
	check(err)
	q.Start()
	for _, customer := range os.Args[3:] {
		ticket := queue.Ticket[Credit]{Key: "credit:" + customer, AggregateID: customer, Payload: Credit{Customer: customer, Cents: 500}}
		_, err = credit.Add(ctx, q, nil, ticket)
		check(err)
		fmt.Println(customer, awaitEnd(ctx, q, ticket.Key))
	}
	check(q.Close())
	check(db.Close())
}

func openAppDB(name string) (*sql.DB, error) {
	if strings.HasPrefix(name, "postgres") {
		return sql.Open("pgx", name)
	}
	return sql.Open("sqlite", name+"?_pragma=busy_timeout(10000)")
}

func awaitEnd(ctx context.Context, q *queue.Queue, key string) string {
	for {
		ticket, err := q.Ticket(ctx, key)
		check(err)
		if ticket.State != "pending" && ticket.State != "processing" {
			return ticket.State
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
