package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// The rows are tested in package report.
func TestTillExport(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	b, dir := newBench(), t.TempDir()
	db, file := filepath.Join(dir, "c.db"), filepath.Join(dir, "year.xlsx")
	b.run("token", "add", "t", "--role", "view", "--db", db)
	if code := b.run("till", "export", "year", "--db", db); code != 0 || !strings.HasPrefix(b.out.String(), "number,kind,time") || !strings.Contains(b.err.String(), "--zone") {
		t.Errorf("it exits %d: %s%s", code, b.out.String(), b.err.String())
	}
	args := []string{"till", "export", "month", "2026-11-01", "--zone", "America/Mexico_City", "--xlsx", file, "--db", db}
	code := b.run(args...)
	b.failed(t, exitUsage, "a new file", args...)
	if written, _ := os.ReadFile(file); code != 0 || !strings.HasPrefix(string(written), "PK") {
		t.Errorf("it exits %d, and writes %.20q", code, written)
	}
	b.failed(t, exitUsage, "is no date", "till", "export", "year", "2026", "--db", db)
}
