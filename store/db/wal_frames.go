package db

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"io"
	"os"
)

// The layout of a -wal, and the one page of a file that is never written (https://sqlite.org/fileformat2.html).
const (
	walHeader   = 32
	frameHeader = 24
	lockByte    = 1 << 30
)

// WALReaches reports whether the frames in use fill the first n bytes of the -wal. Its size does not tell: a -wal that is
// restarted without being emptied, as Litestream does it, keeps its stale frames (TestRestartedWALIsShort).
func (db *DB) WALReaches(n int64) bool {
	if db.WALBytes() < n {
		return false
	}
	wal, err := openWAL(db.path + "-wal")
	if err != nil {
		return true
	}
	defer wal.Close()
	head, frame := make([]byte, walHeader), make([]byte, frameHeader)
	if _, err := wal.ReadAt(head, 0); err != nil {
		return true
	}
	size := frameHeader + int64(binary.BigEndian.Uint32(head[8:]))
	_, err = wal.ReadAt(frame, walHeader+(n-walHeader-frameHeader)/size*size)
	return err != nil || sameSalts(head, frame)
}

// sameSalts is false for a stale frame, which was written before the last restart of the -wal.
func sameSalts(head, frame []byte) bool { return bytes.Equal(frame[8:16], head[16:24]) }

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
