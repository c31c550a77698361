package order

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/handlers/ops/cputime"
)

func TestHostileBodies(t *testing.T) {
	manyKeys := make([]string, 100_000)
	for i := range manyKeys {
		manyKeys[i] = fmt.Sprintf(`"%x":0`, i)
	}
	for name, body := range map[string]string{
		"10,000 deep":           strings.Repeat("[", 10_000) + strings.Repeat("]", 10_000),
		"1,000,000 deep":        strings.Repeat("[", 1_000_000),
		"1,000,000 deep, keyed": strings.Repeat(`{"a":`, 1_000_000),
		"many keys":             "{" + strings.Join(manyKeys, ",") + "}",
		"many lines":            with("line_items", "["+strings.Repeat("0,", 500_000)+"0]"),
		"large exponent":        with("amount", "1e"+strings.Repeat("9", 1_000_000)),
		"small exponent":        with("amount", "1e-"+strings.Repeat("9", 1_000_000)),
		"many digits":           with("amount", strings.Repeat("9", 1_000_000)),
		"many decimals":         with("amount", "0."+strings.Repeat("0", 1_000_000)+"1"),
		"large quantity":        withQuantity("1e999999999"),
		"many escapes":          with("event_id", `"`+strings.Repeat(`\u00e9`, 170_000)+`"`),
	} {
		t.Run(name, func(t *testing.T) {
			start := cputime.Used(t)
			problemOf(t, body)
			if took := cputime.Used(t) - start; took > 5*time.Second {
				t.Errorf("took %s of CPU time", took)
			}
		})
	}
}
