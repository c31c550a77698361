package queue_test

import (
	"context"
	"database/sql"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

func TestTxEffectCommitsDurably(t *testing.T) {
	file := func(settings string) string {
		return filepath.Join(t.TempDir(), "own.db") + "?_busy_timeout=60000" + settings
	}
	type pool struct {
		address, query, own, inside string
		warnings                    int
	}
	pools := []pool{
		{file("&_pragma=journal_mode(WAL)&_pragma=synchronous(NORMAL)"), `PRAGMA synchronous`, "1", "2", 0},
		{file("&_pragma=journal_mode(WAL)&_pragma=synchronous(OFF)"), `PRAGMA synchronous`, "0", "2", 1},
		{file("&_pragma=journal_mode(WAL)&_pragma=synchronous(EXTRA)"), `PRAGMA synchronous`, "3", "3", 0},
		{file(""), `PRAGMA synchronous`, "2", "3", 0},
	}
	if pgtest.On() {
		pools = []pool{{pgtest.URL(t) + "&synchronous_commit=off", `SHOW synchronous_commit`, "off", "on", 1}}
	}
	for _, p := range pools {
		db := openOwn(t, p.address)
		db.SetMaxOpenConns(1)
		flow := oneStep(queue.NewTxEffect("read", func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[int]) (level string, err error) {
			err = tx.QueryRowContext(ctx, p.query).Scan(&level)
			return level, err
		}, nil))
		log := must(os.Create(filepath.Join(t.TempDir(), "log")))
		t.Cleanup(func() { noError(t, log.Close()) })
		logger := slog.New(slog.NewTextHandler(log, nil))
		q := open(t, queue.Config{Database: storetest.Path(t), AppDB: db, Tasks: []queue.Task{flow}, Logger: logger})
		q.Start()
		run := flow.Run(q, "1")
		must(run.Start(t.Context(), nil, 0, nil))
		inside := must(run.Await(t.Context()))

		var after string
		noError(t, db.QueryRow(p.query).Scan(&after))
		warnings := strings.Count(string(must(os.ReadFile(log.Name()))), "a power cut can undo")
		if inside != p.inside || after != p.own || warnings != p.warnings {
			t.Errorf("%v inside the step, %s after it, and %d warnings, want %+v", inside, after, warnings, p)
		}
	}
}
