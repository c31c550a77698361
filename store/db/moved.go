package db

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"comanda/schema"
	"comanda/store/platform"
)

// identity identifies the file, its -wal and its -shm as they were opened. SQLite keeps using open files after they
// are removed or replaced: answered commits would be lost, and another process at the same path would share no lock
// with this one.
type identity struct{ file, wal, shm *platform.FileInfo }

func (id identity) isFile(st *platform.FileInfo) bool { return id.file != nil && st.ID == id.file.ID }

// Identity tells the file from its copies.
func (db *DB) Identity() platform.Identity {
	if db.OnServer() {
		return platform.Identity{}
	}
	return platform.IdentityOf(db.path)
}

// Paths are those of the file, its -wal and its -shm.
func (db *DB) Paths() []string { return []string{db.path, db.path + "-wal", db.path + "-shm"} }

// noteIdentity records the three files once they are open. A database that existed before must still be the same file.
func (db *DB) noteIdentity() error {
	file, err := platform.Stat(db.path)
	if err != nil {
		return fmt.Errorf("stat the file that was just opened: %w", err)
	}
	if db.identity.file != nil && file.ID != db.identity.file.ID {
		return fmt.Errorf("%w: %s", ErrMoved, db.path)
	}
	db.identity.file, db.reached.size, db.reached.written = file, file.Size(), file.ModTime()
	if wal, err := platform.Stat(db.path + "-wal"); err == nil {
		db.identity.wal = wal
	}
	if platform.EmptyingChangesID(filepath.Dir(db.path)) { // a checkpoint would look like a replaced -wal
		db.identity.wal = nil
	}
	if shm, err := platform.Stat(db.path + "-shm"); err == nil {
		db.identity.shm = shm
	}
	return nil
}

// CheckPath returns ErrMoved when the file, its -wal or its -shm was removed, moved or replaced since Open. It opens
// nothing.
func (db *DB) CheckPath() error {
	if db.reached.overwritten.Load() {
		return fmt.Errorf("%w: an older copy was written over %s", ErrMoved, db.path)
	}
	names := db.Paths()
	for i, was := range []*platform.FileInfo{db.identity.file, db.identity.wal, db.identity.shm} {
		if was != nil && !isAt(names[i], was) {
			return fmt.Errorf("%w: %s", ErrMoved, names[i])
		}
	}
	return nil
}

// reached is how far the writer has seen the file come. cp keeps a file's identity, but an older copy sets these back.
type reached struct {
	size, seq   int64
	written     time.Time
	overwritten atomic.Bool
}

// stepOfPrevious is the schema step that adds sequence.previous.
const stepOfPrevious = 20

// noteCommit records the state after a commit, whose checkpoint may have written to the file.
func (db *DB) noteCommit(tx *Tx) {
	db.reached.seq = max(db.reached.seq, tx.next)
	if st, err := platform.Stat(db.path); err == nil && db.identity.isFile(st) {
		db.reached.size, db.reached.written = max(db.reached.size, st.Size()), st.ModTime()
	}
}

// checkOverwritten returns ErrMoved, for good, once an older copy was written over the open file. SQLite would go on
// from the pages in its cache.
func (db *DB) checkOverwritten(tx *Tx) error {
	seq, err := tx.CommittedSeq()
	if db.version >= stepOfPrevious {
		tx.previous = seq
	}
	older := err == nil && seq < db.reached.seq
	if st, statErr := platform.Stat(db.path); statErr == nil && db.identity.isFile(st) {
		if st.Size() < db.reached.size { // after a VACUUM the database has fewer pages too
			var pages int64
			_, err = tx.Find(`PRAGMA page_count`, nil, &pages)
			// A file that another process has shrunk may have grown again, in the -wal alone.
			size := pages * schema.PageSize
			older = older || IsDamage(err) || (size >= db.reached.size && size > st.Size()+db.WALBytes())
		}
		if !older && !st.ModTime().Equal(db.reached.written) && behindWAL(tx.ctx, db.path) {
			older = behindWAL(tx.ctx, db.path) // again, since another process's checkpoint can tear a read
		}
		db.reached.size, db.reached.written = st.Size(), st.ModTime()
	}
	if older {
		db.reached.overwritten.Store(true)
		return db.CheckPath()
	}
	return err
}

func isAt(name string, was *platform.FileInfo) bool {
	_, same := platform.SizeIfSame(name, was.ID)
	return same
}

// mayClose returns ErrMoved when closing would do harm. On the last close SQLite writes its open -wal into the file
// and removes the -wal and the -shm by name. It does not check whether those two were replaced, so it could overwrite
// commits of another process. A missing or empty -wal is the exception: our commits are then in the open one alone,
// and only closing saves them.
func (db *DB) mayClose() error {
	err := db.CheckPath()
	if err == nil || db.identity.file == nil { // never opened
		return nil
	}
	if db.reached.overwritten.Load() || db.identity.shm == nil || !isAt(db.path, db.identity.file) || !isAt(db.path+"-shm", db.identity.shm) {
		return err
	}
	if st, statErr := platform.Stat(db.path + "-wal"); errors.Is(statErr, os.ErrNotExist) || (statErr == nil && st.Size() == 0) {
		return nil
	}
	return err
}

// SmallFile is the size in bytes up to which a check of the whole file hardly delays a start.
const SmallFile = 4 << 20

// checkpointLag is how long after the last commit a checkpoint may still write to the file.
const checkpointLag = 10 * time.Second

