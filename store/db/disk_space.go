package db

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"comanda/schema/health"
	languages "comanda/schema/translate"
	"comanda/store/platform"
)

// Space is how full a filesystem is. Free and Total are bytes; Free counts those available without privileges. Used
// and UsedFiles are per cent, rounded up; UsedFiles is 0 where the number of files has no limit.
type Space struct {
	Free, Total     uint64
	Used, UsedFiles int
	Filesystem      string // "ext4", "tmpfs", "FAT"
}

// SpaceUnder returns the use and the type of the filesystem of dir.
func SpaceUnder(dir string) (Space, error) {
	u, err := platform.UsageOf(dir)
	if err != nil {
		return Space{}, err
	}
	return Space{Free: u.Free, Total: u.Total, Used: percent(u.Used, u.Free), UsedFiles: percent(u.UsedFiles, u.FreeFiles), Filesystem: u.Filesystem}, nil
}

// Volatile reports whether the disk forgets everything when the power is cut.
func (s Space) Volatile() bool { return s.Filesystem == "tmpfs" }

// How full a disk may be, in per cent.
const (
	// NearlyFull causes a warning.
	NearlyFull = 95
	// TooFull stops optional writes: refused bodies, the passes of relays, the planner's statistics. Orders, tickets and
	// their results are written as long as they fit.
	TooFull = 98
)

// percent is how much of a whole is used, in per cent.
func percent(used, free uint64) int {
	if used+free == 0 {
		return 0
	}
	return int((used*100 + used + free - 1) / (used + free))
}

// MeasureSpace returns how full the disk is and updates Tight. It blocks while the disk does not answer.
func (db *DB) MeasureSpace() (Space, error) {
	s, err := db.opt.Space(filepath.Dir(db.path))
	if err != nil {
		return s, fmt.Errorf("ask how full the disk is: %w", err)
	}
	db.tight.Store(s.Used >= TooFull)
	return s, nil
}

// Tight reports whether MeasureSpace last found the disk TooFull.
func (db *DB) Tight() bool { return db.tight.Load() }

// Problems has the warning for a nearly full disk.
func (s Space) Problems() health.List {
	switch {
	case s.Used >= TooFull:
		return health.List{health.New(health.DiskTooFull, "", "Percent", s.Used)}
	case s.Used >= NearlyFull:
		return health.List{health.New(health.DiskNearlyFull, "", "Percent", s.Used)}
	case s.UsedFiles >= NearlyFull:
		return health.List{health.New(health.TooManyFiles, "", "Percent", s.UsedFiles)}
	}
	return nil
}

// Warning is the sentence of Problems, or "".
func (s Space) Warning() string { return s.Problems().String() }

// FolderProblems has the warning for a file in a folder that a cloud service syncs. It does not touch the disk.
func (db *DB) FolderProblems() health.List {
	service := platform.SyncedBy(filepath.Dir(db.path))
	if service == "" || db.OnServer() {
		return nil
	}
	return health.List{health.New(health.SyncedFolder, "", "Service", service)}
}

// The ballast, PATH.ballast, is a file that only reserves disk space. On a full disk it is given up (emptied):
// accepted orders finish in the freed space and new ones are refused, until there is room to fill it again. Its size
// alone tells every process on the file that the disk is short of room.
const (
	ballastBytes = 8 << 20   // its usual size
	ballastShare = 16        // it takes at most this fraction (1/n) of the filesystem
	leastBallast = 256 << 10 // none is kept if it would be smaller
	// RoomForBallast is how many times its size must be free before it is filled again.
	RoomForBallast = 2
	// refillEvery is the shortest time between two tries to fill it.
	refillEvery = time.Second
	// unreservedEvery replaces it on a filesystem that reserves nothing, where each try is a wasted sync.
	unreservedEvery = 10 * time.Minute
)

type ballast struct {
	path string
	size int64 // 0: none is kept

	allocate func(*os.File, int64) error
	space    func(dir string) (Space, error)

	mu    sync.Mutex // held during a refill
	tried time.Time
	mark  string // see MarkBallast
	// fillErr is the error that keeps it from being filled though there is room. Meanwhile orders are taken without a ballast.
	fillErr atomic.Pointer[error]
}

// BallastPath is the path of the ballast beside a file.
func BallastPath(file string) string { return file + ".ballast" }

// errNoRoom is the ErrFull of a ballast that is given up; no write has failed.
var errNoRoom = fmt.Errorf("%w: the remaining room is kept for accepted tickets", ErrFull)

