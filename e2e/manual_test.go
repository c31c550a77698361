package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/testrun"
)

const manualDir = "../handlers/manual/"

// manualPages lists the English pages. TestTranslationsAreWhole holds the Spanish ones to the same blocks.
func manualPages(t *testing.T) []string {
	return slices.DeleteFunc(must(filepath.Glob(manualDir+"*.md"))(t), func(path string) bool { return strings.HasSuffix(path, ".es.md") })
}

// Every block of the manual parses. A reader who types a page's commands in their order, in an empty directory, meets no
// failure and gets the answers that the page shows.
func TestManual(t *testing.T) {
	testrun.OnlyOn(t, "unix", "bash")
	t.Parallel()
	for _, path := range manualPages(t) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			page := e2etest.ReadText(t, path)
			if strings.Contains(codeBlock.ReplaceAllString(page, ""), "```") {
				t.Error("a block has no language or is indented, so it would not be tested")
			}
			hasCommands := false
			for _, text := range codeBlock.FindAllString(page, -1) {
				b, err := readBlock(text)
				if err := errors.Join(err, b.parse()); err != nil {
					t.Fatalf("%v:\n%s", err, text)
				}
				hasCommands = hasCommands || b.isFollowed()
			}
			if !hasCommands || path == nodeGuide || path == pythonGuide { // TestKitGuides types those
				return
			}
			testrun.Slow(t, "types a page's commands")
			t.Parallel()
			comparePage(t, path, newTerminal(t).follow(page))
		})
	}
}

// The answers and examples that the documents beside the code show are the program's.
func TestPages(t *testing.T) {
	for _, path := range documents(t) {
		text := e2etest.ReadText(t, path)
		runs := consoleBlock.MatchString(text) || strings.Contains(text, "<!-- ")
		if !runs || path == readmePath || strings.HasPrefix(path, manualDir) {
			continue
		}
		t.Run(filepath.Base(path), func(t *testing.T) {
			if strings.Contains(text, "\n$ comanda prove") {
				testrun.Long(t, "a page that runs proofs")
			} else if consoleBlock.MatchString(text) {
				testrun.Slow(t, "a page with a server")
			}
			t.Parallel()
			checkPage(t, path)
		})
	}
}

// checkPage types a page's commands beside a fresh server, and fills its marked blocks from the program.
func checkPage(t *testing.T, path string) {
	want := e2etest.ReadText(t, path)
	if strings.Contains(want, "<!-- effect -->") {
		want = replaceAfter(t, want, "<!-- effect -->", "```go\n"+e2etest.ReadText(t, "../effects/testdata/send_receipt.go")+"```\n")
	}
	if consoleBlock.MatchString(want) {
		term := newTerminal(t)
		term.enter("comanda serve")
		want = term.replay(want)
	}
	comparePage(t, path, want)
}

// comparePage fails unless the page is want. With -update it writes want, and the same answers into the translation.
func comparePage(t *testing.T, path, want string) {
	t.Helper()
	if !*e2etest.UpdatePages {
		if diff := cmp.Diff(strings.Split(e2etest.ReadText(t, path), "\n"), strings.Split(want, "\n")); diff != "" {
			t.Errorf("%s (-says +true; -update rewrites it):\n%s", path, diff)
		}
		return
	}
	e2etest.WriteText(t, path, want)
	path = strings.TrimSuffix(path, ".md") + ".es.md"
	if spanish, err := os.ReadFile(path); err == nil {
		blocks := consoleBlock.FindAllString(want, -1)
		e2etest.WriteText(t, path, consoleBlock.ReplaceAllStringFunc(string(spanish), func(block string) string {
			if len(blocks) > 0 {
				block, blocks = blocks[0], blocks[1:]
			}
			return block
		}))
	}
}
