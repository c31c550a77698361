package salvage

import (
	"bytes"
	"slices"
	"strings"

	"comanda/store/internal/repair/btree"
)

// binaryTables have the logo, and bodies that were stored before anything had read them.
var binaryTables = strings.Fields(`letterhead refused_bodies delivery_bodies delivery_answers`)

// isBlanked tells the zeros of a blank sector from zeros that are a row's data.
func (t *table) isBlanked(row btree.Row, values []any) bool {
	if !row.HasBlankSector() {
		return false
	}
	holdsAnyBytes := !t.isOwn || slices.Contains(binaryTables, t.name)
	if !holdsAnyBytes || row.IsBlanked || slices.ContainsFunc(values, btree.IsBlankedText) {
		return true
	}
	// The first record of a leaf ends with its page, so padding of a round size begins at a sector's border too.
	isRTreeNode := strings.HasSuffix(t.name, "_node") && t.position("nodeno") >= 0
	isPadded := isRTreeNode || isZeroBlob(values[len(values)-1])
	return row.EndsBlank && !isPadded
}

func isZeroBlob(value any) bool {
	blob, _ := value.([]byte)
	return len(blob) > 0 && len(bytes.TrimLeft(blob, "\x00")) == 0
}
