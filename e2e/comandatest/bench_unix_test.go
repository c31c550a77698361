//go:build unix

package comandatest_test

import (
	"syscall"
	"testing"
	"time"

	"comanda/e2e/comandatest"
)

// BenchmarkOneTicket reports the CPU time of the smallest test: open, one ticket, drain and close. The first one of a process
// also makes the template, and is reported apart.
func BenchmarkOneTicket(b *testing.B) {
	oneTicket := func() {
		t := newExampleT()
		defer t.end()
		box := comandatest.Open(t, mailBy(succeed))
		box.Add(mail("one"))
		box.Drain()
		box.RequireDone("one")
	}
	began := cpuTime(b)
	oneTicket()
	afterFirst := cpuTime(b)
	for b.Loop() {
		oneTicket()
	}
	b.ReportMetric((cpuTime(b)-afterFirst).Seconds()*1000/float64(b.N), "cpu-ms/op")
	b.ReportMetric((afterFirst-began).Seconds()*1000, "cpu-ms/first")
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkPeriodicSlot reports the CPU time of one slot of a periodic entry within an Advance.
func BenchmarkPeriodicSlot(b *testing.B) {
	box := comandatest.Open(b, mailEveryMinute())
	began := cpuTime(b)
	box.Advance(time.Duration(b.N) * time.Minute)
	b.ReportMetric((cpuTime(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
}