// errUnreserved says that fallocate succeeded and took no blocks.
var errUnreserved = errors.New("this filesystem reserves no room in advance, as on ZFS; watch its free space")

// Room returns ErrFull while the disk is short of room for new orders. It also refills the ballast once there is room,
// so no background task is needed. It returns nil without Options.Ballast, and when the refill fails for another
// reason (NoBallast).
func (db *DB) Room() error {
	b := &db.ballast
	if b.whole() {
		return nil
	}
	if !b.mu.TryLock() {
		return b.refusal()
	}
	defer b.mu.Unlock()
	if !b.tried.IsZero() && time.Since(b.tried) < b.refillPause() {
		return b.refusal()
	}
	b.tried = time.Now()
	if err := b.fill(); IsFull(err) {
		return fmt.Errorf("%w: %w", errNoRoom, err)
	}
	return nil
}

func (b *ballast) refillPause() time.Duration {
	if err := b.fillErr.Load(); err != nil && errors.Is(*err, errUnreserved) {
		return unreservedEvery
	}
	return refillEvery
}

// refusal returns errNoRoom while the ballast is given up.
func (b *ballast) refusal() error {
	if b.givenUp() {
		return errNoRoom
	}
	return nil
}

// NoBallast is why no ballast is kept though there is room for one, or nil.
func (db *DB) NoBallast() error {
	b := &db.ballast
	if err := b.fillErr.Load(); err != nil && !b.whole() {
		return languages.Errorf("%s can't be made or filled: %w", b.path, *err)
	}
	return nil
}

// Accept is Update for new work. It returns ErrFull while the disk is short of room, so that accepted work can finish,
// and ErrDamaged once the file is known to be damaged.
func (db *DB) Accept(ctx context.Context, fn func(*Tx) error) error { return db.accept(ctx, nil, fn) }

// Accepts reports whether Accept would take new work now.
func (db *DB) Accepts() bool { return db.Room() == nil && db.Damage() == nil }

// StillAccepts is Accepts inside a transaction, for work that was queued while that was true.
func (db *DB) StillAccepts() bool { return !db.ballast.givenUp() && db.Damage() == nil }

func (db *DB) accept(ctx context.Context, keys []string, fn func(*Tx) error) error {
	if err := db.Room(); err != nil {
		return err
	}
	return db.update(ctx, keys, func(tx *Tx) error {
		if !tx.roomy && db.ballast.givenUp() { // while this call was queued
			return errNoRoom
		}
		if !tx.roomy {
			if err := db.Damage(); err != nil {
				return err
			}
		}
		tx.roomy = true
		return fn(tx)
	})
}

// keepBallast makes the ballast. If that fails (a small disk, a read-only directory) the file is used without one.
func (db *DB) keepBallast() {
	b := &db.ballast
	b.path, b.size, b.allocate, b.space = BallastPath(db.path), ballastFor(db.path), db.opt.Allocate, db.opt.Space
	if !b.whole() {
		_ = b.fill() // Room tries again
	}
}

// ballastFor is the size of a file's ballast in bytes; 0 where the disk is too small for one.
func ballastFor(file string) int64 {
	space, err := SpaceUnder(filepath.Dir(file))
	if err != nil {
		return 0
	}
	if size := min(ballastBytes, int64(space.Total/ballastShare)); size >= leastBallast {
		return size
	}
	return 0
}

// whole reports whether the ballast needs no refill. A link or a directory at its path is never filled, so it counts
// as whole.
func (b *ballast) whole() bool {
	if b.size == 0 {
		return true
	}
	st, err := platform.Lstat(b.path)
	return err == nil && (!ofItsOwn(st) || st.Allocated >= b.size)
}

// givenUp reports whether the ballast is not whole because the disk is short of room.
func (b *ballast) givenUp() bool { return !b.whole() && b.fillErr.Load() == nil }

// ofItsOwn reports whether st is a regular file with one name. A link may lead to other data.
func ofItsOwn(st *platform.FileInfo) bool { return st.Mode().IsRegular() && st.Links == 1 }

// ballastHeld is the bytes that the ballast reserves; 0 for a link or a directory.
func ballastHeld(path string) int64 {
	st, err := platform.Lstat(path)
	if err != nil || !ofItsOwn(st) {
		return 0
	}
	return st.Allocated
}

// fill fills the ballast if twice its size is free. It records any error but a full disk in fillErr.
func (b *ballast) fill() error {
	err := b.reserve()
	if err != nil && !IsFull(err) {
		b.fillErr.Store(&err)
	} else {
		b.fillErr.Store(nil)
	}
	return err
}

