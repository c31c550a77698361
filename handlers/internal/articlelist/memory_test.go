package articlelist

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"

	"comanda/handlers/internal/listimport"
	"comanda/store/testrun"
)

func memory() (stats runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats
}

// A list and its plan are in memory until the last piece is written. The bound is 40 MB for the longest list.
func TestLongListStaysSmall(t *testing.T) {
	testrun.Slow(t, "plans 20,000 rows")
	const rows, mostBytesPerRow = 20_000, 400
	s := newArticleShop(t)
	file := []byte("Code,Name,Price,Cost,Department,Stock,Barcode\n")
	for i := range rows {
		file = fmt.Appendf(file, "K%d,Article number %[1]d,%d.50,1.10,Aisle %d,5,75%011[1]d\n", i, i%90+2, i%20)
	}
	before := memory().HeapAlloc
	list := Read(file, s.opt)
	p, err := list.Preview(t.Context(), s.db)
	if err != nil || p.New != rows {
		t.Fatal(err, p.Faults)
	}
	if perRow := (memory().HeapAlloc - before) / rows; perRow > mostBytesPerRow {
		t.Errorf("a row takes %d bytes, want %d at most", perRow, mostBytesPerRow)
	}
	runtime.KeepAlive(list)
	runtime.KeepAlive(p)
}

func TestImportHasItsOwnLimitOfMemory(t *testing.T) {
	const servers = 64 << 20
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(servers))
	runtime.GC()
	restore := listimport.MakeRoom()
	listimport.LimitMemory()() // a second one leaves the limit to the first
	during := debug.SetMemoryLimit(-1)
	restore()
	if after := debug.SetMemoryLimit(-1); during <= servers || during > 150<<20 || after != servers {
		t.Errorf("the limit is %d during an import, and %d afterwards", during, after)
	}
}

// Bytes are counted, since they follow the work and not the machine's speed.
func TestUnknownLinesReadTheirOrderOnce(t *testing.T) {
	allocated := func(n int) uint64 {
		s := newWebShop(t)
		s.apply("sku,name,price\nA,Agua,5")
		var lines []sold
		for i := range n {
			lines = append(lines, sold{fmt.Sprint("U", i), "", fmt.Sprint("Thing ", i), 1})
		}
		s.order("own/1", lines...)
		before := memory().TotalAlloc
		s.carryOut()
		return memory().TotalAlloc - before
	}
	if few, many := allocated(10), allocated(100); many > 12*few {
		t.Errorf("10 lines allocate %d bytes, and 100 lines %d", few, many)
	}
}
