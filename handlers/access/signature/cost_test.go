package signature

import (
	"strings"
	"testing"
	"time"

	"comanda/handlers/ops/cputime"
)

// refusedWithin is CPU time, with room for the race detector. BenchmarkRefuse prints what it takes.
const refusedWithin = 5 * time.Second

// A wrong signature under the most secrets that a file may hold costs the hashes of its body, and for a few vendors its
// reading.
func TestRefusedQuickly(t *testing.T) {
	for _, c := range vectors {
		v := c.verifier(t, manySecrets(c)...)
		for name, body := range largest() {
			if name != "zeros" && c.name != "adyen" && c.name != "zettle" && c.name != "mercadopago" {
				continue // the others don't read the body
			}
			r := c.request(t)
			r.Body = body
			begun := cputime.Used(t)
			err := v.Verify(r)
			if signsBody := !strings.HasPrefix(c.name, "mercadopago") && !strings.HasPrefix(c.name, "token"); err == nil && signsBody {
				t.Errorf("%s takes %s", c.name, name)
			}
			if took := cputime.Used(t) - begun; took > refusedWithin {
				t.Errorf("%s: %s are refused after %s of CPU time", c.name, name, took)
			}
		}
	}
}
