package prove

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"comanda/schema/translate"
	"comanda/store/platform"
)

// Config says what to prove and where.
type Config struct {
	Exe    string    // the built program
	Names  []string  // the proofs to run; empty means the five of the lesson
	All    bool      // every proof there is
	As     []string  // the gateways whose presets the proof world tries, or "all"; empty tries comanda's own format
	Dir    string    // for the temporary files; empty means the system's temporary directory
	Keep   string    // where the proofs' files are left, closed and checkpointed; empty keeps none
	SQL    bool      // print the query of every check, and not only of those that fail
	JSON   bool      // one machine-readable document instead of text
	Stdout io.Writer // nil discards
	Lang   string    // one of Languages; empty is English, as JSON always is
	Mutant string    // the build with the seeded bugs, for tests; empty otherwise

	DB          string // the URL of a PostgreSQL, whose temporary schemas take the place of files
	OwnPostgres bool   // the same on a throw-away server, which is killed too

	Verbose bool // print every step, and not only the summary of each proof; SQL implies it

	Appliance Appliance // for the proofs that simulate the disk

	pg      *postgres // nil for files
	words   words     // of Lang
	without string    // guards that the children leave out, where Exe is such a build
	system  string    // stands for runtime.GOOS in tests
}

// part is a proof, or a piece of one.
type part func(context.Context, *Proof) error

// Entry is one proof that can be asked for.
type Entry struct {
	Name  string
	claim message
	title message // the claim in one line, for the last table
	run   part
	// onPostgres are its further parts there, each in a schema of its own.
	onPostgres []part
	// Inside is set for a proof that simulates the disk, and so runs the appliance in this process.
	Inside bool
}

// Registry lists every proof, beginning with those of the lesson.
func Registry() []Entry {
	return []Entry{
		{Name: "A", claim: claimA, title: "a.title", run: proveA},
		{Name: "B", claim: claimB, title: "b.title", run: proveB, onPostgres: []part{proveTwoServers}},
		{Name: "C", claim: claimC, title: "c.title", run: proveC, onPostgres: []part{proveOutageAtEachPoint, proveOutagesOfServer}},
		{Name: "D", claim: claimD, title: "d.title", run: proveD},
		{Name: "relays", claim: claimRelays, title: "relays.title", run: proveRelays, onPostgres: []part{proveKillsInARow, proveOutagesOfRelays}},
		{Name: "world", claim: claimWorld, title: "world.title", run: proveWorld, onPostgres: []part{proveOutagesOfSends}},
		{Name: "sources", claim: claimSources, title: "sources.title", run: proveSources},
		{Name: "money", claim: claimMoney, title: "money.title", run: proveMoney},
		{Name: "workflow", claim: claimWorkflow, title: "workflow.title", run: proveWorkflow},
		{Name: "kills", claim: claimKills, title: "kills.title", run: proveKills},
		{Name: "power", claim: claimPower, title: "power.title", run: provePower, Inside: true},
		{Name: "disk", claim: claimDisk, title: "disk.title", run: proveDisk, Inside: true},
	}
}

// Usual is how many proofs of the registry run when none is named: the five of the lesson.
const Usual = 5

// Result is the outcome of one proof.
type Result struct {
	Name    string         `json:"name"`
	Claim   string         `json:"claim"`
	OK      bool           `json:"ok"`
	Skipped bool           `json:"skipped,omitempty"` // it does not apply to this database
	Needs   string         `json:"needs,omitempty"`   // "linux" if it could not run on this system; OK is then false
	Seconds float64        `json:"seconds"`
	Steps   []Step         `json:"steps"`
	Failed  []string       `json:"failed,omitempty"` // one line for each failed check, with the expected answer and the one found
	Faults  []FaultSummary `json:"faults,omitempty"` // lost and doubled effects, by class of fault

	title  string
	checks int
}

// Prove runs proofs against the built program and prints a report. It
// returns an error when any of them fails. The error and the last lines printed name the failed checks, each with the
// expected answer and the one found.
func Prove(ctx context.Context, c Config) error {
	if c.Stdout == nil {
		c.Stdout = io.Discard
	}
	lang := c.Lang
	if c.JSON {
		lang = translate.Languages[0]
	}
	var err error
	if c.words, err = speak(lang); err != nil {
		return err
	}
	results, err := prove(ctx, c)
	if err != nil {
		return err
	}
	if c.JSON {
		e := json.NewEncoder(c.Stdout)
		e.SetEscapeHTML(false)
		e.SetIndent("", "  ")
		if err := e.Encode(results); err != nil {
			return fmt.Errorf("print the results: %w", err)
		}
	}
	return verdict(c, results)
}

