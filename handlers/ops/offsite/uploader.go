package offsite

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"comanda/handlers/access/secret"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
)

// Options configure an Uploader. Only Settings and Disk may be zero.
type Options struct {
	DB       *store.DB // on a file
	Keeper   *whole.Keeper
	Settings config.Offsite
	Network  Network
	Disk     db.Options
	Log      *slog.Logger
}

// Uploader copies a running shop's whole backups to the bucket of its settings. Without one it only tests buckets. It is
// safe for concurrent use.
type Uploader struct {
	opt       Options
	state     *stateFile
	schedule  *backup.Schedule
	partBytes int64

	isUploading atomic.Bool
	isAsked     atomic.Bool // by a person, since the latest upload began
	failures    int         // in a row; only the schedule's turn reads and writes it
}

// NewUploader makes no connection.
func NewUploader(opt Options) *Uploader {
	opt.Disk = db.Options{Now: opt.DB.Now, Space: opt.Disk.Space}
	u := &Uploader{opt: opt, schedule: backup.NewSchedule(opt.DB.Backups, UsualInterval), partBytes: usualPartBytes}
	u.state = openState(opt.DB.Path()+stateSuffix, opt.Settings, opt.Disk)
	u.schedule.FollowCommits()
	return u
}

// IsSetUp reports whether the settings name a bucket. It is false for a nil Uploader.
func (u *Uploader) IsSetUp() bool { return u != nil && u.opt.Settings.URL != "" }

// Settings are those that the server has started with.
func (u *Uploader) Settings() config.Offsite { return u.opt.Settings }

// Bucket is one that a person has typed. Plain HTTP will do only if the box's own settings allow it.
func (u *Uploader) Bucket(typed config.Offsite, secret string) (*Bucket, error) {
	typed.InsecureHTTP = u.opt.Settings.InsecureHTTP
	return u.opt.Network.Bucket(typed, secret)
}

// Test uploads a few random bytes to a bucket, and looks at its versioning. The error is a Failure.
func (u *Uploader) Test(ctx context.Context, b *Bucket) (Versioning, error) {
	if u.opt.DB.IsGrounded() {
		return "", Failure{Code: Grounded}
	}
	return b.test(ctx)
}

// Ask tests the bucket of the settings, and has a backup uploaded as soon as the budget allows. The error is a Failure.
func (u *Uploader) Ask(ctx context.Context) error {
	b, err := u.ownBucket()
	if err != nil {
		return err
	}
	versioning, err := u.Test(ctx, b)
	if err != nil {
		return err
	}
	u.noteVersioning(ctx, versioning) // the budget may hold the upload up for a day
	u.isAsked.Store(true)
	u.schedule.Ring()
	return nil
}

// ownBucket reads the secret each time, so a new one needs no restart, and a missing one stops no sale.
func (u *Uploader) ownBucket() (*Bucket, error) {
	text, err := secret.Read(u.opt.Settings.SecretFile)
	if err != nil {
		return nil, failure(NoSecret, err)
	}
	return u.opt.Network.Bucket(u.opt.Settings, strings.TrimSpace(string(text)))
}

// backupBytes is the size that the next backup is expected to have.
func (u *Uploader) backupBytes(s state) int64 {
	if s.Bytes > 0 {
		return s.Bytes
	}
	info, err := os.Stat(u.opt.DB.Path())
	if err != nil {
		return 0
	}
	return info.Size()
}

// roomAt is when the budget has room for the next backup.
func (u *Uploader) roomAt(s state, now time.Time) time.Time {
	bytes := u.backupBytes(s)
	return s.Sent.roomAt(now, bytes, allowance(bytes))
}

// errLater says that nothing was sent, and that nothing has failed.
var errLater = errors.New("the upload must wait")

