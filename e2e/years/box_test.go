//go:build long

package years

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/effects"
	"comanda/relay"
	"comanda/relay/config"
	"comanda/relay/upkeep"
	"comanda/schema"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/crashdisk"
	"comanda/store/outbox"
)

// gateway honours a key for a day, loses every seventh answer, and counts the refunds that it has made of each order.
type gateway struct {
	mu      sync.Mutex
	sends   int
	keys    map[string]time.Time
	refunds map[string]int
}

func (g *gateway) Key(o outbox.Outgoing) string {
	return fmt.Sprint(o.Shop, o.EffectKey, "#", o.Retired)
}

func (g *gateway) Request(_ context.Context, o outbox.Outgoing) (outbox.Request, error) {
	return outbox.Request{Key: g.Key(o), Body: []byte(o.AggregateID)}, nil
}

func (g *gateway) Send(_ context.Context, l outbox.Request) outbox.Reply {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.keys[l.Key]) > oneDay {
		g.keys[l.Key] = time.Now()
		g.refunds[string(l.Body)]++
	}
	g.sends++
	if g.sends%7 == 0 {
		return outbox.Reply{Evidence: outbox.Unknown, Status: 409}
	}
	return outbox.Reply{Evidence: outbox.Happened, Status: 200, Receipt: "re-" + string(l.Body)}
}

func (g *gateway) Lookup(_ context.Context, o outbox.Outgoing) outbox.Finding {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.keys[o.Key].IsZero() {
		return outbox.Finding{Lookup: outbox.Absent, Status: 404}
	}
	return outbox.Finding{Lookup: outbox.Found, Status: 200, Receipt: "re-" + o.AggregateID}
}

// box is a shop's computer with the real relay, in simulated time.
type box struct {
	oldShop
	path    string
	steps   []schema.Step
	gateway *gateway
	skew    atomic.Int64 // of the wall clock, in nanoseconds
	holder  *outbox.Holder
	runner  *relay.Runner
}

// options are those of a new boot.
func (b *box) options(vfs string) db.Options {
	time.Sleep(time.Minute)
	booted := time.Now()
	opt := db.Options{Readers: 1, VFS: vfs,
		Now:          func() time.Time { return time.Now().Add(time.Duration(b.skew.Load())) },
		Boot:         func() (string, int64) { return booted.String(), time.Since(booted).Milliseconds() },
		Synchronised: func() (bool, error) { return b.skew.Load() == 0, nil },
		Steps:        func() ([]schema.Step, error) { return b.steps, nil }}
	if vfs == "" { // the real disk loses no power
		opt.Synchronous = "OFF"
	}
	return opt
}

func (b *box) start(vfs string) {
	b.t.Helper()
	ctx := b.t.Context()
	db, err := store.Open(ctx, b.path, b.options(vfs))
	b.must(err)
	b.db = db
	b.holder, err = b.db.NewHolder(ctx, 4)
	b.must(err)
	b.runner = relay.NewRunner(relay.Options{Settings: config.Settings{DB: b.db, Holder: b.holder, SeededJitter: true,
		Effects: config.Effects{outbox.TicketIssueRefund: effects.IssueRefund{}, outbox.TicketInventorySync: effects.InventorySync{}}},
		Remotes: []config.Remote{{Name: outbox.LedgerRefund, Address: oldGateway, Client: b.gateway, Timeout: time.Second,
			KeyTTL: oneDay, CanLookup: true, LookupGrace: time.Minute}}})
	boot := upkeep.Arrive(ctx, b.db, b.holder, "box", false, slog.New(slog.DiscardHandler))
	boot.Before(ctx, func(string) {})
	boot.Run(ctx)
	b.must(b.db.Damage())
}

func (b *box) stop() {
	b.must(b.db.Depart(b.t.Context(), b.holder))
	b.must(b.holder.Close())
	b.must(b.db.Close())
}

// drain runs the relay until no ticket is on the rail.
func (b *box) drain() error {
	for range 100 {
		if _, err := b.runner.RunOnce(b.t.Context()); err != nil {
			return err
		}
		open, err := b.db.Query(b.t.Context(), `SELECT 1 FROM outbox WHERE status = 'pending' UNION ALL SELECT 1 FROM outbox WHERE status = 'processing'`)
		if err != nil || len(open.Rows) == 0 {
			return err
		}
		time.Sleep(time.Minute)
	}
	return context.DeadlineExceeded
}

// cutPower does work on a disk that loses power after so many operations, or else at the work's end. It leaves the files
// as that cut would, and reports whether the work was cut short.
func (b *box) cutPower(r *rand.Rand, operations int, work func() error) (interrupted bool) {
	b.stop()
	synced, err := os.ReadFile(b.path)
	b.must(err)
	disk, err := crashdisk.New()
	b.must(err)
	defer disk.Reset(0)
	b.start(disk.VFS())
	disk.Break(func(op crashdisk.Op) (v crashdisk.Verdict) {
		if op.Kind != crashdisk.Read {
			operations--
			if operations < 0 {
				v.Code = crashdisk.WriteError
			}
		}
		return v
	})
	interrupted = work() != nil
	state := crashdisk.NewState(map[string]crashdisk.Content{filepath.Base(b.path): synced})
	for _, op := range slices.DeleteFunc(disk.Log(), func(op crashdisk.Op) bool { return op.Kind == crashdisk.SyncFailed }) {
		state.Do(op)
	}
	left := state.Image(crashdisk.Cuts[r.IntN(len(crashdisk.Cuts))], r)
	locks, _ := filepath.Glob(b.path + ".relay-*")
	for _, lock := range locks {
		left[filepath.Base(lock)], _ = os.ReadFile(lock)
	}
	_, _, _, _ = b.holder.Close(), b.db.Close(), os.Remove(b.path+"-wal"), os.Remove(b.path+"-shm")
	for name, body := range left {
		b.must(os.WriteFile(filepath.Join(filepath.Dir(b.path), name), body, 0o600))
	}
	return interrupted
}
