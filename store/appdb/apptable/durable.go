package apptable

import (
	"errors"
	"fmt"
	"io"
	"os"

	"comanda/store/platform"
)

// Syncer makes an application's commits outlast a power cut. With synchronous=NORMAL SQLite does not sync a commit in the WAL, and
// even with FULL it does not sync the removal of a rollback journal, which is the commit there.
//
// It opens neither the database nor its -shm, since closing those would drop the locks of this process. SQLite has none on the WAL
// and the journal. The zero value is ready, and is for one goroutine at a time.
type Syncer struct {
	named walHeader // of the WAL whose name was synced last
}

// walHeader has random salts, so it tells a WAL from a later one with the same name and inode. It is zero without a WAL.
type walHeader [32]byte

// Sync covers all commits that were visible before its call. A checkpoint that has removed or reset the WAL since has synced them.
func (s *Syncer) Sync(path string) error {
	if path == InMemory {
		return nil
	}
	path = resolve(path)
	header, err := syncJournal(path + "-wal")
	if err != nil {
		return fmt.Errorf("sync its WAL: %w", err)
	}
	hasWAL := header != walHeader{}
	if hasWAL && header == s.named {
		return nil
	}
	_, err = syncJournal(path + "-journal") // the modes TRUNCATE and PERSIST commit by a write to it
	if err != nil {
		return fmt.Errorf("sync its journal: %w", err)
	}
	err = platform.SyncFolderOf(path)
	if err != nil {
		return fmt.Errorf("sync its directory: %w", err)
	}
	s.named = header
	return nil
}

// syncJournal syncs a WAL or a rollback journal, if it exists, and returns its first bytes.
func syncJournal(path string) (header walHeader, err error) {
	f, err := platform.OpenToSync(path)
	if errors.Is(err, os.ErrNotExist) {
		return header, nil
	}
	if err != nil {
		return header, err
	}
	defer f.Close()
	_, err = f.ReadAt(header[:], 0)
	if errors.Is(err, io.EOF) {
		return walHeader{}, f.Sync()
	}
	if err != nil {
		return header, err
	}
	return header, f.Sync()
}
