package e2e

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"
)

// The bytes that a lone order with three tickets writes until it is carried out, read from the -wal of the built program.
// The box is idle before each order. The table gives frames an order, by b-tree and commit.
func BenchmarkWritten(b *testing.B) {
	const earlier, orders = 200, 500 // the earlier ones take each b-tree beyond its first page
	s := newUnderLoad(b, "")
	sender := must(s.load.dial(b.Context()))(b)
	defer sender.conn.Close()
	wal := walTail{file: must(os.Open(s.p.file + "-wal"))(b), pages: map[int64]bool{}}
	defer wal.file.Close()
	for i := range earlier + orders {
		if i == earlier {
			wal.commits, wal.blocks = nil, 0
		}
		if i >= earlier {
			time.Sleep(latencyPause)
		}
		id := 1000 + i
		done := s.server.watch(fmt.Sprintf(`"key":"inventory:ORD-%d:MOL-01"`, id))
		if err := sender.ask(orderRequest(id), s.load.wants); err != nil {
			b.Fatal(err)
		}
		must(s.server.await(b.Context(), done, "the order's last ticket"))(b)
		wal.read(b)
	}
	printFrames(wal.commits, treesByPage(b, s.p.file), orders)
	b.ReportMetric(float64(len(wal.commits))/orders, "commits/order")
	b.ReportMetric(float64(len(slices.Concat(wal.commits...)))/orders, "frames/order")
	b.ReportMetric(float64(wal.blocks*diskBlock)/orders, "disk-B/order")
	b.ReportMetric(0, "ns/op")
}

const diskBlock, walHead, frameHead = 4096, 32, 24

// walTail follows a -wal (https://sqlite.org/fileformat2.html). It must be read at least once between two checkpoints.
type walTail struct {
	file         *os.File
	salt         []byte
	at, pageSize int64
	pages        map[int64]bool // written since the last checkpoint

	commits [][]int64 // the pages of each
	blocks  int64     // of the disk, written by commits and checkpoints
}

func (w *walTail) read(t testing.TB) {
	w.readCommits()
	head := make([]byte, walHead)
	must(w.file.ReadAt(head, 0))(t)
	if bytes.Equal(head[16:24], w.salt) {
		return
	}
	copied := map[int64]bool{} // a new salt follows a checkpoint
	for page := range w.pages {
		copied[(page-1)*w.pageSize/diskBlock] = true
	}
	clear(w.pages)
	w.blocks += int64(len(copied)) + 1 // the new head is synced alone
	w.salt, w.at, w.pageSize = head[16:24], walHead, int64(binary.BigEndian.Uint32(head[8:]))
	w.readCommits()
}

func (w *walTail) readCommits() {
	var pages []int64
	for at, frame := w.at, make([]byte, frameHead); ; {
		if _, err := w.file.ReadAt(frame, at); err != nil || !bytes.Equal(frame[8:16], w.salt) {
			return
		}
		page := int64(binary.BigEndian.Uint32(frame))
		pages, w.pages[page], at = append(pages, page), true, at+frameHead+w.pageSize
		if endsCommit := binary.BigEndian.Uint32(frame[4:]) > 0; endsCommit {
			w.blocks += (at-1)/diskBlock - w.at/diskBlock + 1
			w.commits, pages, w.at = append(w.commits, pages), nil, at
		}
	}
}

func treesByPage(t testing.TB, file string) map[int64]string {
	o := must(openOutside(file))(t)
	defer o.close()
	trees := map[int64]string{}
	for _, row := range must(o.query(t.Context(), `SELECT pageno, name FROM dbstat WHERE pageno > 1`))(t) {
		trees[row[0].(int64)] = row[1].(string)
	}
	return trees
}

func printFrames(commits [][]int64, trees map[int64]string, orders float64) {
	const total = "(all)"
	kinds := []string{"accept", "settle", "claim", "other"}
	signs := []string{"events", "ledger", "outbox", total} // a commit is of the first kind whose b-tree it writes
	frames := map[string][4]float64{}
	for _, pages := range commits {
		var names []string
		for _, page := range pages {
			names = append(names, total, cmp.Or(trees[page], "(header, page map)"))
		}
		kind := slices.IndexFunc(signs, func(sign string) bool { return slices.Contains(names, sign) })
		for _, name := range names {
			row := frames[name]
			row[kind] += 1 / orders
			frames[name] = row
		}
	}
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer out.Flush()
	fmt.Fprintln(out, "b-tree\t"+strings.Join(kinds, "\t"))
	for _, name := range slices.Sorted(maps.Keys(frames)) {
		row := frames[name]
		fmt.Fprintf(out, "%s\t%.2f\t%.2f\t%.2f\t%.2f\n", name, row[0], row[1], row[2], row[3])
	}
}
