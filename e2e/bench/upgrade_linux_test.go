//go:build integration

package bench

import (
	"os"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
)

// What the upgrade of a released program's file with 1,000,000 orders costs, without its backup.
func BenchmarkUpgrade(b *testing.B) {
	file := e2etest.LargeOldShop(b, scaled(1_000_000))
	cmd, size, began := e2etest.UpgradeOf(b, file), must(os.Stat(file))(b).Size(), time.Now()
	peakKB, err := e2etest.RunForPeak(cmd)
	if err != nil {
		b.Fatalf("%v: %s", err, cmd.Stderr)
	}
	printFigures(b, [][]figure{{{"the upgrade of 1,000,000 orders, s", time.Since(began).Seconds()}, {"its peak memory, MiB", float64(peakKB) / 1024},
		{"the growth of the file by it, %", 100 * float64(must(os.Stat(file))(b).Size()-size) / float64(size)}}})
}
