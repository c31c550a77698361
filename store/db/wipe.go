package db

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"comanda/schema"
)

// SQLite leaves old copies of rows in the unused parts of pages, even with secure_delete. VACUUM would remove them, but holds
// the write lock while it rewrites the file. So those parts are zeroed through SQLite's own table of pages, in ordinary
// transactions. The layout is that of https://sqlite.org/fileformat2.html.
const (
	sqlReadPage  = `SELECT data FROM sqlite_dbpage WHERE pgno = $1`
	sqlWritePage = `UPDATE sqlite_dbpage SET data = $2 WHERE pgno = $1`

	pageSize     = schema.PageSize
	overflowRoom = pageSize - 4
	lockPage     = 1<<30/pageSize + 1 // never used, and at this page size no pointer map falls on it
	pagesPerMap  = pageSize/5 + 1     // a pointer map and the pages that it describes
)

// The uses of a page, as the pointer map names them.
const (
	useRoot          = 1
	useFirstOverflow = 3
	useNextOverflow  = 4
	useTree          = 5
)

// WipePage zeroes the unused bytes of a b-tree page and of its overflow pages. It leaves other pages alone, and reports
// false beyond the file's end.
func (tx *Tx) WipePage(n int64) (exists bool, err error) {
	page, err := tx.page(n)
	if err != nil || page == nil {
		return false, err
	}
	if use, _, err := tx.useOf(n); err != nil || (use != useRoot && use != useTree) {
		return true, err
	}
	clean, spills, ok := withoutUnused(page)
	if !ok {
		return true, brokenPage(n)
	}
	for _, s := range spills {
		if err := tx.wipeOverflow(n, s); err != nil {
			return true, err
		}
	}
	return true, tx.rewrite(n, page, clean)
}

func brokenPage(n int64) error {
	return fmt.Errorf("page %d does not add up and was left as it is: run `comanda doctor`", n)
}

func (tx *Tx) page(n int64) (page []byte, err error) {
	found, err := tx.Find(sqlReadPage, []any{n}, &page)
	if found && len(page) != pageSize {
		return nil, brokenPage(n)
	}
	return page, err
}

func (tx *Tx) rewrite(n int64, page, clean []byte) error {
	if bytes.Equal(page, clean) {
		return nil
	}
	if _, err := tx.Seqs(1); err != nil { // the sequence links a -wal to its file
		return err
	}
	_, err := tx.Exec(sqlWritePage, n, clean)
	return err
}

// useOf reads a page's entry in the pointer map. use is 0 for a page that has none.
func (tx *Tx) useOf(n int64) (use byte, parent int64, err error) {
	at := (n-2)/pagesPerMap*pagesPerMap + 2
	if n <= at || n == lockPage {
		return 0, 0, nil
	}
	entries, err := tx.page(at)
	if err != nil || entries == nil {
		return 0, 0, err
	}
	entry := entries[5*(n-at-1):]
	return entry[0], pageNumber(entry[1:]), nil
}

// spill is the part of a row that lies in a chain of overflow pages.
type spill struct{ page, bytes int64 }

// wipeOverflow zeroes the rest of a chain's last page.
func (tx *Tx) wipeOverflow(from int64, s spill) error {
	for s.bytes%overflowRoom != 0 {
		use, parent, err := tx.useOf(s.page)
		if err != nil {
			return err
		}
		page, err := tx.page(s.page)
		if err != nil {
			return err
		}
		last := s.bytes < overflowRoom
		if page == nil || parent != from || (use != useFirstOverflow && use != useNextOverflow) || last != (pageNumber(page) == 0) {
			return brokenPage(s.page)
		}
		if last {
			clean := bytes.Clone(page)
			clear(clean[4+s.bytes:])
			return tx.rewrite(s.page, page, clean)
		}
		from, s = s.page, spill{pageNumber(page), s.bytes - overflowRoom}
	}
	return nil
}

// The first byte of a b-tree page.
const (
	indexInterior = 2
	tableInterior = 5
	indexLeaf     = 10
	tableLeaf     = 13
)

// withoutUnused copies the header, the cells and the links of free blocks to an empty page. ok is false unless every
// byte is accounted for, so that a page that is broken, or misread here, is never written.
func withoutUnused(page []byte) (clean []byte, spills []spill, ok bool) {
	word := func(at int) int { return int(binary.BigEndian.Uint16(page[at:])) }
	kind, content, header := page[0], word(5), 8
	if kind == indexInterior || kind == tableInterior {
		header = 12
	} else if kind != indexLeaf && kind != tableLeaf {
		return nil, nil, false
	}
	pointersEnd := header + 2*word(3)
	if pointersEnd > content || content > pageSize {
		return nil, nil, false
	}
	clean = make([]byte, pageSize)
	copy(clean, page[:pointersEnd])
	counted := content + int(page[7]) // with the fragments
	for pointer := header; pointer < pointersEnd; pointer += 2 {
		at := word(pointer)
		if at < content || at > pageSize-4 {
			return nil, nil, false
		}
		size, spilled := cellSize(kind, page[at:])
		if at+size > pageSize {
			return nil, nil, false
		}
		counted += copy(clean[at:], page[at:at+size])
		if spilled > 0 {
			spills = append(spills, spill{pageNumber(page[at+size-4:]), spilled})
		}
	}
	for at, least := word(1), content; at != 0; at, least = word(at), at+4 {
		if at < least || at > pageSize-4 {
			return nil, nil, false
		}
		copy(clean[at:], page[at:at+4])
		counted += word(at + 2)
	}
	return clean, spills, counted == pageSize
}

// cellSize is the number of a cell's bytes on its page, and in overflow pages.
func cellSize(kind byte, cell []byte) (size int, spilled int64) {
	if kind == indexInterior || kind == tableInterior {
		size = 4
	}
	payload, n := varint(cell[size:])
	size += n
	if kind == tableInterior { // that was its rowid
		return size, 0
	}
	const least = (pageSize-12)*32/255 - 23
	most := int64((pageSize-12)*64/255 - 23)
	if kind == tableLeaf {
		_, n = varint(cell[size:])
		size, most = size+n, pageSize-35
	}
	if payload <= most {
		return max(4, size+int(payload)), 0
	}
	local := least + (payload-least)%overflowRoom
	if local > most {
		local = least
	}
	return size + int(local) + 4, payload - local
}

// varint reads SQLite's integer of up to nine bytes. The value is right for up to eight, which any length fits into.
func varint(b []byte) (value int64, size int) {
	for _, c := range b[:min(len(b), 9)] {
		value, size = value<<7|int64(c&0x7f), size+1
		if c < 0x80 {
			break
		}
	}
	return value, size
}

func pageNumber(b []byte) int64 { return int64(binary.BigEndian.Uint32(b)) }
