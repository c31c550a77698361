package prove

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/crashdisk"
	"comanda/store/platform"
	"comanda/store/wake"
)

// promise is an acknowledged order. It must survive any power cut from the disk's at-th operation on.
type promise struct {
	at      int
	order   string
	tickets []string
	settled bool // its effects too
}

// Appliance serves a lab file in this process, through the named SQLite VFS, until ctx ends. It calls opened with its
// address once it listens. An empty synchronous means the product's setting.
type Appliance func(ctx context.Context, file, vfs, synchronous string, opened func(base string) error) error

// laboratory runs the appliance on simulated disks that lose power or fail.
type laboratory struct {
	appliance   Appliance
	synchronous string // "" means the product's setting
	dir         string // scratch
	base        string // a closed file to begin with; "" for a new one
	prefix      string // of every order
}

// labDay is a day of orders on a disk that records every operation.
type labDay struct {
	laboratory
	disk   *crashdisk.Disk
	file   string
	start  map[string]crashdisk.Content
	client *harness.Client
	storm  *Storm // makes the orders' bodies

	mu       sync.Mutex
	promises []promise
}

// newDay puts the base, or nothing, on a new disk.
func (l laboratory) newDay(name string) (*labDay, error) {
	disk, err := crashdisk.New()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(l.dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	day := &labDay{laboratory: l, disk: disk, file: filepath.Join(dir, "day.db"), start: map[string]crashdisk.Content{}, client: harness.NewClient(), storm: NewStorm(nil, l.prefix)}
	if l.base == "" {
		return day, nil
	}
	if err := CopyFile(l.base, day.file); err != nil { // no process has it open
		return nil, err
	}
	body, err := os.ReadFile(day.file)
	day.start[filepath.Base(day.file)] = body
	return day, err
}

func (w *labDay) end() error {
	w.client.Close()
	return platform.RemoveAll(filepath.Dir(w.file))
}

// serve runs the appliance on the disk for as long as the work takes.
func (w *labDay) serve(ctx context.Context, work func(ctx context.Context, base string) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var worked sync.WaitGroup
	var wrong error
	err := w.appliance(ctx, w.file, w.disk.VFS(), w.synchronous, func(base string) error {
		worked.Go(func() {
			defer cancel()
			defer w.client.Close() // a server that stops waits 5 s for connections that never carried a request
			wrong = work(ctx, base)
		})
		return nil
	})
	cancel() // ends the work if the appliance has ended first
	worked.Wait()
	return errors.Join(wrong, err)
}

// cutPower records a day of orders. It then simulates every kind of power cut after every write, truncate, sync and removal,
// and audits the files that remain. It goes on with further days until howLong is over.
func (l laboratory) cutPower(ctx context.Context, howLong time.Duration) (*faultCounts, error) {
	t := &faultCounts{class: "faults.power"}
	deadline := time.Now().Add(howLong)
	for round := 0; round == 0 || time.Now().Before(deadline); round++ {
		day, err := l.newDay(fmt.Sprint("day", round))
		if err != nil {
			return t, err
		}
		if err := day.live(ctx, uint64(round)); err != nil {
			return t, err
		}
		if err := day.cutEverywhere(ctx, t, uint64(round), deadline); err != nil {
			return t, err
		}
		if err := day.end(); err != nil {
			return t, err
		}
	}
	return t, nil
}

// live sends the day's orders: alone and side by side, some of them twice, with a restart halfway.
func (w *labDay) live(ctx context.Context, seed uint64) error {
	r := rand.New(rand.NewPCG(seed, 7))
	for half := range 2 {
		err := w.serve(ctx, func(ctx context.Context, base string) error {
			if err := w.client.Credit(ctx, base, w.storm.rich(), "50000.00"); err != nil {
				return err
			}
			var wrong []error
			for i := range 6 {
				order := fmt.Sprintf("%sP%d-%d-%d", w.prefix, seed, half, i)
				wrong = append(wrong, w.insist(ctx, base, order, w.storm.body(order, r)))
			}
			wrong = append(wrong, w.together(ctx, base, fmt.Sprintf("%sT%d-%d", w.prefix, seed, half), r))
			return errors.Join(append(wrong, w.settle(ctx))...)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// insist sends an order and returns an error unless it is answered with 200.
func (w *labDay) insist(ctx context.Context, base, order, body string) error {
	a, err := w.post(ctx, base, order, body)
	if err == nil && a.Code != 200 {
		err = fmt.Errorf("order %s: expected 200, found %s", order, a)
	}
	return err
}

// post sends an order; a 200 is a promise.
func (w *labDay) post(ctx context.Context, base, order, body string) (harness.Answer, error) {
	a, err := w.client.Order(ctx, base, body)
	if err != nil || a.Code != 200 {
		return a, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.promises = append(w.promises, promise{at: w.disk.At(), order: order, tickets: a.Body.Tickets})
	return a, nil
}

// together sends eight orders side by side, each twice: they share commits.
func (w *labDay) together(ctx context.Context, base, name string, r *rand.Rand) error {
	var all sync.WaitGroup
	wrong := make([]error, 16)
	for i := range 8 {
		order := fmt.Sprintf("%s-%d", name, i)
		body := w.storm.body(order, r)
		for j := range 2 {
			all.Go(func() { wrong[2*i+j] = w.insist(ctx, base, order, body) })
		}
	}
	all.Wait()
	return errors.Join(wrong...)
}

// settle waits until every ticket is carried out. From then on the effects are promised too.
func (w *labDay) settle(ctx context.Context) error {
	db, err := store.Open(ctx, w.file, db.Options{MustExist: true, Readers: 1, VFS: w.disk.VFS(), Synchronous: w.synchronous, ReadFor: examineFor})
	if err != nil {
		return err
	}
	defer db.Close()
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	for {
		a, err := db.Query(ctx, `SELECT count(*) FROM outbox WHERE status IN ('pending', 'processing') AND aggregate_id`+among(w.prefix))
		if err != nil {
			return err
		}
		if a.Rows[0][0] == int64(0) {
			break
		}
		if wake.Sleep(ctx, 5*time.Millisecond) != nil {
			return fmt.Errorf("expected 0 open tickets, found %v: %w", a.Rows[0][0], ctx.Err())
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range slices.Clone(w.promises) {
		w.promises = append(w.promises, promise{at: w.disk.At(), order: p.order, tickets: p.tickets, settled: true})
	}
	return nil
}

// image is the files that one power cut leaves, after so many operations of the disk.
type image struct {
	name  string
	files map[string]crashdisk.Content
	after int
}

// cutEverywhere cuts the power after every operation, in every way. If that would take longer than there is time,
// some are left out, evenly, but never those of alwaysCut.
func (w *labDay) cutEverywhere(ctx context.Context, t *faultCounts, seed uint64, deadline time.Time) error {
	began, r := time.Now(), rand.New(rand.NewPCG(seed, 1))
	log, p, seen := w.disk.Log(), crashdisk.NewState(w.start), map[[32]byte]bool{}
	images, always := make(chan image), w.alwaysCut()
	var examiners sync.WaitGroup
	wrong := make([]error, runtime.NumCPU())
	for i := range wrong {
		examiners.Go(func() { wrong[i] = w.examineAll(ctx, t, i, images) })
	}
	for i, op := range log {
		p.Do(op)
		if late := time.Since(began).Seconds()/max(deadline.Sub(began).Seconds(), 1) > float64(i+1)/float64(len(log)); late && !always[i+1] {
			continue
		}
		for _, c := range crashdisk.Cuts {
			im := image{name: fmt.Sprintf("power cut after operation %d of %d, %s", i+1, len(log), c.Name), files: p.Image(c, r), after: i + 1}
			if id := crashdisk.Fingerprint(im.files, w.promisedBy(i+1)); !seen[id] {
				seen[id] = true
				images <- im
			}
		}
	}
	close(images)
	examiners.Wait()
	return errors.Join(wrong...)
}

// alwaysCut are the operations after which the power is cut however slow the machine is: those at which the first, the middle
// and the last promise were made. A commit that was not synced shows right after its promise.
func (w *labDay) alwaysCut() map[int]bool {
	n := len(w.promises)
	return map[int]bool{w.promises[0].at: true, w.promises[n/2].at: true, w.promises[n-1].at: true}
}

func (w *labDay) promisedBy(at int) (n int) {
	for _, p := range w.promises {
		if p.at <= at {
			n++
		}
	}
	return n
}

// examineAll examines images until there are no more.
func (w *labDay) examineAll(ctx context.Context, t *faultCounts, examiner int, images <-chan image) (err error) {
	for im := range images {
		if err != nil || ctx.Err() != nil {
			continue // keep receiving, or the sender would block
		}
		err = w.examine(ctx, t, filepath.Join(filepath.Dir(w.file), fmt.Sprint("image", examiner)), im)
	}
	return errors.Join(err, ctx.Err())
}

// examine writes an image out, opens it and compares it with the promises made before its cut.
func (w *labDay) examine(ctx context.Context, t *faultCounts, dir string, im image) (err error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, platform.RemoveAll(dir)) }()
	for name, body := range im.files {
		if err := os.WriteFile(filepath.Join(dir, name), body, 0o600); err != nil {
			return err
		}
	}
	acknowledged, settled := w.promised(im.after)
	began := time.Now()
	a, damage := reopenAndAudit(ctx, filepath.Join(dir, filepath.Base(w.file)), w.prefix, acknowledged, settled)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	t.tried++
	t.recovered = append(t.recovered, time.Since(began))
	if damage != nil {
		t.damaged(damage, im.name)
		return nil
	}
	t.count(a, im.name)
	return nil
}

// promised returns the orders acknowledged, and those carried out, by the disk's at-th operation.
func (w *labDay) promised(at int) (acknowledged map[string][]string, settled map[string]bool) {
	acknowledged, settled = map[string][]string{}, map[string]bool{}
	for _, p := range w.promises {
		if p.at <= at {
			acknowledged[p.order] = p.tickets
			settled[p.order] = settled[p.order] || p.settled
		}
	}
	return acknowledged, settled
}

// reopenAndAudit opens a file as a start after a power cut would, checks its integrity and audits it.
func reopenAndAudit(ctx context.Context, file, prefix string, acknowledged map[string][]string, settled map[string]bool) (a AuditReport, damage error) {
	db, err := store.Open(ctx, file, db.Options{Readers: 1, Synchronous: "OFF", ReadFor: examineFor}) // a scratch copy needs no sync
	if err != nil {
		return a, err
	}
	defer func() { damage = errors.Join(damage, db.Close()) }()
	integrity, err := db.Query(ctx, `PRAGMA integrity_check`)
	if err != nil {
		return a, err
	}
	if text := harness.RowsText(integrity.Rows); text != "ok" {
		return a, errors.New(text)
	}
	return examine(ctx, db, prefix, acknowledged, func(order string) bool { return settled[order] })
}