// attempt uploads the database as it is now, and notes how that has ended.
func (u *Uploader) attempt(ctx context.Context) error {
	if !u.isUploading.CompareAndSwap(false, true) {
		return errLater
	}
	defer u.isUploading.Store(false)
	err := u.upload(ctx)
	f, hasFailed := errors.AsType[Failure](err)
	if hasFailed && ctx.Err() == nil { // being stopped is not failing
		u.noteFailure(ctx, f)
	}
	return err
}

func (u *Uploader) upload(ctx context.Context) error {
	b, err := u.ownBucket()
	if err != nil {
		return err
	}
	if u.state.get().isFailing() { // so an outage costs neither backups nor budget
		if _, err := b.probe(ctx); err != nil {
			return err
		}
	}
	began := time.Now()
	u.isAsked.Store(false)
	c, origin, err := u.opt.Keeper.Take(ctx)
	if err != nil {
		return failure(NotMade, err)
	}
	sealed, err := u.seal(ctx, c, origin.Key)
	c.Close()
	if err != nil {
		return err
	}
	defer sealed.remove()

	u.state.update(ctx, func(s *state) { s.Bytes = sealed.Size() })
	if now := u.opt.DB.Now(); u.roomAt(u.state.get(), now).After(now) { // the file has grown
		u.isAsked.Store(true)
		return errLater
	}
	spend := func(bytes, left int64) error { return u.spend(ctx, bytes, left, allowance(sealed.Size())) }
	versionID, err := b.upload(ctx, newObjectKey(origin.Key), sealed.SectionReader, u.partBytes, spend)
	if err != nil {
		return err
	}
	u.noteUpload(ctx, uploaded{Origin: origin, MadeAt: c.MadeAt.UnixMilli(), TookMS: time.Since(began).Milliseconds()}, c.Flaws())
	u.noteVersioning(ctx, b.versioning(ctx, versionID))
	return nil
}

// partsInMemory is the size of the largest backup that is spooled in memory.
const partsInMemory = 2

func (u *Uploader) seal(ctx context.Context, c *whole.Copy, public string) (spool, error) {
	if c.StoredBytes() <= partsInMemory*u.partBytes {
		return spoolInMemory(ctx, c, public)
	}
	return spoolOnDisk(ctx, c, public, filepath.Dir(u.opt.DB.Path()), u.opt.Disk)
}

// spend books bytes before they are sent, so that they count after a kill too.
func (u *Uploader) spend(ctx context.Context, bytes, left, limit int64) (err error) {
	now := u.opt.DB.Now()
	u.state.update(ctx, func(s *state) {
		sent := s.Sent.notAfter(now)
		if sent.roomAt(now, left, limit).After(now) {
			err = Failure{Code: OverBudget}
			return
		}
		s.Sent = sent.with(now, bytes)
	})
	return err
}

func (u *Uploader) noteUpload(ctx context.Context, last uploaded, flaws []string) {
	if u.state.get().isFailing() {
		u.opt.Log.Info("the off-site backup works again")
	}
	u.state.update(ctx, func(s *state) {
		s.Last = last
		s.IsOwed = false
		if len(flaws) == 0 {
			s.Failure = Failure{}
			s.FailingSince = 0
		}
	})
	if len(flaws) > 0 {
		u.noteFailure(ctx, failure(Flawed, errors.New(strings.Join(flaws, "; "))))
	}
}

// noteVersioning keeps the earlier answer if the bucket has given none, so that an outage ends no trouble.
func (u *Uploader) noteVersioning(ctx context.Context, versioning Versioning) {
	if versioning != "" {
		u.state.update(ctx, func(s *state) { s.Versioning = versioning })
	}
}

func (u *Uploader) noteFailure(ctx context.Context, f Failure) {
	if u.state.get().Failure.Code != f.Code {
		u.opt.Log.Warn("the off-site backup has failed, and will be tried again", "cause", f.Code, "detail", f.Detail)
	}
	u.state.update(ctx, func(s *state) {
		if s.Failure.Code == "" {
			s.FailingSince = u.opt.DB.Now().UnixMilli()
		}
		s.Failure = f
	})
}
