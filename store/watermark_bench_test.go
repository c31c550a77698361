package store

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// BenchmarkWatermark commits isolated orders in turns to a file with a watermark and to one without. It reports the medians of
// their latencies, and of the ratio in each turn. Run it with -benchtime 500x.
func BenchmarkWatermark(b *testing.B) {
	const pause = 30 * time.Millisecond // before each order, so that the rate limit skips no watermark
	start := func(hasWatermark bool) *DB {
		database, err := Open(b.Context(), newPath(b), db.Options{Synchronous: "FULL"})
		noError(b, err)
		b.Cleanup(func() { noError(b, database.Close()) })
		h, err := database.NewHolder(b.Context(), 1)
		noError(b, err)
		b.Cleanup(func() { noError(b, h.Close()) })
		_, err = database.Arrive(b.Context(), h)
		noError(b, err)
		if hasWatermark {
			_, err = database.MoveIn(b.Context(), h, "", false)
			noError(b, err)
		} else {
			noError(b, database.WriteBack(b.Context())) // as MoveIn does
		}
		return database
	}
	files := [2]*DB{start(true), start(false)}

	var micros [2][]float64
	var ratios []float64
	for turn := 0; b.Loop(); turn++ {
		for i := range files {
			i = (i + turn) % len(files) // neither is always first
			time.Sleep(pause)
			began := time.Now()
			noError(b, files[i].Update(b.Context(), func(tx *outbox.Tx) error { return accept(tx, fmt.Sprint(turn)) }))
			micros[i] = append(micros[i], float64(time.Since(began).Microseconds()))
		}
		ratios = append(ratios, micros[0][turn]/micros[1][turn])
	}
	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	b.ReportMetric(median(micros[0]), "µs-with")
	b.ReportMetric(median(micros[1]), "µs-without")
	b.ReportMetric(median(ratios), "ratio")
	b.ReportMetric(0, "ns/op")
}
