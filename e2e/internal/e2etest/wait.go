package e2etest

import (
	"testing"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// Patiently is a wait for another process, which a busy machine may hold up. seen, if any, tells what there was instead.
func Patiently(seen func() string) testrun.Wait {
	return testrun.Wait{Within: harness.Patience, Every: 20 * time.Millisecond, Seen: seen}
}

// Await asks a file as another client until the answer is the wanted one. Unlike the proofs' own way of asking it can
// read the files of older programs.
func Await(t *testing.T, file, query, want string) {
	t.Helper()
	o := Must(harness.OpenOutside(file))(t)
	defer o.Close()
	var last string
	Patiently(func() string { return "last it was " + last }).Await(t, query+" to answer "+want, func() bool {
		last = harness.RowsText(Must(o.Query(t.Context(), query))(t))
		return last == want
	})
}
