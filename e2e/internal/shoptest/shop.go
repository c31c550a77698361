package shoptest

import (
	"os"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/store/lab/storetest"
)

// OnFile returns a proof to start children with and to ask a file, outside of Prove. What it started
// ends with the test.
func OnFile(t testing.TB, exe string) *prove.Proof {
	t.Helper()
	p := prove.NewProof(prove.Config{Exe: exe, JSON: true}, prove.Entry{Name: "test"}, t.TempDir())
	t.Cleanup(func() { p.End(t.Context()) })
	return p
}

// OnMigrated is OnFile for the built program and a file that has the schema already, which saves its first start the
// migration. All such files have the same shop name.
func OnMigrated(t testing.TB) *prove.Proof {
	t.Helper()
	p := OnFile(t, e2etest.BuiltProgram(t))
	if err := os.Rename(storetest.File(t, "test.db"), p.File); err != nil {
		t.Fatal(err)
	}
	return p
}

// OnURL is OnFile for a PostgreSQL database.
func OnURL(t testing.TB, exe, url string) *prove.Proof {
	t.Helper()
	p := OnFile(t, exe)
	p.File = url
	return p
}

// must returns what a call returned, and fails the test if that was an error.
func must[T any](v T, err error) func(testing.TB) T { return e2etest.Must(v, err) }