func (b *ballast) reserve() (err error) {
	space, err := b.space(filepath.Dir(b.path))
	if err != nil {
		return err
	}
	if int64(space.Free)+ballastHeld(b.path) < RoomForBallast*b.size {
		return syscall.ENOSPC
	}
	f, err := os.OpenFile(b.path, os.O_RDWR|os.O_CREATE|platform.NoFollow, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			_ = emptyBallast(b.path) // a partial ballast would only take room
		}
	}()
	if st, err := platform.Fstat(f); err != nil || !ofItsOwn(st) {
		return errors.Join(fs.ErrInvalid, err)
	}
	_ = platform.Protect(b.path) // only its owner may, and the doctor reports a wide one
	if err := errors.Join(b.allocate(f, b.size), f.Sync()); err != nil {
		return err
	}
	if !b.whole() {
		return errUnreserved
	}
	if b.mark != "" {
		return b.writeMark(f)
	}
	return nil
}

// emptyBallast truncates the ballast, which works on a full disk.
func emptyBallast(path string) error {
	if st, err := platform.Lstat(path); err != nil || !ofItsOwn(st) {
		return errors.Join(fs.ErrInvalid, err)
	}
	return os.Truncate(path, 0)
}

// giveUp empties the ballast, if there is any of it, and reports whether that made room.
func (b *ballast) giveUp() bool {
	return b.size > 0 && ballastHeld(b.path) > 0 && emptyBallast(b.path) == nil
}

// makeRoom reacts to a write that met a full disk: it gives the ballast up and checkpoints the -wal. It reports
// whether a retry makes sense. Only the writer calls it.
func (db *DB) makeRoom(err error) bool {
	if !IsFull(err) || errors.Is(err, errNoRoom) || db.OnServer() {
		return false
	}
	gave := db.ballast.giveUp()
	_, _ = db.writer.sql.ExecContext(context.Background(), sqlWriteBack) // lets the -wal reuse its space
	return gave
}

// GiveUpBallast empties the ballast for a write beside SQLite that met a full disk, and reports whether that made room.
func (db *DB) GiveUpBallast() bool { return db.ballast.giveUp() }

// BallastState describes the ballast on the disk, whichever process keeps it.
type BallastState struct {
	Held, Want int64 // bytes; Want is 0 on a disk that is too small
	Exists     bool
	Foreign    bool // its path names a link or a directory, which may be other data and is never touched
}

// Ballast reads the state of the file's ballast.
func (db *DB) Ballast() BallastState {
	path := BallastPath(db.path)
	st, err := platform.Lstat(path)
	return BallastState{Held: ballastHeld(path), Want: ballastFor(db.path), Exists: err == nil, Foreign: err == nil && !ofItsOwn(st)}
}

// The ballast of a file whose loss would matter begins with a mark, by which a start tells that loss from a deleted practice file.
const (
	markPrefix = "comanda shop "
	markBytes  = 128
)

// MarkBallast writes the mark with the shop's name, or erases it. It does nothing without Options.Ballast.
func (db *DB) MarkBallast(matters bool, shop string) error {
	b := &db.ballast
	b.mu.Lock()
	defer b.mu.Unlock()
	b.mark = ""
	if matters {
		b.mark = markPrefix + shop + "\n"
	}
	if was, marked := ShopOfBallast(db.path); b.size == 0 || ballastHeld(b.path) == 0 || (marked == matters && (was == shop || !marked)) {
		return nil // a refill writes it
	}
	f, err := os.OpenFile(b.path, os.O_RDWR|platform.NoFollow, 0)
	if err != nil {
		return err
	}
	return errors.Join(b.writeMark(f), f.Sync(), f.Close())
}

func (b *ballast) writeMark(f *os.File) error {
	var head [markBytes]byte
	copy(head[:], b.mark)
	_, err := f.WriteAt(head[:], 0)
	return err
}

// ShopOfBallast reads the mark beside the file at path, which need not exist.
func ShopOfBallast(path string) (shop string, marked bool) {
	if st, err := platform.Lstat(BallastPath(path)); err != nil || !ofItsOwn(st) {
		return "", false
	}
	f, err := os.OpenFile(BallastPath(path), os.O_RDONLY|platform.NoFollow, 0)
	if err != nil {
		return "", false
	}
	defer f.Close()
	head := make([]byte, markBytes)
	_, _ = f.ReadAt(head, 0) // an emptied one has no mark
	head, marked = bytes.CutPrefix(head, []byte(markPrefix))
	name, _, ended := bytes.Cut(head, []byte("\n"))
	if !marked || !ended {
		return "", false
	}
	return string(name), true
}
