package relay

import (
	"runtime/debug"
	"testing"
)

func TestSoftLimitGrowsWithTheMachine(t *testing.T) {
	for availableMiB, wantMiB := range map[int64]int64{64: 44, 128: 44, 512: 236, 4096: 2028} {
		if got := softLimit(availableMiB<<20) >> 20; got != wantMiB {
			t.Errorf("with %d MiB the limit is %d MiB, want %d", availableMiB, got, wantMiB)
		}
	}
}

func TestOperatorsMemoryLimitStays(t *testing.T) {
	const operators = 3 << 30
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(operators))
	t.Setenv("GOMEMLIMIT", "3GiB")
	LimitMemory()
	if got := debug.SetMemoryLimit(-1); got != operators {
		t.Errorf("the operator's limit has become %d", got)
	}
	t.Setenv("GOMEMLIMIT", "")
	LimitMemory()
	if got, want := debug.SetMemoryLimit(-1), softLimit(availableMemory()); got != want {
		t.Errorf("the limit is %d, want %d", got, want)
	}
}
