package prove

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
)

// killPoints are the crash points that a proof has set. Its parts add to them side by side.
type killPoints struct {
	mu    sync.Mutex
	names []string
}

// add takes a crash plan, NAME[:N][:stop][@FILE].
func (k *killPoints) add(plan string) {
	plan, _, _ = strings.Cut(plan, "@")
	if strings.HasSuffix(plan, ":stop") { // the process is suspended there, and lives on
		return
	}
	name, _, _ := strings.Cut(plan, ":")
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.Contains(k.names, name) {
		k.names = append(k.names, name)
	}
}

func (k *killPoints) print(w io.Writer, in words) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.names) > 0 {
		fmt.Fprintf(w, "   %s\n", wrap(in.text("proof.kill-points", "Points", strings.Join(k.names, ", ")), 3))
	}
}

// printClaims prints the table that ends a report.
func printClaims(w io.Writer, in words, results []Result) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, in.text("proof.table-head"))
	for _, r := range results {
		outcome := in.text("proof.is-passed")
		switch {
		case r.Needs != "":
			outcome = in.text("proof.is-not-run")
		case !r.OK:
			outcome = in.text("proof.is-failed")
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\n", r.Name, r.title, r.checks, outcome)
	}
	_ = table.Flush() // as with every other line of the report, a closed output changes no result
	fmt.Fprintln(w)
}
