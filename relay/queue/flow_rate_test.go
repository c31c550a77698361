package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/relay/queue"
)

// checkoutInSteps is the manual's checkout without Define.
func checkoutInSteps() *queue.Workflow[Order, int] {
	effect := func(name, update string, args func(Order) []any) queue.Task {
		return queue.NewTxEffect("my."+name, func(ctx context.Context, tx *sql.Tx, t queue.Ticket[Order]) (int, error) {
			return change(ctx, tx, update, args(t.Payload)...)
		}, nil)
	}
	money := func(o Order) []any { return []any{o.Cents, o.Customer} }
	charge := effect("charge", `UPDATE my_wallets SET cents = cents - $1 WHERE customer = $2 AND cents >= $1 RETURNING $1`, money)
	refund := effect("refund", `UPDATE my_wallets SET cents = cents + $1 WHERE customer = $2 RETURNING cents`, money)
	take := effect("take", `UPDATE my_stock SET units = units - 1 WHERE sku = $1 AND units > 0 RETURNING units`, func(o Order) []any { return []any{o.SKU} })
	return &queue.Workflow[Order, int]{Name: "checkout", Output: ".steps.take", Steps: []queue.Step{
		{Name: "charge", Do: charge, Undo: refund, UndoPayload: ".input"},
		{Name: "take", After: []string{"charge"}, Do: take, Pivot: true},
	}}
}

// openShop returns a function that makes one purchase.
func openShop(t testing.TB, w *queue.Workflow[Order, int]) (q *queue.Queue, buy func()) {
	q = must(queue.Open(t.Context(), queue.Config{Database: filepath.Join(t.TempDir(), "q.db"), Tasks: []queue.Task{w}, Logger: slog.New(slog.DiscardHandler)}))
	t.Cleanup(func() { check(q.Close()) })
	must(q.SQLite().Exec(`CREATE TABLE my_wallets AS SELECT 'c1' AS customer, 1000000000 AS cents; CREATE TABLE my_stock AS SELECT 'mug' AS sku, 1000000 AS units`))
	q.Start()
	var runs atomic.Int64
	return q, func() {
		run := w.Run(q, fmt.Sprint(runs.Add(1)))
		must(run.Start(t.Context(), nil, Order{Customer: "c1", SKU: "mug", Cents: 300}, nil))
		must(run.Await(t.Context()))
	}
}

// A slow machine may end a shared transaction between the two functions, so the best of several runs counts.
func TestManualsCheckoutTakesTwoCommits(t *testing.T) {
	q, buy := openShop(t, checkout)
	fewest := int64(100)
	for i := 0; i < 100 && fewest > 2; i++ {
		before := queue.Commits(q)
		buy()
		fewest = min(fewest, queue.Commits(q)-before)
	}
	if fewest != 2 {
		t.Errorf("a run takes %d commits", fewest)
	}
}

// It reports the rate of the manual's checkout as a ratio to the same in Steps. They take turns of 64 runs.
func BenchmarkDefine(b *testing.B) {
	for _, clients := range []int{1, 16} {
		b.Run(fmt.Sprint(clients, " clients"), func(b *testing.B) {
			_, defined := openShop(b, checkout)
			_, inSteps := openShop(b, checkoutInSteps())
			var took [2]time.Duration
			for b.Loop() {
				for i, buy := range []func(){defined, inSteps} {
					began := time.Now()
					var all sync.WaitGroup
					for range clients {
						all.Go(func() {
							for range 64 / clients {
								buy()
							}
						})
					}
					all.Wait()
					took[i] += time.Since(began)
				}
			}
			b.ReportMetric(took[1].Seconds()/took[0].Seconds(), "ratio")
		})
	}
}
