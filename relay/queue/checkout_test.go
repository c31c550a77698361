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

// change runs an UPDATE, and rejects the step if that matches no row.
func change(ctx context.Context, tx *sql.Tx, update string, args ...any) (struct{}, error) {
	err := tx.QueryRowContext(ctx, update+" RETURNING 1", args...).Scan(new(int))
	if errors.Is(err, sql.ErrNoRows) {
		return struct{}{}, queue.ErrPermanent
	}
	return struct{}{}, err
}

var charge = queue.NewTxEffect("wallet.charge", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[Order]) (struct{}, error) {
	const update = `UPDATE my_wallets SET cents = cents - $1 WHERE customer = $2 AND cents >= $1`
	return change(ctx, tx, update, t.Payload.Cents, t.Payload.Customer)
}, nil)

var refund = queue.NewTxEffect("wallet.refund", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[Order]) (struct{}, error) {
	return change(ctx, tx, `UPDATE my_wallets SET cents = cents + $1 WHERE customer = $2`, t.Payload.Cents, t.Payload.Customer)
}, nil)

var take = queue.NewTxEffect("stock.take", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[Order]) (struct{}, error) {
	return change(ctx, tx, `UPDATE my_stock SET units = units - 1 WHERE sku = $1 AND units > 0`, t.Payload.SKU)
}, nil)

var checkout = &queue.Workflow[Order, struct{}]{Name: "checkout", Steps: []queue.Step{
	{Name: "charge", Do: charge, Undo: refund, UndoPayload: ".input"},
	{Name: "take", After: []string{"charge"}, Do: take, Pivot: true},
}}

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
