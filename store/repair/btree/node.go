package btree

// The first byte of a b-tree page. A table WITHOUT ROWID is stored as an index.
const (
	indexInterior = 2
	tableInterior = 5
	indexLeaf     = 10
	tableLeaf     = 13
)

// node is a parsed page of a b-tree.
type node struct {
	isLeaf   bool
	hasRowID bool
	cells    []cell
	right    uint32 // the last child
}

type cell struct {
	child    uint32 // on an interior page: the page with the rows before this cell
	rowID    int64
	size     int64  // of the whole record
	local    []byte // the part of the record that is on this page
	overflow uint32 // the page with the next part, or 0
}

// parseNode accepts a page only if its cells and free blocks account for every byte, as SQLite's integrity_check demands. A
// page with one wrong cell is given up whole: the damage may have reached into its neighbours, and a changed amount is worse
// than a row that is reported as lost.
func parseNode(page []byte, number uint32) (n node, ok bool) {
	header := page
	if number == 1 {
		header = page[headerBytes:]
	}
	kind := header[0]
	if kind != indexInterior && kind != tableInterior && kind != indexLeaf && kind != tableLeaf {
		return n, false
	}
	n.isLeaf = kind == indexLeaf || kind == tableLeaf
	n.hasRowID = kind == tableInterior || kind == tableLeaf
	pointers := pageSize - len(header) + 8
	if !n.isLeaf {
		n.right = uint32At(header, 8)
		pointers += 4
	}
	count := uint16At(header, 3)
	content := uint16At(header, 5)
	if pointers+2*count > content || content > pageSize {
		return n, false
	}

	accounted, ok := freeBytes(page, uint16At(header, 1), content)
	if !ok {
		return n, false
	}
	accounted += int(header[7]) // fragments
	n.cells = make([]cell, count)
	for i := range n.cells {
		at := uint16At(page, pointers+2*i)
		if at < content || at >= pageSize {
			return n, false
		}
		length := n.parseCell(page[at:], &n.cells[i])
		if length == 0 {
			return n, false
		}
		accounted += max(length, 4) // a cell takes at least the room of a free block's header
	}
	return n, accounted == pageSize-content
}

// freeBytes adds up the chain of free blocks, which lie in ascending order from the offset least on.
func freeBytes(page []byte, block, least int) (sum int, ok bool) {
	for ; block != 0; block = uint16At(page, block) {
		if block < least || block+4 > pageSize {
			return 0, false
		}
		size := uint16At(page, block+2)
		if size < 4 {
			return 0, false
		}
		sum += size
		least = block + size
	}
	return sum, true
}

// parseCell returns the length of the cell with which b begins, or 0 if it runs over the end of the page.
func (n *node) parseCell(b []byte, c *cell) int {
	r := reader{rest: b}
	if !n.isLeaf {
		c.child = r.uint32()
	}
	hasRecord := n.isLeaf || !n.hasRowID
	if hasRecord {
		c.size = r.varint()
	}
	if n.hasRowID {
		c.rowID = r.varint()
	}
	local := localBytes(c.size, n.hasRowID)
	c.local = r.take(local)
	if local < c.size {
		c.overflow = r.uint32()
	}
	if r.failed {
		return 0
	}
	return len(b) - len(r.rest)
}

// localBytes is how much of a record stays on its b-tree page.
func localBytes(size int64, hasRowID bool) int64 {
	const least = (pageSize-12)*32/255 - 23
	most := int64((pageSize-12)*64/255 - 23)
	if hasRowID {
		most = pageSize - 35
	}
	if size <= most {
		return size
	}
	local := least + (size-least)%(pageSize-4)
	if local > most {
		return least
	}
	return local
}
