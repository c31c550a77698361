package whole

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/settings"
	"comanda/schema/trouble"
	"comanda/store"
	"comanda/store/wake"
)

// ErrBusy says that another backup is being made.
var ErrBusy = errors.New("another backup is being made: try again when it has ended")

// Keeper makes the whole backups of a running shop.
type Keeper struct {
	db       *store.DB
	line     *settings.CommandLine
	keep     int
	disk     store.Options
	schedule *store.BackupSchedule

	writing, sending sync.Mutex            // to the stick, and to a browser
	since            atomic.Int64          // when the running write began, in Unix milliseconds; 0 if none runs
	failure          atomic.Pointer[error] // of the latest write to the stick
}

// NewKeeper keeps that many daily backups on a stick, and as many of those that were asked for. line may be nil.
func NewKeeper(db *store.DB, line *settings.CommandLine, keep int, disk store.Options) *Keeper {
	return &Keeper{db: db, line: line, keep: max(keep, 1), disk: store.Options{Now: db.Now, Space: disk.Space},
		schedule: store.NewBackupSchedule(db, day)}
}

func (k *Keeper) record(ctx context.Context) (r Record, err error) {
	err = k.db.View(ctx, func(tx *store.Tx) (err error) { r, err = ReadRecord(tx); return err })
	return r, err
}

// take is a copy for the shop's recovery key.
func (k *Keeper) take(ctx context.Context) (c *Copy, public string, err error) {
	r, err := k.record(ctx)
	if err == nil && r.Key.ID == 0 {
		err = ErrKeyless
	}
	if err = errors.Join(err, k.db.CheckPath()); err == nil {
		c, err = Take(ctx, k.db.Path(), k.line, k.disk)
	}
	return c, r.Key.Detail, err
}

// SetKey brings a recovery key into force. The stick gets a backup for it at once.
func (k *Keeper) SetKey(ctx context.Context, public, who string) error {
	defer k.schedule.Ring()
	return k.db.Update(ctx, func(tx *store.Tx) error { return SetKey(tx, public, who) })
}

// Download writes a backup to the writer that begin returns. All that can fail at this end has been tried by then.
func (k *Keeper) Download(ctx context.Context, who string, begin func(name string, size int64) io.Writer) error {
	if !k.sending.TryLock() {
		return ErrBusy
	}
	defer k.sending.Unlock()
	c, public, err := k.take(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	size, err := c.Size(ctx, public)
	if err == nil {
		err = c.Encrypt(ctx, begin(c.Name()+Suffix, size), public)
	}
	if err != nil {
		return err
	}
	line := store.OperatorAct{Who: who, Code: downloaded, Action: "downloaded", Subject: ofSaved, Detail: c.Name() + Suffix}
	return k.db.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error { return tx.LogAct(line) })
}

// Failure is why the latest backup did not reach the stick whole, or nil. It does not block, whatever the stick does.
func (k *Keeper) Failure() error {
	if began := k.since.Load(); began != 0 && k.schedule.Stuck(time.UnixMilli(began)) {
		return errStuck
	}
	if failure := k.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

var errStuck = errors.New("a backup has not ended for hours: pull the stick, and take another")

// TroubleList has a backup to the stick that failed or hangs. It does not block.
func (k *Keeper) TroubleList() trouble.List {
	err := k.Failure()
	if err == nil {
		return nil
	}
	if errors.Is(err, errStuck) {
		return trouble.List{trouble.New(trouble.StickStuck, "")}
	}
	return trouble.List{trouble.New(trouble.StickFailed, "", "Error", err)}
}

const (
	day      = 24 * time.Hour
	tryAgain = 15 * time.Minute
)

// Run writes the daily backups until ctx ends. It does not wait for a stick that hangs.
func (k *Keeper) Run(ctx context.Context) { k.schedule.Run(ctx, k.daily) }

// daily reads the time of the last daily backup from the operator log, so an idle stick is not touched.
func (k *Keeper) daily(ctx context.Context, _ wake.Cause) wake.Next {
	r, err := k.record(ctx)
	if err != nil {
		return wake.Pause(tryAgain)
	}
	if r.Stick.Detail == "" {
		return wake.Asleep()
	}
	opensWithTodaysKey := r.Daily.ID > r.Key.ID
	due, next := k.schedule.Due(time.UnixMilli(r.Daily.At), !opensWithTodaysKey)
	if !due {
		return next
	}
	if !k.writing.TryLock() {
		return wake.Pause(time.Minute)
	}
	defer k.writing.Unlock()
	facts, err := k.write(ctx, r.Stick.Detail, ofDaily, "upkeep", nil)
	k.note(ctx, err)
	if facts == nil {
		return wake.Pause(tryAgain)
	}
	return wake.Pause(day) // also if the file could not record it
}

func (k *Keeper) note(ctx context.Context, failure error) {
	if ctx.Err() == nil {
		k.failure.Store(&failure)
	}
}
