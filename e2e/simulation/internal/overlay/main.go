// Overlay writes the files for `go build -overlay` with which one seed gives one history: a few files of the installed Go,
// changed so that a testing/synctest bubble draws every choice from a seed. Package seeded sets that seed.
//
//	overlay GOROOT DIR
//
// It writes DIR/overlay.json and the files that this names. Their contents depend on GOROOT's alone, so the build cache
// holds. It exits 1 on a Go that the changes don't fit.
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"comanda/e2e/internal/overlay"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: overlay GOROOT DIR")
		os.Exit(2)
	}
	if err := write(filepath.Join(os.Args[1], "src"), os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "overlay:", err)
		os.Exit(1)
	}
}

func write(src, dir string) error {
	files, err := edited(src)
	if err != nil {
		return err
	}
	_, err = overlay.Add(dir, src, files)
	return err
}

// edited returns the texts of the changed and the added files, by their names below src.
func edited(src string) (map[string]string, error) {
	files := maps.Clone(added)
	for _, e := range edits {
		if files[e.file] == "" {
			text, err := os.ReadFile(filepath.Join(src, e.file))
			if err != nil {
				return nil, err
			}
			files[e.file] = string(text)
		}
		if !strings.Contains(files[e.file], e.old) {
			return nil, fmt.Errorf("%s of this Go has no %q", e.file, e.old)
		}
		files[e.file] = strings.ReplaceAll(files[e.file], e.old, e.new)
	}
	return files, nil
}
