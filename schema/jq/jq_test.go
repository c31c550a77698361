package jq

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"

	"github.com/itchyny/gojq"
)

func compiled(t *testing.T, source string) *Program {
	t.Helper()
	p, err := Compile(source, nil, gojq.WithFunction("crash", 0, 0, func(any, []any) any { panic("of jq's own") }))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// Each bound ends a run by itself, try or no try, and the earlier results come with its error.
func TestBounds(t *testing.T) {
	const long = time.Minute
	for _, c := range []struct {
		source string
		bounds Bounds
		want   error
	}{
		{`empty`, Bounds{Results: 1, Time: long}, nil},
		{`2`, Bounds{Results: 1, Time: long}, ErrResults},
		{`last(range(1e7))`, Bounds{Results: 2, Time: time.Millisecond}, ErrTime},
		{`last(range(1e4))`, Bounds{Results: 2, Time: long, Steps: 1000}, ErrSteps},
		{`[range(1000) | "x" * 100000] | length`, Bounds{Results: 2, Time: long, Memory: 8 << 20}, ErrMemory},
		{`"x" * 95`, Bounds{Results: 2, Time: long, Output: 98}, ErrOutput},
		{`reduce range(1002) as $i (0; [.])`, Bounds{Results: 2, Time: long, Output: 1 << 20}, ErrOutput},
		{`crash`, Bounds{Results: 2, Time: long}, ErrPanic},
	} {
		results, err := compiled(t, "1, try ("+c.source+") catch 0").Run(t.Context(), c.bounds, nil)
		if !errors.Is(err, c.want) || len(results) != 1 {
			t.Errorf("%s: %d results and %v, want 1 and %v", c.source, len(results), err, c.want)
		}
	}
}

func TestRunEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := compiled(t, `last(repeat(1))`).Run(ctx, Bounds{Results: 1, Time: 5 * time.Second}, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("it ended with %v", err)
	}
}

func TestGarbageIsNoAllowance(t *testing.T) {
	w := newWatch(t.Context(), Bounds{Time: time.Minute, Memory: 1})
	w.heap, w.checked = math.MaxInt64, -time.Second
	if err := w.check(); err != nil || w.heap == math.MaxInt64 {
		t.Errorf("%d bytes, %v", w.heap, err)
	}
}

func TestNoEnvironment(t *testing.T) {
	t.Setenv("A_SECRET", "s3cret")
	results, err := compiled(t, `$ENV + env | length`).Run(t.Context(), Bounds{Results: 1, Time: time.Minute}, nil)
	if err != nil || results[0] != 0 {
		t.Errorf("it sees %v variables: %v", results, err)
	}
}

func TestUsesGoesByTheSyntax(t *testing.T) {
	const source = `def way: $with.unpaid // ""; # skip("why")
		if . then not_paid ({ why: "gone(\($with.site))" }) else is_news(1) end`
	for name, want := range map[string]bool{"not_paid": true, "$with.unpaid": true, "$with.site": true, "$with.street": false, "skip": false, "gone": false, "news": false} {
		if got := Uses(source, name); got != want {
			t.Errorf("%s is used: %v", name, got)
		}
	}
}

// All runs of a program share its constants, so a del that writes to a map which it has not copied is a race that ends the process.
// gojq marks what it deletes with struct{}, and then sweeps the marks away. A mark that is gone shows such a write without a race.
func TestDelWritesToNoSharedValue(t *testing.T) {
	shared := map[string]any{"mark": struct{}{}}
	_, err := compiled(t, "del(.note) | length").Run(t.Context(), Bounds{Results: 1}, map[string]any{"settings": shared, "note": "for us"})
	if err != nil {
		t.Fatal(err)
	}
	if len(shared) != 1 {
		t.Error("del has written to a map that it was to leave alone")
	}
}
