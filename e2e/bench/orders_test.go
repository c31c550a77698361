//go:build integration

package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
	"comanda/store/views"
)

// benchServer is a server on a new file, with a sender of orders and another client of the file.
type benchServer struct {
	*prove.Proof
	b      *testing.B
	server *harness.Child
	load   load
	sql    *harness.Outside
	sent   int
}

// newBenchServer starts a server whose orders have three products, and a customer with credit.
func newBenchServer(b *testing.B, p *prove.Proof, args ...string) *benchServer {
	s := &benchServer{Proof: p, b: b, server: must(p.Serve("", args...))(b)}
	must(0, s.Client.Credit(b.Context(), s.server.URL, "CUS-7", "999999999"))(b)
	s.load = load{addr: strings.TrimPrefix(s.server.URL, "http://"), request: orderRequest, wants: `"tickets":["inventory:`}
	s.sql = must(harness.OpenOutside(s.File))(b)
	b.Cleanup(func() { _ = s.sql.Close() }) // its file is removed next
	return s
}

// send returns the time of each of n new orders, and how many were answered a second.
func (s *benchServer) send(senders, n int) (took, float64) {
	t, spent, err := s.load.send(s.b.Context(), senders, s.sent, s.sent+n)
	must(0, err)(s.b)
	s.sent += n
	return t, float64(n) / spent.Seconds()
}

// sender returns a function that sends one new order on a connection that stays open, and says when it began.
func (s *benchServer) sender() func() time.Time {
	line := must(s.load.dial(s.b.Context()))(s.b)
	s.b.Cleanup(func() { _ = line.conn.Close() }) // it has had all its answers
	return func() time.Time {
		request, began := s.load.request(s.sent), time.Now()
		must(0, line.ask(request, s.load.wants))(s.b)
		s.sent++
		return began
	}
}

// awaitRow waits until the query gives a row.
func awaitRow(b *testing.B, client *harness.Outside, pause time.Duration, query string, args ...any) {
	testrun.Wait{Within: time.Minute, Every: pause}.Await(b, query, func() bool {
		return len(must(client.Query(b.Context(), query, args...))(b)) > 0
	})
}

// awaitDone waits until so many tickets are done.
func awaitDone(b *testing.B, client *harness.Outside, tickets int) {
	awaitRow(b, client, 5*time.Millisecond, `SELECT 1 WHERE (SELECT sum(n) FROM ticket_counts) = $1`, tickets)
}

// awaitIndex waits until every whole set of orders is indexed.
func (s *benchServer) awaitIndex() {
	awaitRow(s.b, s.sql, 20*time.Millisecond, `SELECT 1 WHERE (SELECT coalesce(max(last_order), 0) FROM index_cursor) > $1`, s.sent-views.IndexSet)
}

func (s *benchServer) usedBytes() float64 {
	const query = `SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size`
	return must(strconv.ParseFloat(must(s.sql.Answer(s.b.Context(), query))(s.b), 64))(s.b)
}

// benchLoads are the loads of orders and of webhooks. Each sender has one request under way.
var benchLoads = []struct {
	name           string
	senders, burst int
}{{"1 sender", 1, 256}, {"64 senders", 64, 2048}}

// How fast a server without a relay answers orders.
func BenchmarkOrders(b *testing.B) {
	for _, l := range benchLoads {
		b.Run(fmt.Sprint(l.senders), func(b *testing.B) {
			inTurns(b, 25, func(exe string) turn {
				s := newBenchServer(b, shoptest.OnFile(b, exe), "--no-relay")
				return func() []figure {
					t, rate := s.send(l.senders, scaled(l.burst))
					return []figure{{"orders per second, " + l.name, rate}, {"p99 latency of orders, " + l.name + ", ms", t.at(0.99)},
						{"memory with " + l.name + ", MiB", residentMiB(b, s.server.PID)}}
				}
			})
		})
	}
}

