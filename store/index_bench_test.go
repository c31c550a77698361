//go:build linux

package store

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// spent returns this process's processor time in µs, the bytes that it has written, and the size of the file.
func (s *testShop) spent() [3]float64 {
	var usage syscall.Rusage
	s.check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	io, _ := os.ReadFile("/proc/self/io") // without it, 0 bytes are reported
	_, after, _ := strings.Cut(string(io), "wchar:")
	var written float64
	_, _ = fmt.Sscan(after, &written)
	size, err := outbox.ReadNumber(s.Context(), s.db.DB, views.SQLSize)
	s.check(err)
	return [3]float64{float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1000, written, float64(size)}
}

// The cost of the index for an order of three lines, beside that of storing and settling it in groups of 32, without
// HTTP and syncs. Medians of ten turns.
func BenchmarkIndexCost(b *testing.B) {
	const group = 32
	s, orders, turns := newTill(b), 8192, map[string][]float64{}
	if testing.Short() {
		orders = 512
	}
	measure := func(name string, do func()) {
		before := s.spent()
		do()
		for i, after := range s.spent() {
			unit := name + []string{"-cpu-µs", "-written-B", "-file-B"}[i]
			turns[unit] = append(turns[unit], (after-before[i])/float64(orders))
		}
	}
	for turn := range 10 {
		measure("order", func() {
			for first := turn * orders; first < (turn+1)*orders; first += group {
				s.now.Add(group * 30_000)
				update(b, s.db, func(tx *outbox.Tx) (err error) {
					for i := first; i < first+group && err == nil; i++ {
						o := pesos(fmt.Sprint("ORD-", i), fmt.Sprint("CUS-", i*7919%5000), fmt.Sprint(20+i*31%3000, ".50"))
						_, err = shop.In(tx).Record(decisionOf(o, fmt.Sprint("CF-", i%20), fmt.Sprint("TE-", i%7), "MOL-01"))
					}
					return err
				})
				c := claim(b, s.db, outbox.ClaimRequest{})
				update(b, s.db, func(tx *outbox.Tx) error {
					_, err := tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerInventory)
					return err
				})
			}
		})
		measure("index", s.index)
	}
	for unit, all := range turns {
		slices.Sort(all)
		b.ReportMetric((all[4]+all[5])/2, unit)
	}
	b.ReportMetric(0, "ns/op")
}
