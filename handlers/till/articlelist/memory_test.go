package articlelist

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"comanda/handlers/till/listimport"
	"comanda/store/lab/testrun"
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
	file := []byte("Code,Name,Price,Cost,Department,Stock,Barcode,Remarks\n")
	unread := strings.Repeat("x", 200)
	for i := range rows {
		file = fmt.Appendf(file, "K%d,Article number %[1]d,%d.50,1.10,Aisle %d,5,75%011[1]d,%[4]s\n", i, i%90+2, i%20, unread)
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

func TestCellsAreFreedAsTheyAreRead(t *testing.T) {
	file, _ := listimport.Read([]byte("sku,name,price\nA,Agua,5\nB,Pan,8"), "articles", []string{"sku", "name", "price"}, nil)
	var l List
	l.addSheet(file, file.Sheets[0])
	if len(l.entries) != 2 || file.Sheets[0].Rows[0].Cells != nil {
		t.Errorf("%d rows are read, and the sheet still has %v", len(l.entries), file.Sheets[0].Rows)
	}
	if first := l.layout.Rows()[0]; first[1] != "Agua" {
		t.Errorf("the layout's first row is %q", first)
	}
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
