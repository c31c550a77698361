package btree

import (
	"bytes"
	"strings"
)

// Zeros are the only sign of a blank sector within a value, or of a blank last overflow page. SQLite's checks accept both.

const (
	sectorSize = 512
	// The first sector of an overflow page begins with a page number, so it has four bytes less of the record.
	shortestBlank = sectorSize - 4
	// The data beside a blank sector can end or begin with a few zeros of its own.
	adjacentZeros = 8
	// So many zeros before a page show that its own zeros continue a padding.
	shortestPadding = 64
)

var zeros [sectorSize]byte

// HasBlankSector reports whether the record has as many zeros in a row as a blank sector leaves. In a record of texts and
// numbers that is damage.
func (row Row) HasBlankSector() bool { return bytes.Contains(row.record, zeros[:shortestBlank]) }

// IsBlankedText is HasBlankSector for one value. It is false for a blob.
func IsBlankedText(value any) bool {
	text, _ := value.(string)
	return strings.Contains(text, string(zeros[:shortestBlank]))
}

// isBlanked is the test for binary data, such as a picture's padding or an R*Tree's node. part is a record's bytes on one page,
// from an offset on. A disk blanks whole sectors, so its zeros begin and end at their borders, and those of data hardly ever do.
// Zeros at the end of part are left to endsBlank.
func isBlanked(part []byte, offset int) bool {
	for {
		start := bytes.Index(part, zeros[:])
		if start < 0 {
			return false
		}
		rest := bytes.TrimLeft(part[start:], "\x00")
		end := len(part) - len(rest)
		beginsAtBorder := (offset+start+adjacentZeros)%sectorSize <= adjacentZeros
		endsAtBorder := (offset+end)%sectorSize <= adjacentZeros
		if beginsAtBorder && endsAtBorder && len(rest) > 0 {
			return true
		}
		part = rest
		offset += end
	}
}

// endsBlank reports whether part has only zeros from a sector's border on. With one border for evidence, that must be exact.
func endsBlank(part []byte, offset int) bool {
	start := len(bytes.TrimRight(part, "\x00"))
	return (offset+start)%sectorSize == 0 && start < len(part)
}

// isBlankedOverflow tests the used part of an overflow page, which follows the bytes of record.
func isBlankedOverflow(used, record []byte) bool {
	isAllZeros := len(bytes.TrimLeft(used, "\x00")) == 0
	if isAllZeros && bytes.HasSuffix(record, zeros[:shortestPadding]) {
		return false
	}
	return isBlanked(used, 0) || endsBlank(used, 0)
}
