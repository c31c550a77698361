package config

import (
	"os"
	"path/filepath"
	"testing"
)

// No text makes Read panic, and each problem has a line that is in the file.
func FuzzRead(f *testing.F) {
	f.Add(shopSettings)
	f.Add("source = [{name = \"a\", with = {b = 1}}, 5]\n[classify]\nfamilies = {CF = \"\"}\n")
	f.Add("[[source]]\n[source.pull]\nevry = 1\n[[source.with]]\n\"a b\" = 1979-05-27\n[refund.\"\"]\nurl = inf\n")
	path := filepath.Join(f.TempDir(), "c.toml")
	f.Fuzz(func(t *testing.T, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Read(path, flags)
		problems, ok := err.(*Problems)
		if !ok {
			return
		}
		lines := 1
		for _, c := range text {
			if c == '\n' {
				lines++
			}
		}
		for _, p := range problems.List {
			if p.Line < 0 || p.Line > lines {
				t.Errorf("line %d of %d: %s", p.Line, lines, p.Says)
			}
		}
	})
}
