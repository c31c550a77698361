package whole

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"comanda/handlers/shop/triage"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/repair"
)

// The benchmarks have their full sizes with COMANDA_TEST=full.

// For the benchmarks of uploads. Package offsite imports this one, so those are in the external test package.
var (
	GrownFile  = grownFile
	SellBeside = sellBeside
	PeakOf     = peakOf
)

// grownFile is a shop's file of about a size. Its bulk is short rows with an index, which a backup must check.
func grownFile(b *testing.B, megabytes int) string {
	path := filepath.Join(b.TempDir(), "comanda.db")
	check(must(store.Open(b.Context(), path, db.Options{})).Close())
	client := storetest.Client(b, path)
	defer client.Close()
	must(client.Exec(`CREATE TABLE bulk (name TEXT UNIQUE, body BLOB)`))
	for i := 0; must(os.Stat(path)).Size() < int64(megabytes)*1e6; i++ {
		must(client.Exec(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4000)
			INSERT INTO bulk SELECT printf('%09d', $1 * 4000 + i), randomblob(200) FROM n`, i))
		must(client.Exec(`PRAGMA wal_checkpoint(TRUNCATE)`))
	}
	return path
}

func BenchmarkSaleDuringBackups(b *testing.B) {
	database := must(store.Open(b.Context(), grownFile(b, testrun.FullSize(5, 50)), db.Options{}))
	defer database.Close()
	k := NewKeeper(database, nil, 1, db.Options{})
	check(k.SetKey(b.Context(), publicKey, "test"))
	stick := must(os.MkdirTemp("/dev/shm", "comanda-stick-")) // on the shop's own disk, a sale would wait for the backup's sync
	defer os.RemoveAll(stick)
	check(k.Choose(b.Context(), stick, "test"))
	sellBeside(b, database, func() { check(k.WriteNow(b.Context(), "test")) })
}

// sellBeside reports the latency of sales while one backup follows the other.
func sellBeside(b *testing.B, db *store.DB, backUp func()) {
	ctx, stop := context.WithCancel(b.Context())
	var writing sync.WaitGroup
	backups := 0
	writing.Go(func() {
		for ctx.Err() == nil {
			backUp()
			backups++
		}
	})
	var took []time.Duration
	director := &triage.Director{DB: db}
	for b.Loop() {
		var cart till.Cart
		check(json.Unmarshal(fmt.Appendf(nil, `{"id":"%d","currency":"MXN","line_items":[{"name":"Bread","price":"10"}],"payments":[{"way":"cash"}]}`, len(took)), &cart))
		cart.Who = "test"
		began := time.Now()
		must(director.Sell(b.Context(), cart, ""))
		took = append(took, time.Since(began))
		time.Sleep(10 * time.Millisecond)
	}
	stop()
	writing.Wait()
	slices.Sort(took)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took[len(took)/2].Seconds()*1000, "p50-ms")
	b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
	b.ReportMetric(float64(backups), "backups")
}

// peakOf is the most memory that the process has while do runs, in MB.
func peakOf(do func()) float64 {
	debug.FreeOSMemory()
	check(os.WriteFile("/proc/self/clear_refs", []byte("5"), 0)) // the peak begins anew
	do()
	kib := regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(must(os.ReadFile("/proc/self/status")))[1]
	return must(strconv.ParseFloat(string(kib), 64)) * 1024 / 1e6
}

func BenchmarkRepairMemory(b *testing.B) {
	path := grownFile(b, testrun.FullSize(20, 1000))
	f := must(os.OpenFile(path, os.O_WRONLY, 0))
	middle := must(f.Stat()).Size() / 2 &^ 4095
	must(f.WriteAt(make([]byte, 4*4096), middle)) // so that the lost rows are looked for too
	check(f.Close())
	for b.Loop() {
		b.ReportMetric(peakOf(func() {
			must(store.Repair(b.Context(), repair.Request{File: path, Who: "test"}, db.Options{})).Remove()
		}), "repair-MB")
	}
}

func BenchmarkMemory(b *testing.B) {
	ctx, path := b.Context(), grownFile(b, testrun.FullSize(20, 1000))
	for b.Loop() {
		backupFile, to := filepath.Join(b.TempDir(), "shop"+Suffix), filepath.Join(b.TempDir(), "comanda.db")
		b.ReportMetric(peakOf(func() {
			c := must(Take(ctx, path, nil, db.Options{}))
			defer c.Close()
			check(c.Save(ctx, backupFile, publicKey, db.Options{}))
		}), "backup-MB")
		b.ReportMetric(peakOf(func() {
			f := must(os.Open(backupFile))
			defer f.Close()
			c := must(Open(ctx, f, secretKey, to, db.Options{}))
			defer c.Close()
			must(c.Install(ctx, backup.RestoreRequest{To: to, Who: "test"}, nil, db.Options{}))
		}), "restore-MB")
	}
}
