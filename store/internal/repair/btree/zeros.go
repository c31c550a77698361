package btree

import "bytes"

// Zeros are the only sign of a blank sector within a value, or of a blank last overflow page. SQLite's checks accept both.

const sectorSize = 512

var blankPage [pageSize]byte

// HasBlankSector reports whether the record has as many zeros in a row as a disk's sector holds. In a record of texts and
// numbers that is damage.
func (row Row) HasBlankSector() bool { return bytes.Contains(row.record, blankPage[:sectorSize]) }

// isBlanked is the test for binary data, such as a picture's padding or an R*Tree's node. part is a record's bytes on one page,
// from an offset on. A disk blanks whole sectors, so its zeros begin and end at their borders, and those of data hardly ever do.
func isBlanked(part []byte, offset int) bool {
	for {
		start := bytes.Index(part, blankPage[:sectorSize])
		if start < 0 {
			return false
		}
		rest := bytes.TrimLeft(part[start:], "\x00")
		end := len(part) - len(rest)
		isAligned := (offset+start)%sectorSize == 0 && (offset+end)%sectorSize == 0
		if isAligned && len(rest) > 0 { // a record often ends with its page
			return true
		}
		part = rest
		offset += end
	}
}

// isBlankedOverflow is isBlanked for an overflow page that is used up to end. Zeros from a sector's border to the end of the
// page count too, which covers a page that is all blank.
func isBlankedOverflow(page []byte, end int) bool {
	tail := len(bytes.TrimRight(page, "\x00"))
	hasBlankTail := tail%sectorSize == 0 && tail < end
	return hasBlankTail || isBlanked(page[:end], 0)
}
