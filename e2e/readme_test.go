package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/overlay"
	"comanda/store/lab/testrun"
)

const readmePath = "../README.md"

// The README's commands give the answers that it shows, the kill between effect and ledger included.
func TestReadme(t *testing.T) {
	testrun.OnlyOn(t, "unix", "bash")
	t.Parallel()
	const newDirectory = "\n## A workflow\n"
	lesson, workflow, found := strings.Cut(e2etest.ReadText(t, readmePath), newDirectory)
	if !found {
		t.Fatalf("the README lacks %q", newDirectory)
	}
	beside := newTerminal(t)
	beside.enter("comanda serve")
	comparePage(t, readmePath, beside.replay(lesson)+newDirectory+newTerminal(t).follow(workflow))
}

// The README's workflow and its function are those that TestKitGuides runs.
func TestReadmeRepeatsTheWorkflow(t *testing.T) {
	for _, mark := range []string{"[[workflow.checkout.step]]", `comanda.transactional("stock.reserve"`} {
		shown := blockWith(t, readmePath, mark)
		tested := blockWith(t, manualDir+"node.md", mark)
		if !strings.Contains(tested, shown) {
			t.Errorf("the README shows\n%s\nand the manual runs\n%s", shown, tested)
		}
	}
}

// replaceAfter replaces the table or the code block that follows marker.
func replaceAfter(t *testing.T, text, marker, block string) string {
	t.Helper()
	before, rest, ok := strings.Cut(text, marker+"\n")
	if !ok {
		t.Fatalf("the page lacks %s", marker)
	}
	end := strings.Index(rest, "\n\n")
	if strings.HasPrefix(rest, "```") {
		end = strings.Index(rest, "\n```\n") + len("\n```")
	} else if strings.HasPrefix(rest, "\n") {
		end = 0
	}
	return before + marker + "\n" + strings.TrimSuffix(block, "\n") + rest[end:]
}

// The example, put where effects/README.md says with its line in main's map, builds, and its test passes.
func TestReadmeEffectCanBeAdded(t *testing.T) {
	testrun.Long(t, "a build of its own")
	t.Parallel()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	main, err := os.ReadFile(filepath.Join(root, "main.go"))
	if err != nil {
		t.Fatal(err)
	}
	const line = "\t\t\"send_receipt\": effects.SendReceipt{},\n"
	at := "\t\toutbox.TicketInventorySync:    effects.InventorySync{},\n"
	if !strings.Contains(string(main), at) {
		t.Fatal("main's map of effects looks otherwise")
	}
	dir := t.TempDir()
	file := must(overlay.Add(dir, root, map[string]string{
		"main.go":                      strings.Replace(string(main), at, at+line, 1),
		"effects/send_receipt.go":      e2etest.ReadText(t, "../effects/testdata/send_receipt.go"),
		"effects/send_receipt_test.go": e2etest.ReadText(t, "../effects/testdata/send_receipt_test.go"),
	}))(t)
	e2etest.GoTool(t, root, "test", "-overlay", file, "-run", "TestSendReceipt", "-v", "./effects")
	exe := filepath.Join(dir, "comanda")
	e2etest.GoTool(t, root, "build", "-ldflags=-w", "-overlay", file, "-o", exe, ".")
	out, err := exec.Command(exe, "graph").Output()
	if err != nil || !strings.Contains(string(out), "send-receipt [E]") {
		t.Errorf("the added effect does not stand in the graph: %v\n%s", err, out)
	}
}

// Every test that a page or a comment names exists.
func TestNamedTestsExist(t *testing.T) {
	testrun.Slow(t, "reads the source tree")
	var sources []string
	declared := map[string]bool{}
	err := filepath.WalkDir("..", func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if strings.HasSuffix(path, "_test.go") {
			text, err := os.ReadFile(path)
			for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)\(`).FindAllStringSubmatch(string(text), -1) {
				declared[m[1]] = true
			}
			return err
		}
		if (strings.HasSuffix(path, ".md") && !strings.Contains(path, "/testdata/")) || strings.HasSuffix(path, ".go") {
			sources = append(sources, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	declared["TestCase"], declared["TestContext"] = true, true // the types of Python's and Node's test runners
	for _, path := range sources {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`\bTest[A-Z]\w+`).FindAllString(string(text), -1) {
			isExample := strings.Contains(string(text), "\nfunc "+name+"(") // a page shows the reader's own test
			if !isExample && !declared[name] && !startsOne(declared, name) {
				t.Errorf("%s names %s, which does not exist", path, name)
			}
		}
	}
}

// startsOne reports whether name is the beginning of a test's name, as -run takes it.
func startsOne(declared map[string]bool, name string) bool {
	for d := range declared {
		if strings.HasPrefix(d, name) {
			return true
		}
	}
	return false
}

// The README's ratios are among the comparisons of SPEED.md.
func TestReadmeRepeatsTheFigures(t *testing.T) {
	rows := regexp.MustCompile(`(?m)^\| (.+) \| ([\d.]+) \| ([\d.]+) \|$`).FindAllStringSubmatch(e2etest.ReadText(t, readmePath), -1)
	if len(rows) == 0 {
		t.Fatal("the README has no table of figures")
	}
	_, measured, _ := strings.Cut(e2etest.ReadText(t, "SPEED.md"), "### Deliveries compared with River")
	for _, row := range rows {
		for _, ratio := range row[2:] {
			if !regexp.MustCompile(`[( ]` + regexp.QuoteMeta(ratio) + `[), ]`).MatchString(measured) {
				t.Errorf("%s: the README says %s, and SPEED.md does not", row[1], ratio)
			}
		}
	}
}
