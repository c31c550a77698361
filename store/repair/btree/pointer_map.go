package btree

// With auto_vacuum, SQLite keeps a pointer map: the use and the parent of every page. It leads to the children of a broken
// page, and it tells a pointer that has gone astray.

// link is a page's entry in the pointer map.
type link struct {
	use    byte
	parent uint32
}

// The uses of a page.
const (
	unknownUse = iota // its part of the map is broken
	asRoot
	asFree
	asFirstOverflow
	asLaterOverflow
	asChild
)

const (
	linkBytes    = 5
	linksPerPage = pageSize / linkBytes
)

func (f *File) readPointerMap() {
	f.links = make([]link, int(f.pages)+1)
	if f.Header.lacksMap {
		return
	}
	f.mapIsWhole = true
	for number := uint32(2); number <= f.pages; number += linksPerPage + 1 {
		links := f.links[number+1 : min(number+linksPerPage, f.pages)+1]
		if !f.readLinks(number, links) {
			clear(links)
			f.mapIsWhole = false
			f.BrokenPages++
		}
	}
}

// readLinks reads one page of the map, and reports whether each of its entries is possible.
func (f *File) readLinks(number uint32, links []link) bool {
	page := f.page(number)
	if page == nil {
		return false
	}
	for i := range links {
		if number+1+uint32(i) == lockPage {
			continue
		}
		l := link{use: page[i*linkBytes], parent: uint32At(page, i*linkBytes+1)}
		needsParent := l.use != asRoot && l.use != asFree
		if l.use == unknownUse || l.use > asChild || needsParent != (l.parent != 0) {
			return false
		}
		links[i] = l
	}
	return true
}

// readFreelist marks the free pages of which the map says nothing.
func (f *File) readFreelist() {
	const mostLeaves = pageSize/4 - 2
	var found uint32
	for trunk := f.Header.freeTrunk; trunk != 0 && found < min(f.Header.freePages, f.pages); {
		page := f.page(trunk)
		if page == nil || uint32At(page, 4) > mostLeaves {
			break
		}
		f.markFree(trunk)
		leaves := uint32At(page, 4)
		for i := range int(leaves) {
			f.markFree(uint32At(page, 8+4*i))
		}
		found += 1 + leaves
		trunk = uint32At(page, 0)
	}
	if found != f.Header.freePages {
		f.BrokenPages++
	}
}

func (f *File) markFree(number uint32) {
	if number <= f.pages && f.links[number].use == unknownUse {
		f.links[number].use = asFree
	}
}

// mayBe reports whether a page exists, and the map has nothing against this use of it.
func (f *File) mayBe(number uint32, want link) bool {
	if number < 1 || number > f.pages {
		return false
	}
	return f.links[number].use == unknownUse || f.links[number] == want
}

// childrenOf lists the b-tree pages whose parent is a page, by the map.
func (f *File) childrenOf(parent uint32) []uint32 {
	if f.children == nil {
		f.children = map[uint32][]uint32{}
		for number, l := range f.links {
			if l.use == asChild {
				f.children[l.parent] = append(f.children[l.parent], uint32(number))
			}
		}
	}
	return f.children[parent]
}

// Roots lists the root pages of all tables and indexes by the map. isComplete is false if a part of the map is broken.
func (f *File) Roots() (roots []uint32, isComplete bool) {
	for number, l := range f.links {
		if l.use == asRoot {
			roots = append(roots, uint32(number))
		}
	}
	return roots, f.mapIsWhole
}
