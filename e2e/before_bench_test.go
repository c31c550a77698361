package e2e

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/store"
)

// The cost of an order in this program beside the one that COMANDA_BEFORE names, in ten turns: the time until it is
// carried out, the processor time and the room in the file, the order index included. A machine's speed changes within seconds, so in each
// turn both programs run, and take short bursts of orders by turns.
func BenchmarkBefore(b *testing.B) {
	programs := bothPrograms(b)
	for _, c := range []struct{ senders, bursts, orders int }{{1, 32, 32}, {64, 12, 512}} {
		var times, processor, bytes []float64
		for turn := range 10 {
			both := [2]*costMeter{newCostMeter(b, programs[0]), newCostMeter(b, programs[1])}
			for i := range 2 * c.bursts {
				both[(turn+i+i/2)%2].burst(c.senders, c.orders)
			}
			times = append(times, both[1].took.Seconds()/both[0].took.Seconds())
			both[0].awaitIndex()
			both[1].awaitIndex()
			bytes = append(bytes, (both[1].used()-both[1].empty)/(both[0].used()-both[0].empty))
			processor = append(processor, both[1].end()/both[0].end())
		}
		fmt.Printf("%2d senders: time %.3f (%.2f–%.2f), processor %.3f (%.2f–%.2f), bytes %.3f (%.3f–%.3f)\n", c.senders,
			median(times), slices.Min(times), slices.Max(times), median(processor), slices.Min(processor), slices.Max(processor),
			median(bytes), slices.Min(bytes), slices.Max(bytes))
	}
	b.ReportMetric(0, "ns/op")
}

// costMeter is a server on a new file, with the cost of its orders so far.
type costMeter struct {
	*proof
	b      *testing.B
	server *child
	ticks  int64   // of its start
	empty  float64 // pages in use before the first order
	sent   int
	took   time.Duration
}

func newCostMeter(b *testing.B, exe string) *costMeter {
	m := &costMeter{proof: onFile(b, exe), b: b}
	m.server = must(m.serve(""))(b)
	must(0, m.client.credit(b.Context(), m.server.url, "CUS-7", "999999999"))(b)
	m.ticks = must(cpuTicks(m.server.pid))(b)
	m.empty = m.used()
	return m
}

// used is the number of the file's pages that hold rows.
func (m *costMeter) used() float64 {
	client := must(openOutside(m.file))(m.b)
	pages := must(client.answer(m.b.Context(), `SELECT page_count - freelist_count FROM pragma_page_count, pragma_freelist_count`))(m.b)
	must(0, client.close())(m.b)
	return must(strconv.ParseFloat(pages, 64))(m.b)
}

// burst sends orders and waits until they are carried out.
func (m *costMeter) burst(senders, orders int) {
	b := m.b
	client := must(openOutside(m.file))(b)
	done := func() string {
		return must(client.answer(b.Context(), `SELECT coalesce(sum(n), 0) FROM ticket_counts`))(b)
	}
	done() // reads the schema
	began := time.Now()
	_, _, err := load{addr: strings.TrimPrefix(m.server.url, "http://"), request: orderRequest, wants: `"tickets":["inventory:`}.closed(b.Context(), senders, m.sent, m.sent+orders)
	must(0, err)(b)
	for m.sent += orders; done() != fmt.Sprint(3*m.sent); {
		time.Sleep(time.Millisecond)
	}
	m.took += time.Since(began)
	must(0, client.close())(b)
}

// awaitIndex waits until the server has indexed every whole set of orders, if its program has an index.
func (m *costMeter) awaitIndex() {
	ctx, client := m.b.Context(), must(openOutside(m.file))(m.b)
	if must(client.answer(ctx, `SELECT count(*) FROM sqlite_schema WHERE name = 'index_cursor'`))(m.b) == "1" {
		must(0, m.poll(ctx, client.answer, fmt.Sprint(`SELECT count(*) FROM index_cursor WHERE last_order > `, m.sent-store.IndexSet), "1"))(m.b)
	}
	must(0, client.close())(m.b)
}

// end stops the server, and returns its processor time in ticks.
func (m *costMeter) end() float64 {
	used := must(cpuTicks(m.server.pid))(m.b) - m.ticks
	must(0, m.server.endGently(m.b.Context()))(m.b)
	return float64(used)
}
