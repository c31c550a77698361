package outbox

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/platform"
)

// watermarksPerSecond bounds the cost under load. The last commits before a kill may lack a watermark, but not a witness line.
const watermarksPerSecond = 20

// behindWatermark reports whether an older copy was written over the file. The watermarks are read before the snapshot, since
// another process may commit and watermark in between.
func (d *DB) behindWatermark(ctx context.Context) (behind bool) {
	if platform.IsWatermarkRestored(d.Path()) {
		return true
	}
	all := platform.Watermarks(d.Path())
	if len(all) == 0 {
		return false
	}
	_ = d.View(ctx, func(tx *Tx) error { // other checks report a file that can't be read
		seq, err := tx.sql.CommittedSeq()
		if err != nil {
			return err
		}
		behind = seq < slices.Max(all)
		return nil
	})
	return behind
}

// watermarkOnCommit watermarks the file with the state before this transaction.
func (tx *Tx) watermarkOnCommit() error {
	seq, err := tx.sql.CommittedSeq()
	if err != nil {
		return err
	}
	tx.sql.OnCommit(func() { platform.SetWatermark(tx.db.Path(), seq) })
	return nil
}

// recordCommits has each commit noted outside the file's bytes: in h's witness line, and in a watermark.
func (d *DB) recordCommits(h *Holder) {
	if d.OnServer() {
		return
	}
	h.watermark.begin(d.Path())
	var pace watermarkPace
	d.OnSeq(func(seq int64) {
		h.testify(seq)
		if d.movedIn.Load() && pace.allow() {
			h.watermark.set(seq)
		}
	})
}

// backgroundWatermark keeps the watermark's system calls out of a commit's latency: see BenchmarkWatermark.
type backgroundWatermark struct {
	pending atomic.Int64 // the sequence number to set, or 0

	mu        sync.Mutex
	watermark *platform.Watermark // nil before begin and after end
}

func (b *backgroundWatermark) begin(path string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watermark = platform.NewWatermark(path)
}

func (b *backgroundWatermark) set(seq int64) {
	b.pending.Store(seq)
	go b.flush()
}

func (b *backgroundWatermark) flush() {
	b.mu.Lock()
	defer b.mu.Unlock()
	seq := b.pending.Swap(0)
	if seq > 0 && b.watermark != nil {
		b.watermark.Set(seq)
	}
}

// end sets a pending watermark. Nothing is written after its return.
func (b *backgroundWatermark) end() {
	b.flush()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watermark = nil
}

// watermarkPace is a token bucket for one second's watermarks. It spares a program on package queue a module.
type watermarkPace struct {
	mu     sync.Mutex
	fullAt time.Time
}

func (p *watermarkPace) allow() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	debt := max(0, p.fullAt.Sub(now)) + time.Second/watermarksPerSecond
	if debt > time.Second {
		return false
	}
	p.fullAt = now.Add(debt)
	return true
}
