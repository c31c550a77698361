package e2e

import (
	"context"
	"io"

	"comanda/e2e/internal/breakit"
	"comanda/e2e/internal/crash"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/sample"
)

// Prove runs proofs against the built program and prints each step and its answer. It
// returns an error when any of them fails. The error and the last lines printed name the failed checks, each with the
// expected answer and the one found.
func Prove(ctx context.Context, c Config) error {
	return prove.Prove(ctx, c)
}

// Config says what to prove and where.
type Config = prove.Config

// Result is the outcome of one proof.
type Result = prove.Result

// Step is one action or check of a proof. A step with neither SQL nor Want is narration.
type Step = prove.Step

// FaultSummary is one row of the table of faults.
type FaultSummary = prove.FaultSummary

// Appliance serves a lab file in this process, through the named SQLite VFS, until ctx ends. It calls opened with its
// address once it listens. An empty synchronous means the product's setting.
type Appliance = prove.Appliance

// Languages are those that the proofs speak; the first is spoken where none is asked for.
var Languages = prove.Languages

// Drill copies a shop's file to a scratch directory on the same disk. On the copy it kills processes at every crash point,
// cuts the power after any write, and times syncs. The copy is made a lab file first, so it reaches no target. If anything
// was lost, doubled or damaged, the error names the first finding.
func Drill(ctx context.Context, c DrillConfig) error {
	return prove.Drill(ctx, c)
}

// DrillConfig says what a drill runs on and for how long.
type DrillConfig = prove.DrillConfig

// DrillReport is the result of a drill.
type DrillReport = prove.DrillReport

// SyncReport is how long the disk takes to sync 4 KiB.
type SyncReport = prove.SyncReport

// CrashVar is the environment variable that plans a crash: NAME[:N][:stop] sends the process SIGKILL,
// or SIGSTOP, at the N-th time it passes the crash point NAME. With @FILE at its end, a pass counts only while FILE
// exists, so that a process can do other work before it is armed.
const CrashVar = crash.CrashVar

// CrashPoints parses a plan, announces it on warn and returns the function that every crash point calls, or nil for an empty
// plan. still must run its argument while the process is in no write transaction. Without it a stop could catch another
// goroutine in a transaction, and the write lock would be held for as long as the process is stopped.
func CrashPoints(plan string, warn io.Writer, still func(func())) (func(point string), error) {
	return crash.CrashPoints(plan, warn, still)
}

// Sample sends Cumbre's newest orders over HTTP to an appliance on the file of SampleWeek. Their lines have
// prices, since the reports count only the quantity of a line without one.
func Sample(ctx context.Context, base string) error {
	return sample.Sample(ctx, base)
}

// SampleOrder sends one more order of Cumbre's to a running appliance, and returns its id.
func SampleOrder(ctx context.Context, base string) (orderID string, err error) {
	return sample.SampleOrder(ctx, base)
}

// SampleArticles fills Cumbre's shelves, in the file of SampleWeek.
func SampleArticles(ctx context.Context, file string) (err error) {
	return sample.SampleArticles(ctx, file)
}

// SampleWeek writes Cumbre's customers and its past week into a new file. Its last hour has failed refunds and other trouble.
func SampleWeek(ctx context.Context, file string) error {
	return sample.SampleWeek(ctx, file)
}

// SampleQuietWeek is SampleWeek without the trouble, and ends a day ago. Its orders are older than the articles, so they would
// count among today's orders and not among today's sales.
func SampleQuietWeek(ctx context.Context, file string) error {
	return sample.SampleQuietWeek(ctx, file)
}

// BreakIt is the game "Break it" on a demo's file. Until its first button is pressed it has no process, port or file, and the
// demo's refunds are simulated. From then on they go to the stand-in for Stripe, by a child `comanda relay`.
type BreakIt = breakit.BreakIt

// NewBreakIt prepares the game on a demo's file, in whose directory it will put its own. exe is this program. Call Opened before
// the first press, and Close before the directory is removed.
func NewBreakIt(ctx context.Context, exe, file string) *BreakIt {
	return breakit.NewBreakIt(ctx, exe, file)
}
