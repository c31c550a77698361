package bugs

import (
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"strings"

	"comanda/e2e/internal/overlay"
)

// switches is added to each package that has a bug.
const switches = `package %s

import (
	"os"
	"slices"
	"strings"
	"sync/atomic"
)

var (
	seededBugsChosen  = strings.Split(os.Getenv(%q), ",")
	seededBugsAreTold = os.Getenv(%q) != ""
	seededBugsReached [%d]atomic.Bool
)

func seededBug(n int, name, reached string) bool {
	if seededBugsAreTold && !seededBugsReached[n].Swap(true) {
		os.Stderr.WriteString(reached)
	}
	return slices.Contains(seededBugsChosen, name)
}
`

// Overlay lays all bugs over the tree at root. It writes into dir, and returns the value for go's flag -overlay.
func Overlay(dir, root string) (string, error) {
	texts, err := seed(root, All)
	if err != nil {
		return "", err
	}
	return overlay.Add(dir, root, texts)
}

// seed returns the texts of the changed and the added files, by their names from the top. Its error names every bug that
// does not fit.
func seed(root string, all []Bug) (map[string]string, error) {
	texts := map[string]string{}
	var misfits []error
	for n, b := range all {
		if texts[b.File] == "" {
			text, err := os.ReadFile(filepath.Join(root, b.File))
			if err != nil {
				misfits = append(misfits, fmt.Errorf("%s: %w", b.Name, err))
				continue
			}
			texts[b.File] = string(text)
		}
		changed, pkg, err := b.into(texts[b.File], n)
		if err != nil {
			misfits = append(misfits, fmt.Errorf("%s: %w", b.Name, err))
			continue
		}
		texts[b.File] = changed
		texts[path.Join(path.Dir(b.File), "seeded_bug.go")] = fmt.Sprintf(switches, pkg, Var, TellVar, len(all))
	}
	return texts, errors.Join(misfits...)
}

// into builds the list's nth bug into the text of its file, and tells the name of that file's package.
func (b Bug) into(text string, n int) (changed, pkg string, err error) {
	if times := strings.Count(text, b.Old); times != 1 {
		return "", "", fmt.Errorf("%s holds this %d times, not once: %s", b.File, times, b.Old)
	}
	chosen := fmt.Sprintf("seededBug(%d, %q, %q)", n, b.Name, b.Reached())
	piece := strings.NewReplacer("OLD", b.Old, "BUG", chosen).Replace(b.New)
	changed = strings.Replace(text, b.Old, piece, 1)
	file, err := parser.ParseFile(token.NewFileSet(), b.File, changed, parser.SkipObjectResolution)
	if err != nil {
		return "", "", err
	}
	return changed, file.Name.Name, nil
}
