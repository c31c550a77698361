package e2etest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// LastBlock is the last block of code of a kind in a text.
func LastBlock(text, kind string) string {
	_, code, _ := strings.Cut(text[strings.LastIndex(text, "```"+kind+"\n"):], "\n")
	code, _, _ = strings.Cut(code, "```")
	return code
}

// ReadText returns the contents of a file.
func ReadText(t *testing.T, path string) string {
	t.Helper()
	return string(Must(os.ReadFile(path))(t))
}

// WriteText writes a file that only its owner can read.
func WriteText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// FileWith writes text to a temporary file and returns its path.
func FileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// treeRoot returns the nearest directory at or above the working directory that has a go.mod.
func treeRoot() string {
	dir, err := os.Getwd()
	if err != nil {
		panic(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			panic("these tests must run inside comanda's source tree")
		}
		dir = parent
	}
}

// inTree returns the absolute path of a file that is named from the top of the source tree.
func inTree(name string) string { return filepath.Join(treeRoot(), name) }

// Listing returns the sorted names in a directory.
func Listing(t *testing.T, dir string) (names []string) {
	t.Helper()
	for _, e := range Must(os.ReadDir(dir))(t) {
		names = append(names, e.Name())
	}
	return names
}

// UpdatePages is the flag -update, with which tests rewrite the pages and pictures that they check.
var UpdatePages = flag.Bool("update", false, "write the true answers, tables and examples into the pages")
