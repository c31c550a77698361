package console

import (
	"database/sql"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/views"
)

// Refunds and deliveries, a third each pending, dead and in review.
const sqlBacklog = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
	INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, seq)
	SELECT 'ORD-' || i, 'E' || i, 'C' || i, '21.54', 'MXN', 'tea', 'low', i % 2, iif(i % 2, 'inventory', 'refund'), 1, i FROM n;
	INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at, detail, seq)
	SELECT order_id, iif(credit_ok, 'inventory_sync', 'issue_refund'), '{"amount":21.54,"currency":"MXN"}', decision || ':' || order_id,
	CASE seq % 3 WHEN 0 THEN 'dead' WHEN 1 THEN 'review' ELSE 'pending' END, iif(seq % 3, NULL, 1), '422 Unprocessable Entity: no such order ' || order_id, seq FROM orders;
	UPDATE sequence SET value = (SELECT max(seq) FROM orders)`

// The pages of a bad day with 100,000 open tickets; with -short, just more than the pages read.
func BenchmarkBacklog(b *testing.B) {
	check := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	tickets := 100_000
	if testing.Short() {
		tickets = 6 * (views.MostOpen + 1)
	}
	db, err := store.Open(b.Context(), filepath.Join(b.TempDir(), "shop.db"), db.Options{Synchronous: "OFF"})
	check(err)
	defer db.Close()
	client, err := sql.Open("sqlite", db.Path())
	check(err)
	defer client.Close()
	_, err = client.Exec(sqlBacklog, tickets)
	check(err)
	check(db.Views.Index(b.Context(), views.IndexSet, nil))
	c, e, gate := New(Options{DB: db}), echo.New(), access.New(access.Options{DB: db})
	defer c.Close()
	gate.Mount(e, c.Routes(gate))
	server := httptest.NewServer(e)
	defer server.Close()
	for name, path := range map[string]string{"counter": "/", "attention": "/attention", "badge": "/manual", "all": "/rail/confirm?do=retry&all=1"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				res, err := http.Head(server.URL + path)
				if err != nil || res.StatusCode != http.StatusOK {
					b.Fatal(res, err)
				}
			}
		})
	}
}
