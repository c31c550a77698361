package e2etest

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/overlay"
)

// BuiltWith builds the program with these texts in place of its files, which are named from the top.
func BuiltWith(t *testing.T, texts map[string]string, flags ...string) (exe string) {
	t.Helper()
	dir := t.TempDir()
	exe = filepath.Join(dir, "comanda")
	args := []string{"build", "-ldflags=-w", "-overlay", Must(overlay.Add(dir, treeRoot(), texts))(t), "-o", exe}
	GoTool(t, treeRoot(), slices.Concat(args, flags, []string{"."})...)
	return exe
}

// GoTool runs the go command in dir. It must succeed, and `go test` must report a passed test.
func GoTool(t *testing.T, dir string, args ...string) {
	t.Helper()
	cmd := exec.Command("go", args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil || (args[0] == "test" && !strings.Contains(string(out), "--- PASS")) {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// GoBlocks matches the blocks of Go in a Markdown page.
var GoBlocks = regexp.MustCompile("(?s)```go\n(.*?)```\n")

var effectsMap = regexp.MustCompile(`func effectsByTicket\(\) .*\n\treturn map.*\{\n`)

// WithEffect builds the program with one effect more: its file, and its line in main's map.
func WithEffect(t *testing.T, effect, line string) string {
	t.Helper()
	main := ReadText(t, inTree("main.go"))
	at := effectsMap.FindStringIndex(main)
	if at == nil {
		t.Fatal("main.go has no map of effects in effectsByTicket")
	}
	return BuiltWith(t, map[string]string{"main.go": main[:at[1]] + line + main[at[1]:], "effects/send_receipt.go": effect})
}
