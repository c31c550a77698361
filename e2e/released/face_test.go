//go:build integration

package released

import (
	"os"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

const faceFile = "testdata/face.txt"

// The program's public face is as faceFile has it: commands, flags with their environment names and defaults, settings, exit
// codes, routes with their fields, pages, public columns and metrics. After a change that is meant, write the file anew:
//
//	COMANDA_TEST=all go test -tags integration ./e2e/released -run TestPublicFace -update
func TestPublicFace(t *testing.T) {
	testrun.Long(t, "runs every command")
	t.Parallel()
	tree := indented(describe(t, e2etest.BuiltProgram(t)))
	if *e2etest.UpdatePages && !t.Failed() {
		if err := os.WriteFile(faceFile, []byte(tree), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	was, is := paths(string(must(os.ReadFile(faceFile))(t))), paths(tree)
	for _, line := range lacking(is, was) {
		t.Errorf("gone or changed, which needs a step in the manual's upgrading.md: %s", line)
	}
	for _, line := range lacking(was, is) {
		t.Errorf("new, so run this test with -update: %s", line)
	}
}

// lacking returns the lines of other that face does not have, in a form to read.
func lacking(face, other []string) (lines []string) {
	has := map[string]bool{}
	for _, line := range face {
		has[line] = true
	}
	for _, line := range other {
		if !has[line] {
			lines = append(lines, strings.ReplaceAll(line, "\t", " › "))
		}
	}
	return lines
}

// describe runs a program and returns its face: one path of words, with tabs between, for each thing that users can
// rely on.
func describe(t *testing.T, exe string) []string {
	t.Helper()
	face := slices.Concat(helpFace(t, exe), settingFace(t, exe, settingTables), effectFace(t, exe), presetFace(t, exe),
		shopFace(t, exe), runFace(t, exe), signalFace(t, exe), appFace(t, exe))
	slices.Sort(face)
	return slices.Compact(face)
}

// shopFace asks a shop without settings. The order matters, since the commands change its file.
func shopFace(t *testing.T, exe string) []string {
	t.Helper()
	p := shoptest.OnFile(t, exe)
	server := must(p.Serve(""))(t)
	sellOneOfEach(t, p, server)
	face := slices.Concat(exitFace(t, p, server, exitCodes), jsonFace(t, p, jsonCommands), routeFace(t, server), metricFace(t, server),
		jsonFace(t, p, shopJSON), exitFace(t, p, server, shopExitCodes), jsonFace(t, p, bookJSON), exitFace(t, p, server, bookExitCodes))

	s := &oldShop{Proof: p, t: t, server: server}
	s.sellWithCosts()
	if err := p.Client.Credit(t.Context(), server.URL, "CUS-3", "50000.00"); err != nil {
		t.Fatal(err)
	}
	s.till("ORD-3", "CUS-3", fields{"line_items": []harness.Line{{SKU: "UNKNOWN", Quantity: 1}}})
	return slices.Concat(face, jsonFace(t, p, profitJSON), exitFace(t, p, server, profitExitCodes), pageFace(t, server, bookmarks),
		reportTableFace(t, p, reportTables), columnFace(t, p, e2etest.PublicTables+", "+morePublicTables))
}

// sellOneOfEach leaves an order that was refunded and one whose stock was moved.
func sellOneOfEach(t *testing.T, p *prove.Proof, server *harness.Child) {
	t.Helper()
	if err := p.Client.Credit(t.Context(), server.URL, "CUS-8", "50000.00"); err != nil {
		t.Fatal(err)
	}
	for order, customer := range map[string]string{"ORD-1": "CUS-7", "ORD-2": "CUS-8"} {
		must(p.Client.Order(t.Context(), server.URL, harness.OrderBody("EVT-"+order, order, customer, "100.00", harness.Line{SKU: "A", Quantity: 1})))(t)
	}
	e2etest.Await(t, p.File, prove.SQLWaiting, "0")
}

// indented writes sorted paths as a tree: each word once, below the one before it.
func indented(face []string) string {
	var b strings.Builder
	var before []string
	for _, line := range face {
		words := strings.Split(line, "\t")
		same := 0
		for same < min(len(words), len(before)) && words[same] == before[same] {
			same++
		}
		for depth := same; depth < len(words); depth++ {
			b.WriteString(strings.Repeat("  ", depth) + words[depth] + "\n")
		}
		before = words
	}
	return b.String()
}

// paths reads the tree back: each line with those above it.
func paths(tree string) (face []string) {
	var above []string
	for line := range strings.Lines(tree) {
		word := strings.TrimLeft(line, " ")
		above = append(above[:(len(line)-len(word))/2], strings.TrimSuffix(word, "\n"))
		face = append(face, strings.Join(above, "\t"))
	}
	return face
}
