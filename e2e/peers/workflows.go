package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// workflowErrand is an errand whose ticket starts a run of the workflow "flow". Its steps are hooks.
type workflowErrand interface {
	errand
	// workflow is its tables for the settings.
	workflow() string
	// steps are the names under which the requests of a run arrive.
	steps(run string) []string
}

// chain is three dependent steps. Each sends the response of the one before it.
type chain struct{ hook }

func (chain) workflow() string {
	return `
[[workflow.flow.step]]
name = "first"
effect = "hook"

[[workflow.flow.step]]
name = "second"
after = ["first"]
effect = "hook"
payload = ".steps.first"

[[workflow.flow.step]]
name = "third"
after = ["second"]
effect = "hook"
payload = ".steps.second"
`
}

// nextMark is added to a name by each step of a chain.
const nextMark = "+"

func (chain) steps(run string) []string {
	return []string{run, run + nextMark, run + nextMark + nextMark}
}

func (c chain) receive(r *http.Request) (name, answer string, err error) {
	name, _, err = c.hook.receive(r)
	return name, newJob(name + nextMark).Body, err
}

// next is the job that River's worker inserts after one of a chain.
func (chain) next(done job) (job, bool) {
	isLast := strings.HasSuffix(done.Name, nextMark+nextMark)
	return newJob(done.Name + nextMark), !isLast
}

// fan is one step with so many elements.
type fan struct {
	hook
	elements int
}

func (f fan) workflow() string {
	return fmt.Sprintf(`
[[workflow.flow.step]]
name = "all"
effect = "hook"
each = "[range(%d)]"
payload = '.input + {id: "\(.input.id)/\(.item)"}'
`, f.elements)
}

func (f fan) steps(run string) (all []string) {
	for i := range f.elements {
		all = append(all, run+"/"+strconv.Itoa(i))
	}
	return all
}

// sleeper is one step that waits for a month.
type sleeper struct{ hook }

func (sleeper) workflow() string {
	return `
[[workflow.flow.step]]
name = "later"
effect = "hook"
delay = "30d"
`
}

func (sleeper) steps(string) []string { return nil }

// arrivalsOf are the names of the requests that some tickets of an errand lead to.
func arrivalsOf(e errand, tickets []string) (all []string) {
	w, isWorkflow := e.(workflowErrand)
	if !isWorkflow {
		return tickets
	}
	for _, name := range tickets {
		all = append(all, w.steps(name)...)
	}
	return all
}

// workflowRows are what an application gets from a workflow.
func workflowRows() []row {
	const more = "each attempt and each result is on disk; jq"
	const beyondDBOS = "each attempt is on disk before its send; jq"
	of := func(e errand, at distance, workers int) delivery {
		return delivery{at: at, errand: e, workers: workers}
	}
	var share, besideRiver, besideDBOS, signalled, stepLatencies []cell
	for _, at := range []distance{inFile, near} {
		for _, workers := range []int{4, 64} {
			chains := of(chain{}, at, workers)
			share = append(share, cell{of: stepBacklog(chains), by: backlog(of(hook{}, at, workers))})
			besideRiver = append(besideRiver, cell{of: stepBacklog(chains), by: stepBacklog(chains.by(peerRiver))})
			besideDBOS = append(besideDBOS, cell{of: stepBacklog(chains), by: stepBacklog(chains.by(peerDBOS))})
		}
		approvals := of(approval{}, at, 4)
		for _, measure := range []func(delivery) trial{signalBacklog, signalLatency} {
			signalled = append(signalled, cell{of: measure(approvals), by: measure(approvals.by(peerDBOS))})
		}
		stepLatencies = append(stepLatencies, cell{of: stepLatency(of(chain{}, at, 4)), by: latency(of(hook{}, at, 4))})
	}
	elements := cell{of: fanCPU(of(fan{elements: 1000}, inFile, 4)), by: fanCPU(of(fan{elements: 100}, inFile, 4))}
	waiting := waitingRuns(of(sleeper{}, inFile, 4))
	return []row{
		{"sqlite-steps", "SQLite, steps of three-step runs as a share of independent tickets: 4 and 64 workers", share[:2], ""},
		{"pg-steps", "PostgreSQL, the same", share[2:], ""},
		{"sqlite-runs", "SQLite, three-step runs beside River, whose workers insert the next job: 4 and 64 workers", besideRiver[:2], more},
		{"pg-runs", "PostgreSQL, the same", besideRiver[2:], more},
		{"sqlite-dbos", "SQLite, three-step runs beside DBOS: 4 and 64 workers", besideDBOS[:2], beyondDBOS},
		{"pg-dbos", "PostgreSQL, the same", besideDBOS[2:], beyondDBOS},
		{"sqlite-signal", "SQLite, runs that wait for a signal beside DBOS, 4 workers: runs a second, a lone signal's latency", signalled[:2], beyondDBOS},
		{"pg-signal", "PostgreSQL, the same", signalled[2:], beyondDBOS},
		{"step-latency", "from a step's response to the next request, as a multiple of an isolated ticket's latency: SQLite, PostgreSQL", stepLatencies, ""},
		{"elements", "SQLite, CPU time of a run with 1,000 elements, as a multiple of one with 100", []cell{elements}, ""},
		{"waiting", "SQLite, waiting runs: the server's CPU time in ms a second, and its memory in MiB", []cell{{of: waiting}, {of: waiting, aside: asideMemory}}, ""},
	}
}

