//go:build long

package years

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/shop/receipt"
	"comanda/handlers/shop/triage"
	"comanda/schema"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/restore"
)

const ordersADay = 8

// year is a box with its sender, which repeats an order until it is answered.
type year struct {
	box
	random      *rand.Rand
	answered    int // orders 0 to answered-1
	backups     string
	cuts, inJob int
}

// A year of orders, nightly pruning and backups, with power cuts, wrong clocks, upgrades and a restore, loses no order
// and doubles no refund. Tickets are kept for 90 days, so that their number levels off within it.
func TestYear(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		y := newYear(t)
		defer func() { _ = y.db.Close() }()
		sizes := map[int]size{}
		for day := 1; day <= 365; day++ {
			y.live(day)
			if day == 1 || day == 29 || day == 185 || day == 365 {
				sizes[day] = y.measure()
				t.Logf("day %3d: %+v", day, sizes[day])
			}
		}
		y.audit()
		half, end := sizes[185], sizes[365]
		whole, pruned := (sizes[29].file-sizes[1].file)/(28*ordersADay), (end.file-half.file)/(180*ordersADay)
		t.Logf("%d orders, %d refunds, %d power cuts (%d within a job); bytes an order: %d whole, %d for ever",
			y.answered, len(y.gateway.refunds), y.cuts, y.inJob, whole, pruned)
		if end.prunable > half.prunable*11/10 || pruned > whole/2 || end.heap > half.heap+1<<20 || end.resident > half.resident+32<<20 || y.inJob == 0 {
			t.Error("the file or the memory is not level, or no cut has hit a job")
		}
	})
}

func newYear(t *testing.T) *year {
	y := &year{random: rand.New(rand.NewPCG(1, 2)), backups: t.TempDir()}
	y.t, y.path, y.gateway = t, filepath.Join(t.TempDir(), "shop.db"), &gateway{keys: map[string]time.Time{}, refunds: map[string]int{}}
	steps, err := schema.Steps()
	y.must(err)
	// No file may have a higher version than the program. So its last steps become one, which frees three for upgrades.
	y.steps = steps[:len(steps)-3]
	for _, step := range steps[len(y.steps):] {
		y.steps[len(y.steps)-1].SQL += step.SQL
	}
	y.start("")
	y.setUp()
	y.update(func(tx *outbox.Tx) error {
		return prune.In(tx).SetRetention(prune.Retention{Nightly: true, BodiesDays: 30, TicketsDays: 90}, "test")
	})
	return y
}

// skews are the errors of the wall clock, by the day on which they begin.
var skews = map[int]time.Duration{50: 3650 * oneDay, 53: 0, 140: -29 * 365 * oneDay, 142: 0, 230: -time.Hour, 240: time.Hour, 250: 0}

func (y *year) live(day int) {
	night := time.Now().Add(oneDay)
	if skew, set := skews[day]; set {
		y.skew.Store(int64(skew))
	}
	if day%100 == 0 {
		y.upgrade(day)
	}
	if day == 215 {
		y.restore()
	}
	for i, job := range []func() error{func() error { return y.sell(day * ordersADay) }, y.drain, y.care} {
		if day%33 == 11*i {
			y.cuts++
			if y.cutPower(y.random, y.random.IntN(150), job) {
				y.inJob++
			}
			if i == 1 { // the gateway forgets its keys meanwhile
				time.Sleep(oneDay + time.Hour)
			}
			y.start("")
		}
		y.must(job())
	}
	y.wants(fmt.Sprintf(`SELECT count(*) FROM events WHERE length(body) = 0 AND 0 + order_id >= %d`, (day-28)*ordersADay), "0")
	if day%14 == 0 {
		_, err := y.series().Add(y.t.Context(), nil)
		y.must(err)
	}
	time.Sleep(time.Until(night))
}

func (y *year) series() backup.Series {
	return backup.Series{DB: y.db.Backups, Dir: y.backups, Keep: 2}
}

// orderOfYear is the nth order. Every second one is refunded.
func orderOfYear(n int) []byte {
	return oldOrder(fmt.Sprint("e-", n), fmt.Sprint(n), []string{"poor", "rich"}[n%2])
}

func (y *year) sell(upTo int) error {
	for ; y.answered < upTo; y.answered++ {
		if _, err := (&triage.Director{DB: y.db}).Triage(y.t.Context(), triage.Arrival{}, orderOfYear(y.answered)); err != nil {
			return err
		}
	}
	return nil
}

func (y *year) care() error {
	_, err := y.db.Retention.PruneNightly(y.t.Context(), receipt.Seal)
	return err
}

// upgrade starts a program that has one more schema step.
func (y *year) upgrade(day int) {
	y.stop()
	name := fmt.Sprint("day", day)
	y.steps = append(y.steps, schema.Step{Version: len(y.steps) + 1, Name: name, Checksum: fmt.Sprintf("%064d", day),
		SQL: fmt.Sprintf("ALTER TABLE outbox ADD COLUMN %[1]s TEXT;\nCREATE INDEX %[1]s ON outbox (%[1]s) WHERE %[1]s IS NOT NULL;", name)})
	y.start("")
}

// restore goes back to a backup that is days old. The sender then repeats the orders since.
func (y *year) restore() {
	latest, err := y.series().Latest(y.t.Context())
	y.must(err)
	y.stop()
	y.must(os.Remove(y.path))
	_, err = store.Restore(y.t.Context(), backup.RestoreRequest{From: latest.File, To: y.path, Machine: "box", Who: "test"}, y.options(""))
	y.must(err)
	y.start("")
	sold := y.answered
	y.answered = int(latest.Orders)
	y.must(y.sell(sold))
	y.update(func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("test"); return err })
}

// size is in bytes, but for the number of rows that pruning will take.
type size struct{ prunable, file, heap, resident int64 }

func (y *year) measure() (s size) {
	a, err := y.db.Query(y.t.Context(), `SELECT (SELECT count(*) FROM outbox) + (SELECT count(*) FROM attempts) + (SELECT sum(length(body) > 0) FROM events)`)
	y.must(err)
	file, err := os.Stat(y.path)
	y.must(err)
	debug.FreeOSMemory()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	pages, _ := os.ReadFile("/proc/self/statm") // SQLite's memory is not Go's; 0 on other systems
	_, _ = fmt.Sscan(string(pages), new(int64), &s.resident)
	return size{a.Rows[0][0].(int64), file.Size(), int64(memory.HeapAlloc), s.resident * int64(os.Getpagesize())}
}

// audit sends every order of the year again, and compares the file with the gateway.
func (y *year) audit() {
	for n := range y.answered {
		id := fmt.Sprint(n)
		answer, verdict := y.send(orderOfYear(n)), y.receipt(id).Verdict
		if answer.Status != triage.StatusDuplicate || y.gateway.refunds[id] != 1-n%2 || verdict.Code != []string{receipt.RefundedConfirmed, receipt.InventoryNotMoved}[n%2] {
			y.t.Errorf("order %s: %s, %d refunds, %s", id, answer.Status, y.gateway.refunds[id], verdict.Text)
		}
	}
	y.wants(`SELECT count(*) FROM epochs`, "1")
	y.sound()
}
