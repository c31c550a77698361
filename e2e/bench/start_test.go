//go:build integration

package bench

import (
	"testing"
	"time"

	"comanda/e2e/internal/shoptest"
)

// The time from the start of the process to its first response, on a new file and then again on that file.
func BenchmarkStart(b *testing.B) {
	inTurns(b, 21, func(exe string) turn {
		return func() []figure {
			shop := shoptest.OnFile(b, exe)
			start := func() float64 {
				began := time.Now()
				server := must(shop.Serve(""))(b)
				timeGet(b, server.URL+"/readyz")
				took := ms(time.Since(began))
				must(0, shop.EndAll(b.Context(), server))(b)
				return took
			}
			first := start()
			later := start()
			return []figure{
				{"first start on a new file, ms", first},
				{"later start, ms", later},
				{"first start as a multiple of a later one", first / later},
			}
		}
	})
}
