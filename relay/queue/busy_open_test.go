package queue_test

import (
	"log/slog"
	"testing"
	"time"

	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
)

// No read fits into a nanosecond, which stands for a machine that is too busy for the usual limit.
func TestOpenOutlastsTheReadTimeout(t *testing.T) {
	path := storetest.Path(t)
	busy := db.Options{ReadFor: time.Nanosecond}

	db, err := store.Open(t.Context(), path, busy)
	noError(t, err)
	noError(t, db.Close())

	config := queue.Config{Database: path, Tasks: []queue.Task{nothing[int]("mail")}, Logger: slog.New(slog.DiscardHandler)}
	q, err := queue.OpenOn(t.Context(), config, busy)
	noError(t, err)
	noError(t, q.Close())
}
