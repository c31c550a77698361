//go:build integration

package released

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// released is the path of a released program, for making what lies in testdata. Each release has its own tests:
//
//	git worktree add --detach /tmp/released e952c3b
//	(cd /tmp/released && go build -o comanda .)
//	go test -tags integration ./e2e/released -run 'TestReleasedFace/e952c3b|TestReleasedMoney$' -released /tmp/released/comanda
//
// Those of 6c96126 are TestReleasedFace/6c96126 and TestReleasedFile. A release in bookReleases is recorded with
// -run 'TestReleased(Face|Book|BookOnPostgreSQL)$/COMMIT' and COMANDA_TEST=all. Use the oldest PostgreSQL that is supported,
// since a newer one reads its dump. A recording of 4f3bb9bc also needs the release's source, for testdata/wallet.
var released = flag.String("released", "", "write testdata with this program, built from a released commit")

// releases are the released programs, oldest first. The file of each holds what it has added to the face.
var releases = []struct {
	commit, face string
	more         func(*testing.T, *prove.Proof, *harness.Child) []string // asks for what the first release did not have
}{
	{"6c96126", "testdata/face.txt", func(*testing.T, *prove.Proof, *harness.Child) []string { return nil }},
	{"e952c3b", "testdata/e952c3b/face.txt", shopFace},
	{"93c415e8", "testdata/93c415e8/face.txt", bookFace},
	{"a269e49b", "testdata/a269e49b/face.txt", profitFace},
	{"6acd0954", "testdata/6acd0954/face.txt", workflowFace},
	{"e1059ec3", "testdata/e1059ec3/face.txt", signalFace},
	{"4f3bb9bc", "testdata/4f3bb9bc/face.txt", appFace},
}

// widened turns the lines of a released face into today's, where something that was required has become optional, or a
// default was unsafe.
var widened = strings.NewReplacer(
	"comanda order refund ORDER_ID AMOUNT", "comanda order refund ORDER_ID [AMOUNT]",
	"/refunds\ttakes application/json\t"+`needs ["amount" "id"]`, "/refunds\ttakes application/json\t"+`needs ["id"]`,
	"comanda tickets retry ID...", "comanda tickets retry [ID...]",
	"comanda tickets discard ID...", "comanda tickets discard [ID...]",
	"/tickets/retry\ttakes application/json\t"+`needs ["ids"]`, "/tickets/retry\ttakes application/json\tneeds []",
	"/tickets/discard\ttakes application/json\t"+`needs ["ids" "reason"]`, "/tickets/discard\ttakes application/json\t"+`needs ["reason"]`,
	"PUT /api/till\ttakes application/json\t"+`needs ["cash_step"]`, "PUT /api/till\ttakes application/json\tneeds []",
	"comanda runs refresh ID...", "comanda runs refresh [ID...]",
	"/runs/cancel\ttakes application/json\t"+`needs ["restored"]`, "/runs/cancel\ttakes application/json\tneeds []",
	"--refund-key-ttl=DURATION\tdefault 24h", "--refund-key-ttl=DURATION",
	"--inventory-key-ttl=DURATION\tdefault 24h", "--inventory-key-ttl=DURATION",
	"--release-key-ttl=DURATION\tdefault 24h", "--release-key-ttl=DURATION",
)

// removed matches the lines of an option that has lost its meaning.
var removed = regexp.MustCompile(`unsigned-refunds`)

// The public face of each released program (commands, flags, their environment names and defaults, settings, exit codes,
// routes with their fields, public columns, metrics) is part of today's. Something new never fails here.
func TestReleasedFace(t *testing.T) {
	if *released == "" {
		testrun.Long(t, "runs every command of each release")
	}
	t.Parallel()
	var was []string
	for _, r := range releases {
		if *released != "" {
			t.Run(r.commit, func(t *testing.T) {
				face := describe(t, *released, commandsIn(t, *released), r.more)
				face = slices.DeleteFunc(face, func(line string) bool { return slices.Contains(was, line) })
				if err := os.WriteFile(r.face, []byte(indented(face)), 0o644); err != nil {
					t.Fatal(err)
				}
			})
		}
		was = append(was, paths(string(must(os.ReadFile(r.face))(t)))...)
	}
	slices.Sort(was)
	was = slices.Compact(was)

	// Each release asks all that the one before it did, so one description of today's program serves them all.
	newest := releases[len(releases)-1]
	is := map[string]bool{}
	for _, line := range paths(indented(describe(t, e2etest.BuiltProgram(t), commandsOf(was), newest.more))) {
		is[line] = true
	}
	for _, line := range was {
		if !is[line] && !is[widened.Replace(line)] && !removed.MatchString(line) {
			t.Errorf("gone or changed: %s", strings.ReplaceAll(line, "\t", " › "))
		}
	}
}

// describe runs a program and returns its face: one path of words, with tabs between, for each thing that users can
// rely on.
func describe(t *testing.T, exe string, commands []string, more func(*testing.T, *prove.Proof, *harness.Child) []string) []string {
	t.Helper()
	p := shoptest.OnFile(t, exe)
	server := must(p.Serve(""))(t)
	sellOneOfEach(t, p, server)
	var face []string
	for _, part := range [][]string{
		helpFace(t, exe, commands), exitFace(t, p, server, exitCodes), jsonFace(t, p, jsonCommands), routeFace(t, server), pageFace(t, server, bookmarks),
		metricFace(t, server), columnFace(t, p, e2etest.PublicTables), more(t, p, server),
	} {
		face = append(face, part...)
	}
	slices.Sort(face)
	return slices.Compact(face)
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
