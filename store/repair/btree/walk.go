package btree

import (
	"context"
	"math"
	"slices"
)

// Damage counts the pages and rows that a walk could not read.
type Damage struct {
	Pages int   // broken ones
	Rows  int64 // that are surely lost
	// Gaps are the ranges of rowids in which an unknown number of further rows is lost. Without rowids each has the whole range.
	Gaps []Range
}

// Range is the rowids from First to Last, both included.
type Range struct{ First, Last int64 }

// HasRowIDs reports whether the b-tree at a root page is that of a table with rowids. ok is false if the page is broken.
func (f *File) HasRowIDs(root uint32) (has, ok bool) {
	page := f.page(root)
	if page == nil {
		return false, false
	}
	n, ok := parseNode(page, root)
	return n.hasRowID, ok
}

// Walk calls visit once for each row of a b-tree that can be read, in the order of their keys unless an interior page is
// broken. It returns only the error of visit or of ctx.
func (f *File) Walk(ctx context.Context, root uint32, hasRowIDs bool, visit func(Row) error) (Damage, error) {
	w := walk{file: f, hasRowIDs: hasRowIDs, visit: visit, seen: make([]bool, int(f.pages)+1)}
	err := w.subtree(ctx, root, link{use: asRoot}, Range{First: math.MinInt64, Last: math.MaxInt64})
	return w.damage, err
}

type walk struct {
	file      *File
	hasRowIDs bool
	visit     func(Row) error
	seen      []bool
	damage    Damage
}

// enter reports whether a pointer may be followed. One to a free page, to another's page or in a circle may not.
func (w *walk) enter(number uint32, as link) bool {
	if !w.file.mayBe(number, as) || w.seen[number] {
		return false
	}
	w.seen[number] = true
	return true
}

func (w *walk) subtree(ctx context.Context, number uint32, as link, ids Range) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if !w.enter(number, as) {
		w.damage.Pages++
		w.damage.Gaps = append(w.damage.Gaps, ids)
		return nil
	}
	n, ok := w.readNode(number, as, ids)
	if !ok {
		return w.belowBrokenPage(ctx, number, ids)
	}
	asItsChild := link{use: asChild, parent: number}
	for _, c := range n.cells {
		if !n.isLeaf {
			before := ids
			if w.hasRowIDs {
				before.Last = c.rowID
				ids.First = c.rowID + 1
			}
			if err := w.subtree(ctx, c.child, asItsChild, before); err != nil {
				return err
			}
		}
		if n.isLeaf || !w.hasRowIDs {
			if err := w.row(c, number); err != nil {
				return err
			}
		}
	}
	if n.isLeaf {
		return nil
	}
	return w.subtree(ctx, n.right, asItsChild, ids)
}

// readNode also refuses a page that is whole in itself, and can't be the one that belongs here.
func (w *walk) readNode(number uint32, as link, ids Range) (node, bool) {
	page := w.file.page(number)
	if page == nil {
		return node{}, false
	}
	n, ok := parseNode(page, number)
	if !ok || n.hasRowID != w.hasRowIDs {
		return n, false
	}
	if len(n.cells) == 0 {
		isMisdirected := n.isLeaf && len(w.file.childrenOf(number)) > 0
		return n, as.use == asRoot && !isMisdirected
	}
	if !w.hasRowIDs {
		return n, true
	}
	for i := 1; i < len(n.cells); i++ {
		if n.cells[i].rowID <= n.cells[i-1].rowID {
			return n, false
		}
	}
	return n, n.cells[0].rowID >= ids.First && n.cells[len(n.cells)-1].rowID <= ids.Last
}

// belowBrokenPage goes on with the children that the pointer map names. An interior page of a table with rowids holds no
// row, and any other has one between each two children.
func (w *walk) belowBrokenPage(ctx context.Context, number uint32, ids Range) error {
	w.damage.Pages++
	children := w.file.childrenOf(number)
	if len(children) == 0 || !w.file.mapIsWhole {
		w.damage.Gaps = append(w.damage.Gaps, ids)
	}
	if len(children) > 0 && !w.hasRowIDs {
		w.damage.Rows += int64(len(children) - 1)
	}
	for _, child := range children {
		if err := w.subtree(ctx, child, link{use: asChild, parent: number}, ids); err != nil {
			return err
		}
	}
	return nil
}

func (w *walk) row(c cell, number uint32) error {
	row, ok := w.wholeRow(c, number)
	if !ok {
		w.damage.Pages++
		w.damage.Rows++
		return nil
	}
	return w.visit(row)
}

// wholeRow follows a cell's chain of overflow pages. The record grows page by page, so a wrong size allocates nothing.
func (w *walk) wholeRow(c cell, number uint32) (Row, bool) {
	localOffset := pageSize - cap(c.local) // it is a slice of its page
	row := Row{ID: c.rowID, record: slices.Clip(c.local), IsBlanked: isBlanked(c.local, localOffset)}
	row.EndsBlank = endsBlank(c.local, localOffset)
	as := link{use: asFirstOverflow, parent: number}
	next := c.overflow
	for int64(len(row.record)) < c.size {
		if !w.enter(next, as) {
			return Row{}, false
		}
		page := w.file.page(next)
		if page == nil {
			return Row{}, false
		}
		end := 4 + min(c.size-int64(len(row.record)), pageSize-4)
		row.IsBlanked = row.IsBlanked || isBlankedOverflow(page[:end], row.record)
		row.record = append(row.record, page[4:end]...)
		as = link{use: asLaterOverflow, parent: next}
		next = uint32At(page, 0)
	}
	return row, next == 0
}
