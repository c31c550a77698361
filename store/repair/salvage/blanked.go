package salvage

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"comanda/store/repair/btree"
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
	last := values[len(values)-1]
	isRTreeNode := strings.HasSuffix(t.name, "_node") && t.position("nodeno") >= 0
	if isRTreeNode {
		blank := blankCellsAtEnd(last)
		return blank > 1 || (blank == 1 && row.EndsBlank) // ids are unique, so only one cell can be all zeros by right
	}
	return row.EndsBlank && !isZeroBlob(last)
}

// blankCellsAtEnd counts the last cells in use of an R*Tree's node that have only zeros. A node has its depth and its number of
// cells in two bytes each, and then room for 51 cells. On pages too small for those, the result is 0.
func blankCellsAtEnd(value any) int {
	const headerSize, capacity = 4, 51
	node, _ := value.([]byte)
	room := len(node) - headerSize
	if room <= 0 || room%capacity != 0 {
		return 0
	}
	cellSize := room / capacity
	used := int(binary.BigEndian.Uint16(node[2:])) * cellSize
	written := len(bytes.TrimRight(node[headerSize:], "\x00"))
	return max(0, used-written) / cellSize
}

func isZeroBlob(value any) bool {
	blob, _ := value.([]byte)
	return len(blob) > 0 && len(bytes.TrimLeft(blob, "\x00")) == 0
}
