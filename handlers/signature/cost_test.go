//go:build unix

package signature

import (
	"strings"
	"syscall"
	"testing"
	"time"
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
			begun := cpuTime(t)
			err := v.Verify(r)
			if signsBody := !strings.HasPrefix(c.name, "mercadopago") && !strings.HasPrefix(c.name, "token"); err == nil && signsBody {
				t.Errorf("%s takes %s", c.name, name)
			}
			if took := cpuTime(t) - begun; took > refusedWithin {
				t.Errorf("%s: %s are refused after %s of CPU time", c.name, name, took)
			}
		}
	}
}

// cpuTime is the CPU time that this process has used in user mode. It does not grow while other processes run.
func cpuTime(t *testing.T) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano())
}
