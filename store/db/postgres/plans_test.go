package postgres

import "testing"

func TestPlansLastUntilATableDoubles(t *testing.T) {
	var p plans
	for _, step := range []struct {
		name               string
		aKiB, bKiB, wanted int64
	}{
		{"the first reading", 0, 1000, 0},
		{"a is still small", 32, 1000, 0},
		{"b has not doubled", 32, 1999, 0},
		{"a has grown", 40, 1999, 1},
		{"the plans are from b's later size", 40, 2000, 1},
		{"b has shrunk", 40, 100, 1},
		{"b has doubled since", 40, 200, 2},
	} {
		p.follow(map[int64]int64{1: step.aKiB << 10, 2: step.bKiB << 10})
		if got := p.generation.Load(); got != step.wanted {
			t.Fatalf("%s: generation %d, want %d", step.name, got, step.wanted)
		}
	}
}
