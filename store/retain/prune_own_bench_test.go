package retain

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

var benchTickets = flag.Int("tickets", 100_000, "how many tickets BenchmarkPruneOwn prunes, and a week of BenchmarkWeeksOfAnOutbox has")

// fill adds n done tickets after the id from, with the rows that the API and a send leave, by one statement a table.
// A key has 22 bytes, and neighbours in time are none in its order.
func fill(t testing.TB, client *sql.DB, effect string, from, n int, endedAt int64) {
	t.Helper()
	those := fmt.Sprintf(` FROM outbox WHERE id > %d`, from)
	for _, text := range []string{
		fmt.Sprintf(`WITH RECURSIVE ids(i) AS (SELECT CAST(%d AS BIGINT) + 1 UNION ALL SELECT i + 1 FROM ids WHERE i < %d)
		INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key, status, processed_at, seq, ended_seq, wire_key, wire_body, wire_head)
		SELECT i, 'user-' || (100000 + i * 7919 %% 900000), '%[3]s', '{"text":"%0200[4]d"}', '%[3]s:' || (100000 + i * 7919 %% 900000) || ':' || (1000000000 + i),
			'done', %[4]d, 1, 1, 'key-' || i, %[5]s, '{"method":"POST"}' FROM ids`, from, from+n, effect, endedAt, outboxtest.Blob(fmt.Sprintf("%0260d", 0))),
		`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, kind, target, number) SELECT id, 't', 1, 1, 'done', 'send', effect_type, 1` + those,
		`INSERT INTO ledger (effect_key, order_id, effect_type, status, how, seq) SELECT idempotency_key, aggregate_id, effect_type, 'done', 'remote', 3 * id` + those,
		`INSERT INTO operator_log (at, who, action, subject, detail, seq, act) SELECT 1, 'api', 'ticket added', 'ticket ' || id, idempotency_key, 1, 'ticket'` + those,
	} {
		_, err := client.Exec(text)
		noError(t, err)
	}
}

// BenchmarkWeeksOfAnOutbox prunes every night an outbox that keeps seven days, and prints by how much it grows for each
// ticket once the first have gone. -tickets 700000 is 100,000 a day.
func BenchmarkWeeksOfAnOutbox(b *testing.B) {
	pgtest.FileOnly(b, "only a file gives its pages back at once")
	const firstFull, days = 8, 14
	machine, path, daily := outboxtest.NewMachine(), migratedPath(b), *benchTickets/7
	db, client := open(b, path, machine.Options()), layer.Client(b, path)
	outboxtest.Update(b, db, func(tx *Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", Keep: 7 * day}}, "bench")
		return err
	})
	var sizes []int64
	for today := range days {
		fill(b, client, "mail", today*daily, daily, machine.Wall.UnixMilli())
		machine.Pass(day)
		_, err := db.PruneNightly(b.Context(), noSeal)
		noError(b, err)
		size, err := outbox.ReadNumber(b.Context(), db.outboxDB, views.SQLSize)
		noError(b, err)
		sizes = append(sizes, size)
	}
	b.ReportMetric(float64(sizes[days-1]-sizes[firstFull-1])/float64((days-firstFull)*daily), "B-remain/ticket")
	b.ReportMetric(float64(sizes[4]-sizes[0])/float64(4*daily), "B-whole/ticket")
}

// BenchmarkPruneOwn prunes -tickets at once. Beside it a ticket is added and made done every 20 ms, in two writes.
func BenchmarkPruneOwn(b *testing.B) {
	path := migratedPath(b)
	client := layer.Client(b, path)
	fill(b, client, "mail", 10_000_000, *benchTickets, 1) // a server's own ids begin at 1
	noError(b, client.Close())
	db := open(b, path, db.Options{})
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // Linux forgets the peak of the filling
	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	longest := make(chan time.Duration, 1)
	go func() { longest <- sendUntil(ctx, b, db) }()
	b.ResetTimer()
	r, err := db.Prune(ctx, Pruning{Retention: usualDays, Seal: noSeal, GiveWay: prune.GivesWay})
	b.StopTimer()
	stop()
	b.ReportMetric((<-longest).Seconds()*1000, "ms-longest-send")
	noError(b, err)
	b.ReportMetric(float64(r.Tickets), "tickets")
	status, _ := os.ReadFile("/proc/self/status")
	if peak := regexp.MustCompile(`VmHWM:\s*(\d+) kB`).FindSubmatch(status); peak != nil {
		kB, _ := strconv.ParseFloat(string(peak[1]), 64)
		b.ReportMetric(kB/1024, "MiB-peak")
	}
}

func sendUntil(ctx context.Context, b *testing.B, db *DB) (longest time.Duration) {
	for i := 0; ctx.Err() == nil; i++ {
		time.Sleep(20 * time.Millisecond)
		began := time.Now()
		var t outbox.Ticket
		err := db.Update(b.Context(), func(tx *Tx) (err error) {
			t, _, err = shop.Operator(tx.outboxTx).AddTicket(outbox.NewTicket{AggregateID: "user", EffectType: "push", Key: fmt.Sprint("push:", i), Payload: "{}"}, "api")
			return err
		})
		if err == nil {
			err = db.Update(b.Context(), func(tx *Tx) error { _, err := tx.Remember(t.ID, "push", "remote"); return err })
		}
		if err != nil {
			b.Error(err)
			break
		}
		longest = max(longest, time.Since(began))
	}
	return longest
}