func verdict(c Config, results []Result) error {
	results = slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Skipped })
	var failed []string
	seconds := 0.0
	for _, r := range results {
		seconds += r.Seconds
		if !r.OK {
			failed = append(failed, r.Name)
		}
	}
	checks := c.words.firstFailures(results)
	if !c.JSON {
		printFaults(c.Stdout, c.words, results)
		printClaims(c.Stdout, c.words, results)
		for _, check := range checks {
			fmt.Fprintln(c.Stdout, check)
		}
		fmt.Fprintln(c.Stdout, c.words.count("proof.summary", len(results), "Passed", len(results)-len(failed), "Seconds", fmt.Sprintf("%.1f", seconds)))
	}
	if c.lacksLinux() {
		return errors.New(c.words.text("proof.none-run"))
	}
	if len(failed) > 0 {
		return errors.New(c.words.text("proof.failed", "Failed", len(failed), "All", len(results), "Names", strings.Join(failed, ", "), "Checks", strings.Join(checks, "; ")))
	}
	return nil
}

// prove runs the chosen proofs one after the other.
func prove(ctx context.Context, c Config) (_ []Result, err error) {
	chosen, err := choose(c)
	if err != nil {
		return nil, err
	}
	if c.lacksLinux() {
		return notRun(c, chosen), nil
	}
	if err := roomToKeep(c.Keep, chosen); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(c.Dir, "comanda-prove-")
	if err != nil {
		return nil, fmt.Errorf("make a directory for the proofs' files: %w; --dir names another place", err)
	}
	defer platform.RemoveAll(dir)
	if c.pg, err = openPostgres(ctx, c); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.pg.close()) }()
	results := make([]Result, 0, len(chosen))
	for _, e := range chosen {
		r, err := runOne(ctx, c, e, filepath.Join(dir, e.Name))
		if err = errors.Join(err, c.pg.dropSchemas(ctx)); err != nil {
			return nil, err
		}
		results = append(results, r)
	}
	return results, nil
}

func choose(c Config) ([]Entry, error) {
	all := Registry()
	switch {
	case c.All:
		return all, nil
	case len(c.Names) == 0:
		return all[:Usual], nil
	}
	var chosen []Entry
	for _, name := range c.Names {
		found := false
		for _, e := range all {
			if strings.EqualFold(e.Name, name) {
				chosen, found = append(chosen, e), true
			}
		}
		if !found {
			return nil, fmt.Errorf("there is no proof %q: take some of %s", name, names(all))
		}
	}
	return chosen, nil
}

func names(entries []Entry) string {
	var s []string
	for _, e := range entries {
		s = append(s, e.Name)
	}
	return strings.Join(s, ", ")
}

// runOne runs one proof in a directory of its own. An error means that the run as a whole ends; a
// proof that fails is a Result.
func runOne(ctx context.Context, c Config, e Entry, dir string) (Result, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return Result{}, fmt.Errorf("make a directory for proof %s: %w", e.Name, err)
	}
	p := NewProof(c, e, dir)
	if !c.JSON {
		fmt.Fprintf(c.Stdout, "── %s ── %s\n", e.Name, wrap(p.text(e.claim), len(e.Name)+7))
	}
	if e.Inside && p.pg != nil {
		p.announce("postgres.no-disk")
		fmt.Fprintln(p.out)
		return Result{Name: e.Name, Claim: p.text(e.claim), OK: true, Skipped: true, Steps: p.Steps}, nil
	}
	began := time.Now()
	if err := p.useSchema(); err != nil {
		return Result{}, err
	}
	if err := p.runParts(ctx, e); err != nil {
		p.fault(err)
	}
	drained := p.End(ctx)
	r := Result{Name: e.Name, Claim: p.text(e.claim), OK: p.OK(), Seconds: time.Since(began).Seconds(), Steps: p.Steps, Failed: p.Failures(p.Steps), Faults: p.faults}
	r.title = p.text(e.title)
	r.checks = p.checks()
	if !c.JSON {
		fmt.Fprintln(c.Stdout)
		p.killPoints.print(c.Stdout, c.words)
		fmt.Fprintf(c.Stdout, "   %s %s\n\n", Tick(r.OK), p.text("proof.end", "Name", e.Name, "Checks", p.checks(), "Seconds", fmt.Sprintf("%.1f", r.Seconds)))
	}
	if ctx.Err() != nil {
		return r, fmt.Errorf("stopped during proof %s: %w", e.Name, ctx.Err())
	}
	return r, keep(c.Keep, e.Name, p.File, drained)
}

func (p *Proof) runParts(ctx context.Context, e Entry) error {
	if p.pg == nil {
		return e.run(ctx, p)
	}
	p.sayWhere()
	err := e.run(ctx, p)
	for i := 0; err == nil && i < len(e.onPostgres); i++ {
		err = p.apart(ctx, fmt.Sprint("part-", i), e.onPostgres[i])
	}
	return err
}
