// Package testrun tells a test whether it is part of the quick run, `go test ./...`, of the one with COMANDA_TEST=slow, or
// of the whole one with COMANDA_TEST=all. COMANDA_TEST=full is the whole run with the largest sizes. The package also holds
// what tests of several packages need to watch other goroutines. It stands under store because every package may import
// from there.
package testrun

import (
	"os"
	"testing"
)

// Var is the environment variable that asks for the whole run with the value "all".
const Var = "COMANDA_TEST"

// All reports whether the whole run was asked for, with any sizes.
func All() bool { return os.Getenv(Var) == "all" || isFull() }

func isFull() bool { return os.Getenv(Var) == "full" }

// Long skips a test in the quick run and says how to run it. kind names what takes the time, such as "a soak".
func Long(t testing.TB, kind string) {
	t.Helper()
	if !All() {
		t.Skipf("%s: run it with %s=all go test -timeout 40m -tags integration -run '^%s$' ./...", kind, Var, t.Name())
	}
}

// Quick reports whether this is the quick run. The value "slow" adds the tests that call Slow, and no others. It is for
// the runs that repeat a package's tests: on PostgreSQL, under the race detector, and on mutants.
func Quick() bool { return !All() && os.Getenv(Var) != "slow" }

// Slow is Long for a test of seconds, which the repeating runs can still afford.
func Slow(t testing.TB, kind string) {
	t.Helper()
	if Quick() {
		Long(t, kind)
	}
}

// Size is the size of a test that takes part in both runs.
func Size[T any](quick, all T) T {
	if All() {
		return all
	}
	return quick
}

// FullSize is the size of a test that would take minutes at its full one, which only the value "full" asks for. The usual
// size must still meet every kind of case.
func FullSize[T any](usual, full T) T {
	if isFull() {
		return full
	}
	return usual
}
