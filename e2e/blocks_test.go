package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/testrun"
)

var (
	codeBlock     = regexp.MustCompile("(?ms)^```([^\n]+)\n(.*?)^```\n")
	typedCommand  = regexp.MustCompile(`(?m)^(\$ )?(comanda|sudo|curl) `)
	hostOfAddress = regexp.MustCompile(`://(?:\w+@)?([\w.-]+)`)
)

// block is a block of code on a page. The comment of package manual explains its marks.
type block struct {
	language, needs, file string
	code                  string
	isAdded               bool // to the end of its file
}

// readBlock reads a text that codeBlock matches. It refuses a block that would escape the test, or reach beyond its directory.
func readBlock(text string) (block, error) {
	m := codeBlock.FindStringSubmatch(text)
	fence := strings.Fields(m[1])
	b := block{language: fence[0], code: m[2]}
	for _, mark := range fence[1:] {
		name, value, _ := strings.Cut(mark, "=")
		switch {
		case name == "needs" && slices.Contains([]string{"root", "stick", "vendor"}, value):
			b.needs = value
		case (name == "file" || name == "add-to") && value != "":
			b.file, b.isAdded = value, name == "add-to"
		default:
			return b, fmt.Errorf("the mark %s is unknown", mark)
		}
	}
	if b.language == "text" && typedCommand.MatchString(b.code) {
		return b, errors.New("commands belong in an sh block")
	}
	if !b.isFollowed() {
		return b, nil
	}
	typed := b.code
	if b.isShell() {
		typed = strings.Join(b.commands(), "\n")
	}
	if strings.Contains(typed, "sudo ") {
		return b, errors.New("a block with sudo must be marked needs=root")
	}
	for _, address := range hostOfAddress.FindAllStringSubmatch(typed, -1) {
		if address[1] != "127.0.0.1" {
			return b, fmt.Errorf("a block that names the host %s must be marked needs=vendor", address[1])
		}
	}
	return b, nil
}

func (b block) isShell() bool { return b.language == "sh" || b.language == "console" }

// isFollowed reports whether the test types or saves the block.
func (b block) isFollowed() bool { return b.needs == "" && (b.isShell() || b.file != "") }

// commands returns what a reader types. In an sh block, an indented line continues the command before it.
func (b block) commands() (all []string) {
	for line := range strings.Lines(b.code) {
		line = strings.TrimSuffix(line, "\n")
		typed, prompted := strings.CutPrefix(line, "$ ")
		switch {
		case b.language == "console" && !prompted: // an answer
		case strings.HasPrefix(line, " ") && len(all) > 0:
			all[len(all)-1] += "\n" + line
		default:
			all = append(all, typed)
		}
	}
	return all
}

// parse checks the block's syntax, and runs nothing.
func (b block) parse() error {
	var value map[string]any
	switch {
	case b.language == "toml":
		return toml.Unmarshal([]byte(b.code), &value)
	case b.language == "json":
		return json.Unmarshal([]byte(b.code), &value)
	case b.isShell():
		out, err := exec.Command("bash", "-n", "-c", strings.Join(b.commands(), "\n")).CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
	}
	return nil
}

// blockWith returns the code of the first block of a page that contains part.
func blockWith(t *testing.T, path, part string) string {
	t.Helper()
	for _, m := range codeBlock.FindAllStringSubmatch(e2etest.ReadText(t, path), -1) {
		if strings.Contains(m[2], part) {
			return m[2]
		}
	}
	t.Fatalf("%s has no block with %s", path, part)
	return ""
}

func TestFaultyBlocksAreRefused(t *testing.T) {
	testrun.OnlyOn(t, "unix", "bash")
	for fault, text := range map[string]string{
		"an unknown mark":       "sh needs=luck\ncomanda version",
		"a command as text":     "text\ncomanda prune",
		"root without its mark": "sh\nsudo true",
		"another host":          "console\n$ curl https://shop.example/",
		"a file with one":       "toml file=comanda.toml\nrefund-url = 'https://pay.example'",
		"an open quote":         "sh needs=root\nsudo echo 'a",
		"broken settings":       "toml\n[refund",
	} {
		b, err := readBlock("```" + text + "\n```\n")
		if errors.Join(err, b.parse()) == nil {
			t.Errorf("a block with %s passes", fault)
		}
	}
}
