//go:build integration

package bench

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
)

// A figure is one measured number. Its name says the unit, and is a row of SPEED.md.
type figure struct {
	name  string
	value float64
}

// A turn measures once. It returns the same figures each time, in the same order.
type turn func() []figure

// benched is the program of this tree, and after it the one that COMANDA_BEFORE names, if any.
func benched(b *testing.B) []string {
	if before := os.Getenv("COMANDA_BEFORE"); before != "" {
		return []string{e2etest.BuiltProgram(b), must(filepath.Abs(before))(b)}
	}
	return []string{e2etest.BuiltProgram(b)}
}

// scaled is n, and a tenth of it with -short, which only shows that a benchmark runs.
func scaled(n int) int {
	if testing.Short() {
		return max(1, n/10)
	}
	return n
}

// inTurns prepares each program, measures it n times and prints the figures. A machine's speed changes within seconds, so
// the programs alternate, and none is always first.
func inTurns(b *testing.B, n int, prepare func(exe string) turn) {
	var turns []turn
	for _, exe := range benched(b) {
		turns = append(turns, prepare(exe))
	}
	got := make([][][]figure, len(turns))
	for round := range scaled(n) {
		for i := range turns {
			i = (i + round) % len(turns)
			got[i] = append(got[i], turns[i]())
		}
	}
	printFigures(b, got...)
}

// printFigures prints a row for each figure of a program's turns. Given a second program's turns, it adds their median and
// the ratio of the first to the second, turn by turn.
func printFigures(b *testing.B, programs ...[][]figure) {
	for row, f := range programs[0][0] {
		values := make([][]float64, len(programs))
		for i, turns := range programs {
			for _, figures := range turns {
				values[i] = append(values[i], figures[row].value)
			}
		}
		fmt.Printf("| %s | %s | %s |", f.name, rounded(median(values[0])), leastToMost(values[0]))
		if len(programs) > 1 {
			var ratios []float64
			for i, before := range values[1] {
				ratios = append(ratios, values[0][i]/before)
			}
			fmt.Printf(" before %s | ratio %.3f | %s |", rounded(median(values[1])), median(ratios), leastToMost(ratios))
		}
		fmt.Println()
	}
	b.ReportMetric(0, "ns/op")
}

func leastToMost(of []float64) string {
	if len(of) == 1 {
		return "once"
	}
	return rounded(slices.Min(of)) + "–" + rounded(slices.Max(of))
}

func rounded(v float64) string {
	if v >= 100 && !math.IsInf(v, 0) {
		return prove.Thousands(int(math.Round(v)))
	}
	return fmt.Sprintf("%.3g", v)
}

func median(of []float64) float64 {
	of = slices.Sorted(slices.Values(of))
	return (of[len(of)/2] + of[(len(of)-1)/2]) / 2
}

// procSum adds up the number that follows label in the files of a process that match pattern. It needs Linux.
func procSum(b *testing.B, pid int, pattern, label string) (sum float64) {
	paths := must(filepath.Glob(fmt.Sprintf("/proc/%d/%s", pid, pattern)))(b)
	if len(paths) == 0 {
		b.Fatalf("this system has no /proc/%d/%s", pid, pattern)
	}
	number := regexp.MustCompile(`(?m)^` + label + `\s*(\d+)`)
	for _, path := range paths {
		sum += must(strconv.ParseFloat(string(number.FindSubmatch(must(os.ReadFile(path))(b))[1]), 64))(b)
	}
	return sum
}

func processorMs(b *testing.B, pid int) float64 { return procSum(b, pid, "task/*/schedstat", "") / 1e6 }
func writtenKB(b *testing.B, pid int) float64   { return procSum(b, pid, "io", "write_bytes:") / 1000 }
func residentMiB(b *testing.B, pid int) float64 { return procSum(b, pid, "status", "VmRSS:") / 1024 }
