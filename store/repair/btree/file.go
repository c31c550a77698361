// Package btree reads the rows of a SQLite file without SQLite, which gives up at the first broken page. It follows
// https://sqlite.org/fileformat2.html, trusts no byte, writes nothing, and keeps a few bytes for each page in memory.
//
// It finds a row only by a pointer from a live page or by the pointer map, and never on a free page. SQLite's pages have no
// checksums, so a changed byte within a value goes unnoticed.
package btree

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
)

const (
	pageSize    = 4096 // of every file of comanda
	headerBytes = 100
	lockPage    = 1<<30/pageSize + 1 // SQLite never uses it
)

// Header is the database header on the first page. It is zero if that can't be read.
type Header struct {
	IsValid       bool
	ApplicationID int
	UserVersion   int

	pages, freeTrunk, freePages uint32
	lacksMap                    bool // auto_vacuum is off
}

// File is a database with the commits of its -wal.
type File struct {
	Header Header
	// CutWAL says that the -wal has commits after a broken frame. SQLite would drop them too.
	CutWAL bool
	// BrokenPages counts the broken pages that belong to no b-tree: the header, and those of the pointer map and the freelist.
	BrokenPages int

	main, wal *os.File
	frames    map[uint32]int64 // the offset in the -wal of each page's newest committed version
	pages     uint32

	links      []link // by page number
	mapIsWhole bool
	children   map[uint32][]uint32 // see childrenOf
}

// Open opens the file at path for reading. Closing it drops this process's locks on that file.
func Open(path string) (*File, error) {
	main, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	f := &File{main: main, frames: map[uint32]int64{}}
	f.wal, err = os.Open(path + "-wal")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, errors.Join(err, main.Close())
	}
	if err := f.survey(); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// UsesWAL reports whether any page is read from the -wal.
func (f *File) UsesWAL() bool { return len(f.frames) > 0 }

// WithoutWAL is the same database as its main file alone has it. It can be read until f is closed.
func (f *File) WithoutWAL() (*File, error) {
	alone := &File{main: f.main}
	if err := alone.survey(); err != nil {
		return nil, err
	}
	return alone, nil
}

// Close lets the files go.
func (f *File) Close() {
	_ = f.main.Close() // nothing was written
	if f.wal != nil {
		_ = f.wal.Close()
	}
}

// survey finds out how many pages there are, and what each is used for.
func (f *File) survey() error {
	st, err := f.main.Stat()
	if err != nil {
		return err
	}
	declared := f.readWAL()
	present := uint32(st.Size() / pageSize)
	for number := range f.frames {
		present = max(present, number)
	}
	f.pages = present
	f.readHeader()
	if declared == 0 {
		declared = f.Header.pages
	}
	if declared != 0 {
		f.pages = min(present, declared) // the pages after a shrunk database's end are stale
	}
	f.readPointerMap()
	if declared > present {
		f.mapIsWhole = false
	}
	f.readFreelist()
	return nil
}

func (f *File) readHeader() {
	page := f.page(1)
	isOurFormat := page != nil && bytes.HasPrefix(page, []byte("SQLite format 3\x00")) && uint16At(page, 16) == pageSize
	if !isOurFormat {
		f.BrokenPages++
		return
	}
	f.Header = Header{
		IsValid:       true,
		ApplicationID: int(int32(uint32At(page, 68))),
		UserVersion:   int(int32(uint32At(page, 60))),
		freeTrunk:     uint32At(page, 32),
		freePages:     uint32At(page, 36),
		lacksMap:      uint32At(page, 52) == 0,
	}
	sizeIsCurrent := uint32At(page, 24) == uint32At(page, 92)
	if sizeIsCurrent {
		f.Header.pages = uint32At(page, 28)
	}
}

// page returns nil for a page that the file lacks, or that its disk can't read.
func (f *File) page(number uint32) []byte {
	if number < 1 || number > f.pages {
		return nil
	}
	from := f.main
	offset := int64(number-1) * pageSize
	if inWAL, found := f.frames[number]; found {
		from = f.wal
		offset = inWAL
	}
	page := make([]byte, pageSize)
	if _, err := from.ReadAt(page, offset); err != nil {
		return nil
	}
	return page
}

func uint16At(b []byte, at int) int    { return int(binary.BigEndian.Uint16(b[at:])) }
func uint32At(b []byte, at int) uint32 { return binary.BigEndian.Uint32(b[at:]) }
