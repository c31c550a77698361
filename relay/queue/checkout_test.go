package queue_test

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func TestManualHasThisCheckout(t *testing.T) {
	source := string(must(os.ReadFile("checkout_test.go")))
	source = regexp.MustCompile(`(?m)^\ttestrun\.Slow.*\n`).ReplaceAllString(source, "") // a reader's own test has no such line
	block := regexp.MustCompile("(?s)```go\n((?:type Order|func TestCheckout).*?)```")
	for _, page := range []string{"go.md", "go.es.md"} {
		blocks := block.FindAllStringSubmatch(string(must(os.ReadFile("../../handlers/manual/"+page))), -1)
		if len(blocks) != 2 || !strings.HasSuffix(source, blocks[0][1]+"\n"+blocks[1][1]) {
			t.Errorf("%s must have the rest of this file, in two blocks", page)
		}
	}
}

type Order struct {
	Customer string `json:"customer"`
	SKU      string `json:"sku"`
	Cents    int    `json:"cents"`
}

// change runs an UPDATE that returns a number, and rejects the step if that matches no row.
func change(ctx context.Context, tx *sql.Tx, update string, args ...any) (n int, err error) {
	err = tx.QueryRowContext(ctx, update, args...).Scan(&n)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, queue.ErrPermanent
	}
	return n, err
}

var checkout = queue.Define("checkout", func(f queue.Flow[Order]) queue.Handle[int] {
	queue.DoTx(f, "charge", func(c queue.Call[Order], tx *sql.Tx) (charged int, err error) {
		const update = `UPDATE my_wallets SET cents = cents - $1 WHERE customer = $2 AND cents >= $1 RETURNING $1`
		return change(c, tx, update, c.Input.Cents, c.Input.Customer)
	}).UndoTx(func(c queue.Call[Order], tx *sql.Tx, charged int) error {
		_, err := change(c, tx, `UPDATE my_wallets SET cents = cents + $1 WHERE customer = $2 RETURNING cents`, charged, c.Input.Customer)
		return err
	})
	return queue.DoTx(f, "take", func(c queue.Call[Order], tx *sql.Tx) (left int, err error) {
		return change(c, tx, `UPDATE my_stock SET units = units - 1 WHERE sku = $1 AND units > 0 RETURNING units`, c.Input.SKU)
	}).Pivot()
})

func TestCheckout(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		box := open(comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{checkout}, Strict: true}})
		_, err := box.DB().Exec(`CREATE TABLE my_wallets AS SELECT 'c1' AS customer, 1000 AS cents;
			CREATE TABLE my_stock AS SELECT 'mug' AS sku, 1 AS units`)
		check(err)
		for _, key := range []string{"last-mug", "sold-out"} {
			_, err := checkout.Run(box.Queue(), key).Start(t.Context(), nil, Order{Customer: "c1", SKU: "mug", Cents: 300}, nil)
			check(err)
			box.Drain()
		}
		box.Require("last-mug", "completed")
		box.Require("sold-out", "rolled_back")
		var cents, units int
		check(box.DB().QueryRow(`SELECT cents, units FROM my_wallets, my_stock`).Scan(&cents, &units))
		if cents != 700 || units != 0 {
			t.Errorf("%d cents and %d mugs are left", cents, units)
		}
	})
}
