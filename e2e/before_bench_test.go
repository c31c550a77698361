package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// The cost of an order in this program beside the one that COMANDA_BEFORE names, in ten turns: the time and the
// processor time until it is carried out, and the processor time with the order index brought up to date.
func BenchmarkBefore(b *testing.B) {
	programs := [2]string{os.Getenv("COMANDA_BEFORE"), builtProgram(b)}
	if programs[0] == "" {
		b.Skip("COMANDA_BEFORE names no earlier program")
	}
	for _, c := range []struct{ senders, orders int }{{1, 1024}, {64, 6400}} {
		var ratios [3][]float64
		for turn := range 10 {
			var costs [2][3]time.Duration
			for _, i := range []int{turn % 2, 1 - turn%2} {
				costs[i] = costOfOrders(b, programs[i], c.senders, c.orders)
			}
			for i := range ratios {
				ratios[i] = append(ratios[i], float64(costs[1][i])/float64(costs[0][i]))
			}
		}
		for i, name := range []string{"time", "processor", "processor, indexed"} {
			fmt.Printf("%2d senders, %-18s %.3f (%.2f–%.2f)\n", c.senders, name, median(ratios[i]), slices.Min(ratios[i]), slices.Max(ratios[i]))
		}
	}
	b.ReportMetric(0, "ns/op")
}

func costOfOrders(b *testing.B, exe string, senders, orders int) [3]time.Duration {
	check := func(err error) { must(0, err)(b) }
	p := onFile(b, exe)
	s := must(p.serve(""))(b)
	check(p.client.credit(b.Context(), s.url, "CUS-7", "999999999"))
	began, ticks := time.Now(), must(cpuTicks(s.pid))(b)
	_, _, err := load{addr: strings.TrimPrefix(s.url, "http://"), request: orderRequest, wants: `"tickets":["inventory:`}.closed(b.Context(), senders, 0, orders)
	check(err)
	client := must(openOutside(p.file))(b)
	for must(client.answer(b.Context(), `SELECT coalesce(sum(n), 0) FROM ticket_counts`))(b) != fmt.Sprint(3*orders) {
		time.Sleep(5 * time.Millisecond)
	}
	took, processor := time.Since(began), time.Duration(must(cpuTicks(s.pid))(b)-ticks)*10*time.Millisecond
	check(client.close())
	check(s.endGently(b.Context()))
	report := func(args ...string) time.Duration { // a program without an index refuses both calls alike
		cmd := exec.Command(exe, append([]string{"report", "day", "--db", p.file}, args...)...)
		cmd.Env = scrubbed()
		if err := cmd.Run(); exe == builtProgram(b) {
			check(err)
		}
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	return [3]time.Duration{took, processor, processor + report("--recount") - report()}
}
