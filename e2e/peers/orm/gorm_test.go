// Package orm tests comanda beside GORM, which the main module must not require.
package orm

import (
	"database/sql"
	"path/filepath"
	"testing"

	"gorm.io/driver/sqlite"
	"gorm.io/gorm"

	"comanda/relay/queue"
)

type order struct {
	ID     int
	Status string
}

// The driver is the one that reference-go.md names in place of glebarez. It needs no cgo.
func TestGORMStartsARunInItsTransaction(t *testing.T) {
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	db, err := sql.Open("sqlite", filepath.Join(dir, "app.db")+"?_journal_mode=WAL&_busy_timeout=10000&_txlock=immediate")
	check(db, err)
	defer db.Close()
	orm, err := gorm.Open(sqlite.New(sqlite.Config{Conn: db}))
	check(orm, err)
	check(nil, orm.AutoMigrate(&order{}))
	check(db.Exec(`CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT, aggregate_id TEXT NOT NULL,
		effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE)`))

	pay := queue.Define("pay", func(f queue.Flow[int]) queue.Handle[struct{}] {
		return queue.DoTx(f, "mark", func(c queue.Call[int], tx *sql.Tx) (struct{}, error) {
			inTx := orm.WithContext(c)
			inTx.Statement.ConnPool = tx
			return struct{}{}, inTx.Model(&order{ID: c.Input}).Update("status", "paid").Error
		})
	})
	q, err := queue.Open(t.Context(), queue.Config{Database: filepath.Join(dir, "comanda.db"), AppDB: db, Tasks: []queue.Task{pay}})
	check(q, err)
	defer q.Close()
	q.Start()

	var placed order
	check(nil, orm.Transaction(func(tx *gorm.DB) error {
		check(nil, tx.Create(&placed).Error)
		_, err := pay.Run(q, "order-1").Start(t.Context(), tx.Statement.ConnPool.(*sql.Tx), placed.ID, nil)
		return err
	}))
	check(pay.Run(q, "order-1").Await(t.Context()))
	check(nil, orm.First(&placed).Error)
	if placed.Status != "paid" {
		t.Errorf("the order is %q", placed.Status)
	}
}
