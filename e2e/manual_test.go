package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/store/testrun"
)

// The answers and tables that the pages show are the program's. TestTranslationsAreWhole extends this to the Spanish ones.
func TestPages(t *testing.T) {
	for _, path := range documents(t) {
		text := readText(t, path)
		runs := consoleBlock.MatchString(text) || strings.Contains(text, "<!-- ")
		if !runs || path == readmePath || path == mappingPath || strings.HasSuffix(path, ".es.md") {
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

const mappingPath = "../handlers/manual/mapping.md"

// A command of the page about mappings sees the settings and the body that stand before it.
func TestPagesWithSettings(t *testing.T) {
	text := readText(t, mappingPath)
	want := text
	for _, at := range consoleBlock.FindAllStringIndex(text, -1) {
		term, before, block := newTerminal(t), text[:at[0]], text[at[0]:at[1]]
		for name, content := range map[string]string{"comanda.toml": lastBlock(before, "toml"), "sale.json": lastBlock(before, "json"), "kiosk.secret": strings.Repeat("0a", 32)} {
			writeText(t, filepath.Join(term.dir, name), content)
		}
		want = strings.Replace(want, block, term.replay(block), 1)
	}
	comparePage(t, mappingPath, want)
}

// lastBlock is the last block of code of a kind in a text.
func lastBlock(text, kind string) string {
	_, code, _ := strings.Cut(text[strings.LastIndex(text, "```"+kind+"\n"):], "\n")
	code, _, _ = strings.Cut(code, "```")
	return code
}

// checkPage types a page's commands beside a fresh server, and fills its marked blocks from the program.
func checkPage(t *testing.T, path string) {
	want := readText(t, path)
	if strings.Contains(want, "<!-- effect -->") {
		want = replaceAfter(t, want, "<!-- effect -->", "```go\n"+readText(t, "../effects/testdata/send_receipt.go")+"```\n")
	}
	if filepath.Base(path) == "settings.md" {
		want = replaceAfter(t, want, "<!-- flags -->", flagTable(t))
	}
	if consoleBlock.MatchString(want) {
		term := newTerminal(t)
		term.answer("comanda serve --addr 127.0.0.1:8080 &", "")
		want = term.replay(want)
	}
	comparePage(t, path, want)
}

// comparePage fails unless the page is want. With -update it writes want, and the same answers into the translation.
func comparePage(t *testing.T, path, want string) {
	t.Helper()
	if !*updatePages {
		if diff := cmp.Diff(strings.Split(readText(t, path), "\n"), strings.Split(want, "\n")); diff != "" {
			t.Errorf("%s (-says +true; -update rewrites it):\n%s", path, diff)
		}
		return
	}
	writeText(t, path, want)
	path = strings.TrimSuffix(path, ".md") + ".es.md"
	if spanish, err := os.ReadFile(path); err == nil {
		blocks := consoleBlock.FindAllString(want, -1)
		writeText(t, path, consoleBlock.ReplaceAllStringFunc(string(spanish), func(block string) string {
			if len(blocks) > 0 {
				block, blocks = blocks[0], blocks[1:]
			}
			return block
		}))
	}
}

func readText(t *testing.T, path string) string {
	t.Helper()
	return string(must(os.ReadFile(path))(t))
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
