package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"comanda/handlers/acts/runview"
	"comanda/handlers/acts/ticketform"
	"comanda/handlers/settings"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

type runStartCmd struct {
	Workflow string `arg:"" name:"workflow" help:"The workflow's name."`
	inputFlag
	Key       runview.FilterValue `env:"-" placeholder:"KEY" help:"The run's idempotency key, with which the command can be repeated. The default is a random one."`
	Aggregate runview.FilterValue `env:"-" placeholder:"ID" help:"The run's aggregate_id. The default is the workflow's name."`
	Wait      bool                `env:"-" help:"Wait until the run has ended or needs attention. Print its output if it has completed, and exit with 1 otherwise."`
	Step      string              `env:"-" placeholder:"NAME" help:"With --wait, wait only until this step has ended, and print its result. The run goes on."`
	Timeout   time.Duration       `env:"-" placeholder:"TIME" help:"With --wait, give up after this time, such as 30s. The run goes on."`
	fileFlag
	jsonFlag
}

func (c *runStartCmd) Run(s *session) error {
	if c.Timeout < 0 || (c.Timeout > 0 && !c.Wait) {
		return settings.Usage(errors.New("--timeout takes a time such as 30s, and needs --wait"))
	}
	if c.Step != "" && !c.Wait {
		return settings.Usage(errors.New("--step names the step to wait for, and needs --wait"))
	}
	input, err := c.input()
	if err != nil {
		return err
	}
	start := outbox.NewTicket{
		EffectType: c.Workflow, Payload: input,
		AggregateID: cmp.Or(string(c.Aggregate), c.Workflow), Key: cmp.Or(string(c.Key), c.Workflow+":"+strings.ToLower(rand.Text())),
	}
	if err := ticketform.Check(start, ticketform.Effect{LedgerType: c.Workflow, Verbatim: true}); err != nil {
		return settings.Usage(err)
	}
	return s.withFile(c.DB, func(db *store.DB) error {
		var id int64
		err := db.Update(s.ctx, func(tx *outbox.Tx) (err error) {
			if err := runview.CheckStart(tx, start, c.Step); err != nil {
				return err
			}
			id, err = addRun(tx, start)
			return err
		})
		if err != nil {
			return err
		}
		if c.Wait {
			return c.await(s, db, id, start.Key)
		}
		if c.JSON {
			return (&runShowCmd{ID: id, jsonFlag: c.jsonFlag}).show(s, db)
		}
		s.printf("run %d of %s has the key %s\n", id, c.Workflow, s.show(start.Key))
		return nil
	})
}

// addRun also succeeds for a repeat.
func addRun(tx *outbox.Tx, start outbox.NewTicket) (id int64, err error) {
	pruned, err := tx.PrunedTicket(start.Key)
	if err != nil {
		return 0, err
	}
	if pruned != nil {
		return 0, errors.New("the ticket with this key has ended and was pruned, and the key starts no run again")
	}
	t, isNew, err := shop.Operator(tx).AddTicket(start, who())
	if err != nil {
		return 0, err
	}
	if !isNew && !outbox.SameTicket(start, t, time.UnixMilli(tx.Now())) {
		return 0, fmt.Errorf("ticket %d has this key and other content: a new run needs a key of its own", t.ID)
	}
	return t.ID, nil
}

// await leaves standard output to the run's output, or with --json to the whole run.
func (c *runStartCmd) await(s *session, db *store.DB, id int64, key string) error {
	fmt.Fprintf(s.program.Stderr, "waiting for run %d, which has the key %s\n", id, s.show(key))
	ctx := s.ctx
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	awaited := runs.AwaitedStep{Key: key}
	find := func(tx *outbox.Tx) (runview.Found, error) { return runview.FindByKey(tx, key) }
	if c.Step != "" { // of this run, even if its chain goes on
		awaited = runs.AwaitedStep{Key: key, Step: c.Step, RunID: id}
		find = func(tx *outbox.Tx) (runview.Found, error) { return runview.Find(tx, id) }
	}
	if _, err := new(store.RunWaiters).Await(ctx, db, awaited); err != nil {
		return err
	}
	var found runview.Found
	err := db.View(context.WithoutCancel(ctx), func(tx *outbox.Tx) (err error) {
		found, err = find(tx)
		return err
	})
	if err != nil {
		return err
	}
	r := found.Run
	if r == nil {
		return errors.New(found.Why)
	}
	if c.Step != "" {
		return c.printStep(s, db, r)
	}
	var outcome error
	if r.State != workflow.Completed {
		outcome = fmt.Errorf("run %d is %s: %s", r.ID, r.State, r.Summary)
	}
	if r.Error != nil && r.Error.Message != "" {
		outcome = fmt.Errorf("%w: %q", outcome, r.Error.Message)
	}
	switch {
	case c.JSON:
		return cmp.Or(s.streamRun(db, r, r), outcome)
	case outcome != nil:
		return outcome
	case r.Output == nil:
		fmt.Fprintf(s.program.Stderr, "the run has completed, and has no output, since a result is missing: see `comanda runs show %d`\n", r.ID)
		return nil
	}
	return s.streamRun(db, r, r.Output)
}

// printStep leaves standard output to the step's result, or with --json to the whole run.
func (c *runStartCmd) printStep(s *session, db *store.DB, r *runview.Run) error {
	var outcome error
	if !r.HasGoodResult(c.Step) {
		outcome = fmt.Errorf("the step %s of run %d has no result to go on with, and the run is %s: %s", c.Step, r.ID, r.State, r.Summary)
	}
	switch {
	case c.JSON:
		return cmp.Or(s.streamRun(db, r, r), outcome)
	case outcome != nil:
		return outcome
	}
	return s.streamRun(db, r, r.Results[c.Step])
}