// checkPair refuses a file beside a -wal that was written for another state of it, as when an old copy was put back after
// a power cut. SQLite would lay that -wal over the copy and ruin both. The proof is a file that is whole alone and broken
// with its -wal. That reads every page, so it is sought only on a suspicion.
func checkPair(ctx context.Context, path string, opt Options) error {
	wal, err := os.Stat(path + "-wal")
	if err != nil || wal.Size() == 0 {
		return nil
	}
	file, err := platform.Stat(path)
	if errors.Is(err, os.ErrNotExist) || (err == nil && file.Size() == 0) { // SQLite would delete the -wal
		return Refuse("%[1]s is missing or empty, and %[1]s-wal holds its latest commits: put the file back, or move the -wal away to begin anew; nothing was touched", path)
	}
	if err != nil || (!changedAfter(file, wal) && !behindWAL(ctx, path)) {
		return nil
	}
	opt.Report("checking that the file and its -wal belong together")
	if whole, err := isWhole(ctx, probeDSN(path, false)); err != nil || whole {
		return nil // Open reports other errors
	}
	if whole, err := isWhole(ctx, probeDSN(path, true)); (err != nil || !whole) && !behindWAL(ctx, path) {
		return nil // the file's own damage
	}
	return Refuse("%[1]s does not belong to the -wal beside it: another copy was put in its place, and together they are damaged. "+
		"Put back the file that was there. To go on with this copy and without the later orders, move %[1]s-wal and %[1]s-shm away "+
		"and run `comanda doctor --accept-loss`; nothing was touched", path)
}

// changedAfter reports whether the file was written or renamed after the last commit. A kill in a checkpoint looks the
// same, and must not delay the start on a large file.
func changedAfter(file *platform.FileInfo, wal os.FileInfo) bool {
	after := file.Changed.Sub(wal.ModTime())
	return after > checkpointLag || (after > 0 && file.Size() <= SmallFile)
}

// The layout of a -wal, and the one page of a file that is never written (https://sqlite.org/fileformat2.html).
const (
	walHeader   = 32
	frameHeader = 24
	lockByte    = 1 << 30
)

// behindWAL reports whether the file is older than the state at which its -wal begins. SQLite keeps no such link between
// the two. It reads the heads of the frames and a few pages, whatever the file's size.
func behindWAL(ctx context.Context, path string) bool {
	wal, err := openWAL(path + "-wal")
	if err != nil {
		return false
	}
	defer wal.Close()
	f := readFrames(wal) // before the file, which a checkpoint may advance meanwhile
	return f.pages > 0 && (f.needMorePages(path) || f.needLaterSequence(ctx, path))
}

// IsOlderThanWAL is the part of behindWAL that a file which was merely cut short does not meet.
func IsOlderThanWAL(ctx context.Context, path string) bool {
	wal, err := openWAL(path + "-wal")
	if err != nil {
		return false
	}
	defer wal.Close()
	f := readFrames(wal)
	return f.pages > 0 && f.needLaterSequence(ctx, path)
}

// frames describes a -wal.
type frames struct {
	wal             io.ReaderAt
	first           map[int64]int64 // the offset of each page's oldest version
	pages, pageSize int64           // of the database after the last commit
}

func readFrames(wal io.ReaderAt) frames {
	number := func(b []byte) int64 { return int64(binary.BigEndian.Uint32(b)) }
	head, frame := make([]byte, walHeader), make([]byte, frameHeader)
	_, err := wal.ReadAt(head, 0)
	f := frames{wal: wal, first: map[int64]int64{}, pageSize: number(head[8:])}
	if err != nil || f.pageSize < 512 || f.pageSize > 1<<16 {
		return f
	}
	for at := int64(walHeader); ; at += frameHeader + f.pageSize {
		if _, err := wal.ReadAt(frame, at); err != nil || !sameSalts(head, frame) {
			return f
		}
		if page := number(frame); f.first[page] == 0 {
			f.first[page] = at + frameHeader
		}
		if pages := number(frame[4:]); pages > 0 {
			f.pages = pages
		}
	}
}

// needMorePages reports whether the last commit counts on pages that are neither in the file nor in the -wal.
func (f frames) needMorePages(path string) bool {
	file, err := os.Stat(path)
	if err != nil {
		return false
	}
	for page := file.Size()/f.pageSize + 1; page <= f.pages; page++ {
		if f.first[page] == 0 && page != lockByte/f.pageSize+1 {
			return true
		}
	}
	return false
}

// needLaterSequence reports whether the first commit of the -wal follows a sequence number that the file has not reached.
func (f frames) needLaterSequence(ctx context.Context, path string) bool {
	alone, err := sql.Open(DriverName, probeDSN(path, true))
	if err != nil {
		return false
	}
	defer alone.Close()
	var root, reached int64
	if alone.QueryRowContext(ctx, `SELECT rootpage FROM sqlite_schema WHERE name = 'sequence'`).Scan(&root) != nil || f.first[root] == 0 {
		return false
	}
	page := make([]byte, f.pageSize)
	_, err = f.wal.ReadAt(page, f.first[root])
	return err == nil && alone.QueryRowContext(ctx, sqlSequence).Scan(&reached) == nil && reached < previousIn(page)
}

// previousIn reads sequence.previous from that table's page; 0 if it is not there. The one cell holds its length, the
// rowid, the length of the record's header and three types, a byte each, and then value and previous.
func previousIn(page []byte) (previous int64) {
	const tableLeaf, head = 13, 6
	cell := page[min(len(page), int(binary.BigEndian.Uint16(page[8:]))):]
	if page[0] != tableLeaf || len(cell) < head || cell[2] != 4 {
		return 0
	}
	widthOfType := map[byte]int{1: 1, 2: 2, 3: 3, 4: 4, 5: 6, 6: 8}
	from := head + widthOfType[cell[4]]
	for i := from; i < min(len(cell), from+widthOfType[cell[5]]); i++ {
		previous = previous<<8 | int64(cell[i])
	}
	return previous
}