// What an order costs until its tickets are done and it is in the order index.
func BenchmarkCost(b *testing.B) {
	for _, l := range benchLoads {
		b.Run(fmt.Sprint(l.senders), func(b *testing.B) {
			inTurns(b, 5, func(exe string) turn {
				s, n := newBenchServer(b, shoptest.OnFile(b, exe)), float64(scaled(l.burst))
				return func() []figure {
					room, processor, began := s.usedBytes(), processorMs(b, s.server.PID), time.Now()
					s.send(l.senders, int(n))
					awaitDone(b, s.sql, 3*s.sent)
					spent := time.Since(began)
					s.awaitIndex()
					return []figure{{"end-to-end throughput in orders/s, " + l.name, n / spent.Seconds()},
						{"CPU time per order, " + l.name + ", ms", (processorMs(b, s.server.PID) - processor) / n},
						{"bytes per order, " + l.name, (s.usedBytes() - room) / n},
						{"memory with the relay on, " + l.name + ", MiB", residentMiB(b, s.server.PID)}}
				}
			})
		})
	}
}

// A lone order finds the machine idle, and its end is noticed within lookEvery.
const lonePause, lookEvery = 20 * time.Millisecond, 200 * time.Microsecond

// What a shop meets most: one order at a time, with nothing else to do.
func BenchmarkLone(b *testing.B) {
	const sqlEffect = `SELECT 1 FROM external_effects_log WHERE effect_key = $1`
	inTurns(b, 5, func(exe string) turn {
		s, n := newBenchServer(b, shoptest.OnFile(b, exe)), scaled(80)
		send := s.sender()
		return func() []figure {
			var answered, done, inserted []float64
			written := writtenKB(b, s.server.PID)
			for range n {
				time.Sleep(lonePause)
				began := send()
				answered = append(answered, ms(time.Since(began)))
				awaitRow(b, s.sql, lookEvery, sqlEffect, fmt.Sprintf("inventory:ORD-%d:MOL-01", s.sent-1))
				done = append(done, ms(time.Since(began)))
			}
			written = writtenKB(b, s.server.PID) - written
			for i := range n / 4 {
				time.Sleep(lonePause)
				id := fmt.Sprint("SQL-", s.sent, "-", i)
				must(s.sql.Exec(b.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
					VALUES ($1, 'issue_refund', '{"amount":1,"currency":"MXN"}', 'refund:' || $1)`, id))(b)
				began := time.Now()
				awaitRow(b, s.sql, lookEvery, sqlEffect, "refund:"+id)
				inserted = append(inserted, ms(time.Since(began)))
			}
			return []figure{{"response latency of an isolated order, ms", median(answered)}, {"end-to-end latency of an isolated order, ms", median(done)},
				{"end-to-end latency of an application's INSERT, ms", median(inserted)}, {"bytes written per isolated order, kB", written / float64(n)}}
		}
	})
}

// How much `comanda backup` of 20,000 orders delays new ones, which come 200 a second.
func BenchmarkBackup(b *testing.B) {
	inTurns(b, 3, func(exe string) turn {
		s, to := newBenchServer(b, shoptest.OnFile(b, exe)), filepath.Join(b.TempDir(), "backup.db")
		s.send(64, scaled(20_000))
		awaitDone(b, s.sql, 3*s.sent)
		s.awaitIndex()
		return func() []figure {
			var beside, alone took
			backup, ended := exec.CommandContext(b.Context(), exe, "backup", to, "--db", s.File), make(chan error, 1)
			backup.Env = harness.Scrubbed()
			send, tick, began := s.sender(), time.Tick(5*time.Millisecond), time.Now()
			go func() { ended <- backup.Run() }()
			for ; len(beside) == 0 || len(ended) == 0; <-tick {
				beside = append(beside, time.Since(send()))
			}
			spent := time.Since(began)
			must(0, <-ended)(b)
			for ; len(alone) < scaled(300); <-tick {
				alone = append(alone, time.Since(send()))
			}
			must(0, os.Remove(to))(b)
			slices.Sort(beside)
			slices.Sort(alone)
			return []figure{{"a backup of 20,000 orders, s", spent.Seconds()}, {"p99 latency of orders during it, ms", beside.at(0.99)},
				{"max latency of orders during it, ms", beside.at(1)}, {"p99 latency of orders without it, ms", alone.at(0.99)}}
		}
	})
}
