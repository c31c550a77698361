package prove

import (
	"cmp"
	"fmt"
	"runtime"
)

// lacksLinux reports whether the run needs Linux and is on another system. Only there can package pglab start a PostgreSQL and
// kill all its processes.
func (c Config) lacksLinux() bool {
	return c.OwnPostgres && cmp.Or(c.system, runtime.GOOS) != "linux"
}

// notRun prints and returns the results of proofs that need Linux. They are not Skipped: they apply, and nothing is proven.
func notRun(c Config, chosen []Entry) (results []Result) {
	reason := c.words.text("proof.needs-linux")
	for _, e := range chosen {
		results = append(results, Result{Name: e.Name, Claim: c.words.text(e.claim), title: c.words.text(e.title), Needs: "linux", Steps: []Step{{Text: reason}}})
		if !c.JSON {
			fmt.Fprintf(c.Stdout, "── %s ── %s\n\n", e.Name, wrap(reason, len(e.Name)+7))
		}
	}
	return results
}