// stepBacklog counts arrivals a second, from the COMMIT of all runs to the last step. A run that was cut short could not be
// compared with the database, so the trial has no time limit and fewer runs.
func stepBacklog(d delivery) trial {
	return d.trial("steps/s", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		runs := newNames(max(b.deliveries/5, 1))
		r.expect(runs)
		began, err := c.commit(ctx, runs)
		if err != nil {
			return 0, err
		}
		if err := r.await(ctx, began.Add(patience)); err != nil {
			return 0, err
		}
		waits := r.since(began, arrivalsOf(d.errand, runs)...)
		return float64(len(waits)) / slices.Max(waits).Seconds(), nil
	})
}

// stepLatency is the median time between the arrivals of two steps of a lone run. The receiver responds at once.
func stepLatency(d delivery) trial {
	return d.trial("ms from step to step", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		var gaps []float64
		for began := time.Now(); time.Since(began) < b.limit; {
			run := newNames(1)
			if err := deliverAll(ctx, c, r, run); err != nil {
				return 0, err
			}
			at := r.since(began, arrivalsOf(d.errand, run)...)
			gaps = append(gaps, milliseconds(at[1]-at[0]), milliseconds(at[2]-at[1]))
		}
		return median(gaps), nil
	})
}

// fanCPU is the server's CPU time for one run, of runs that follow each other.
func fanCPU(d delivery) trial {
	elements := d.errand.(fan).elements
	return d.trial(fmt.Sprintf("ms of CPU time for a run of %d elements", elements), func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		runs := max(b.deliveries/2/elements, 1)
		spent, err := c.(*comandaCourier).cpuTimeOf(func() error {
			for range runs {
				if err := deliverAll(ctx, c, r, newNames(1)); err != nil {
					return err
				}
			}
			return nil
		})
		return milliseconds(spent) / float64(runs), err
	})
}

// waitingRuns is the CPU time of an idle server, once a tenth as many runs as a large database has tickets wait for a delay.
func waitingRuns(d delivery) trial {
	t := d.trial("ms of CPU time a second beside waiting runs", func(ctx context.Context, b bench, c courier, _ *receiver) (float64, error) {
		server := c.(*comandaCourier)
		runs := b.done / 10
		if _, err := c.commit(ctx, newNames(runs)); err != nil {
			return 0, err
		}
		if err := server.awaitScheduled(ctx, runs); err != nil {
			return 0, err
		}
		time.Sleep(b.limit) // the checkpoints and the jobs that follow a commit
		spent, err := server.cpuTimeOf(func() error {
			time.Sleep(b.limit)
			return nil
		})
		return milliseconds(spent) / b.limit.Seconds(), err
	})
	t.asides = []string{asideMemory}
	return t
}

const countScheduled = `SELECT count(*) FROM outbox WHERE status = 'pending' AND effect_type = 'hook' AND due_at > 0`

// awaitScheduled returns once so many steps wait for their time, or an error if their number has stopped growing.
func (c *comandaCourier) awaitScheduled(ctx context.Context, want int) error {
	before := 0
	grownAt := time.Now()
	for time.Since(grownAt) < patience {
		var scheduled int
		if err := count(ctx, c.application, countScheduled, &scheduled); err != nil {
			return err
		}
		if scheduled >= want {
			return nil
		}
		if scheduled > before {
			before = scheduled
			grownAt = time.Now()
		}
		time.Sleep(200 * time.Millisecond)
	}
	return fmt.Errorf("only %d of %d runs have reached their delay", before, want)
}

// cpuTimeOf is the server's CPU time while fn runs.
func (c *comandaCourier) cpuTimeOf(fn func() error) (time.Duration, error) {
	pid := c.servers[0].cmd.Process.Pid
	before, err := cpuTime(pid)
	if err != nil {
		return 0, err
	}
	if err := fn(); err != nil {
		return 0, err
	}
	after, err := cpuTime(pid)
	return after - before, err
}
