package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/runview"
	"comanda/handlers/settings"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

type runsCmd struct {
	List runListCmd `cmd:"" help:"List runs, newest first."`
	Show runShowCmd `cmd:"" help:"Show a run with its steps and results, and say what it waits for."`

	Start    runStartCmd    `cmd:"" help:"Start a run, which a running comanda carries out."`
	Signal   runSignalCmd   `cmd:"" help:"Send a signal to a run, such as an approval."`
	Cancel   runCancelCmd   `cmd:"" help:"Cancel unfinished runs. Their unsent steps are withdrawn, and their done steps are undone unless a pivot is done. A filter leaves out the runs past their pivot."`
	Continue runContinueCmd `cmd:"" help:"Continue runs that wait after a restore or a failover, or whose plans have crashed or lacked memory. A failed child then counts as not happened. A rollback that asks about a step without an undo goes on, and a run whose pivot has turned out done goes forward."`
	End      runEndCmd      `cmd:"" help:"End runs as failed that wait at a step that can't be undone, at a failed child, or before another path than they took in a replaced file. Nothing more is undone."`
	Dismiss  runDismissCmd  `cmd:"" help:"Dismiss runs that have ended with steps that stay done, once you have seen to those. Nothing is sent."`
	Refresh  runRefreshCmd  `cmd:"" help:"Give runs today's definition, and build their unsent and rejected requests anew. A run that it does not fit stays as it is, and the exit code is then 1."`
	Supply   runSupplyCmd   `cmd:"" help:"Supply the missing result of a step that has happened, or have a failed child count as done."`
	Rerun    runRerunCmd    `cmd:"" help:"Start ended runs again under new keys, after a preview. A filter leaves out those that the application has cancelled, or has started again itself."`
}

type runListCmd struct {
	runFilterFlags[string]
	rowLimit
	fileFlag
	jsonFlag
}

type runShowCmd struct {
	ID  int64  `arg:"" optional:"" name:"id" help:"The run's number, which is that of the ticket that has started it."`
	Key string `env:"-" placeholder:"KEY" help:"The run's idempotency key, in place of its number."`
	fileFlag
	jsonFlag
}

func (c *runListCmd) Run(s *session) error {
	if err := c.check(); err != nil {
		return err
	}
	var runs []runview.Listed
	err := s.view(c.DB, "", func(tx *outbox.Tx) error {
		filter, err := c.filter().ForStore(time.UnixMilli(tx.Now()).UTC())
		if err != nil {
			return settings.Usage(err)
		}
		filter.Limit = c.Limit + 1
		runs, err = runview.List(tx, filter)
		return err
	})
	if err != nil {
		return err
	}
	runs, more := shop.Page(runs, c.Limit)
	out := newStream(s, c.JSON, append(runHead(), "took", "error or output"), listedCells)
	for _, r := range runs {
		if err := out.add(r); err != nil {
			return err
		}
	}
	if more && !c.JSON {
		s.printf("\nthere are older ones: a filter, or --limit up to %d, shows more\n", maxRows)
	}
	return out.end("no such runs")
}

func (s *session) runs(runs []runs.Run) error {
	return s.table(func(row func(...string)) {
		row(runHead()...)
		for _, r := range runs {
			row(runCells(r)...)
		}
	})
}

func runHead() []string {
	return []string{"run", "workflow", "state", "key", "started at", "ended at", "detail"}
}

func listedCells(r runview.Listed) []string {
	outcome := r.ShortOutput
	if r.Fault != nil {
		outcome = r.Fault.String()
	}
	return append(runCells(r.Run), (time.Duration(r.DurationMS) * time.Millisecond).String(), outcome)
}

func runCells(r runs.Run) []string {
	var details []string
	if r.WaitsUndo {
		r.WaitsStep = "the undo of " + r.WaitsStep
	}
	if runview.AwaitsLimitValue(r) {
		r.WaitsStep = "max-runs-by"
	}
	if r.WaitsFor != "" {
		details = append(details, strings.TrimSuffix(fmt.Sprintf("needs attention: %s at %s", r.WaitsFor, r.WaitsStep), " at "))
	}
	standsAtStep := r.At != nil && r.At.Step != "" && r.WaitsFor == "" && !r.State.Ended()
	if standsAtStep {
		details = append(details, "at "+r.At.String())
	}
	if r.FailedStep != "" {
		details = append(details, r.FailedStep+" has failed")
	}
	if r.CancelledWithOrder {
		details = append(details, "cancelled with its order")
	}
	if r.CancelledBy == "exclusive" {
		details = append(details, "dropped")
	} else if r.CancelledBy != "" {
		details = append(details, "cancelled by a "+r.CancelledBy)
	}
	if r.Queued && r.LimitValue != "" {
		details = append(details, fmt.Sprintf("queued for %q", r.LimitValue))
	} else if r.Queued {
		details = append(details, "queued")
	}
	if r.ParentID != 0 {
		details = append(details, fmt.Sprint("child of run ", r.ParentID))
	}
	if compensation.IsEnding(r) {
		details = append(details, "ending without a rollback")
	}
	if r.OldDefinition {
		details = append(details, "old definition")
	}
	if r.RerunAs != "" {
		details = append(details, "was rerun")
	}
	if r.Incomplete {
		details = append(details, "an undo was discarded")
	}
	return []string{strconv.FormatInt(r.ID, 10), r.Workflow, string(r.State), outbox.Shortened(r.Key),
		instant(r.StartedAt), instantOr(r.EndedAt, "-"), strings.Join(details, "; ")}
}

// Run exits with 0 for a run that has not started yet too, and with 1 for one that was pruned.
func (c *runShowCmd) Run(s *session) error {
	if (c.ID == 0) == (c.Key == "") {
		return settings.Usage(errors.New("name the run by its number or by --key, and not by both"))
	}
	return s.withFile(c.DB, func(db *store.DB) error { return c.show(s, db) })
}

func (c *runShowCmd) show(s *session, db *store.DB) error {
	var found runview.Found
	err := db.View(s.ctx, func(tx *outbox.Tx) (err error) {
		if c.Key != "" {
			found, err = runview.FindByKey(tx, c.Key)
		} else {
			found, err = runview.Find(tx, c.ID)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case found.Run != nil && c.JSON:
		return s.streamRun(db, found.Run, found.Run)
	case found.Run != nil:
		if err := s.readShownResults(db, found.Run); err != nil {
			return err
		}
		return c.printRun(s, *found.Run)
	case found.Pending != nil && c.JSON:
		return s.json(found.Pending)
	case found.Pending != nil:
		p := found.Pending
		c.printHead(s, p.ID, p.Workflow, p.State, p.Summary, p.Advice)
		return nil
	}
	return errors.New(found.Why)
}

// streamRun is json for a run or a part of it, whose results may not fit into the memory.
func (s *session) streamRun(db *store.DB, r *runview.Run, part any) error {
	text, err := s.jsonText(part, "")
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(s.program.Stdout, blockBytes)
	err = r.Expand(s.ctx, db, out, text, func(result json.RawMessage, before []byte) ([]byte, error) {
		line := before[bytes.LastIndexByte(before, '\n')+1:]
		indentation := line[:len(line)-len(bytes.TrimLeft(line, " "))]
		indented, err := s.jsonText(result, string(indentation))
		return bytes.TrimSuffix(indented, []byte("\n")), err
	})
	if err != nil {
		return err
	}
	return out.Flush()
}

// readShownResults reads the results that get a row of the table. Of a wide step, no ticket with a result does.
func (s *session) readShownResults(db *store.DB, r *runview.Run) error {
	for _, step := range r.Steps {
		for _, tickets := range [][]runview.Ticket{step.Tickets, step.Undos} {
			if len(tickets) > elementRows {
				continue
			}
			for i, t := range tickets {
				if t.Result == nil {
					continue
				}
				var result bytes.Buffer
				if err := r.Expand(s.ctx, db, &result, t.Result, nil); err != nil {
					return err
				}
				tickets[i].Result = result.Bytes()
			}
		}
	}
	return nil
}

func (c *runShowCmd) printHead(s *session, id int64, name, state, summary, advice string) {
	s.printf("run %d of %s: %s\n%s\n", id, s.show(name), state, s.show(summary))
	if advice != "" {
		s.printf("→ %s\n", s.show(onFile(advice, c.DB)))
	}
}

func (c *runShowCmd) printRun(s *session, r runview.Run) error {
	c.printHead(s, r.ID, r.Workflow, string(r.State), r.Summary, r.Advice)
	s.printf("\n")
	err := s.table(func(row func(...string)) {
		row("  key", r.Key)
		row("  aggregate", r.AggregateID)
		if r.LimitValue != "" {
			row("  max-runs-by", r.LimitValue)
		}
		if r.RerunAs != "" {
			row("  rerun", r.RerunAs)
		}
		relativeRows(row, r)
		row("  input", shortJSON(r.Input))
		row("  started at", instant(r.StartedAt))
		compensates := strings.Join(r.Compensation.Clauses(), "; ")
		if slices.Contains(r.Offers, runs.RunCancel) {
			row("  if cancelled", compensates)
			row("  to cancel", onFile(fmt.Sprintf("`comanda runs cancel %d --done-steps=%s`", r.ID, strings.Join(r.DoneSteps, ",")), c.DB))
		}
		if r.ContinueRollsBack() {
			row("  if continued", compensates)
		}
		if len(r.StaysDone) > 0 {
			row("  stays done", strings.Join(r.StaysDone, ", "))
		}
		for _, sent := range r.Signals {
			sender := cmp.Or(sent.SentBy, "a program that writes to the database, or a sender that forget has erased")
			row("  signal", fmt.Sprintf("%s, ticket %d, sent by: %s", sent.Name, sent.TicketID, sender))
		}
		if r.DeadlineAt != 0 {
			row("  deadline", instant(r.DeadlineAt))
		}
		if r.HasOwnOutput() {
			row("  output", shortJSON(r.Output))
		}
		if r.Error != nil && r.Error.Message != "" {
			row("  error", r.Error.Message)
		}
		if r.EndedAt != nil {
			row("  ended at", instant(*r.EndedAt))
		}
	})
	if err != nil {
		return err
	}
	s.printf("\n")
	return s.table(func(row func(...string)) {
		row("step", "effect", "status", "ticket", "attempts", "result or cause")
		for _, step := range r.Steps {
			effect := cmp.Or(step.Effect, "signal "+step.Signal)
			if step.Workflow != "" {
				effect = "workflow " + step.Workflow
			}
			switch {
			case step.SignalKept:
				row(step.Name, effect, step.Status, "-", "-", "its signal has come, and is kept")
			case step.TimeoutAt != 0:
				row(step.Name, effect, step.Status, "-", "-", "times out at "+instant(step.TimeoutAt))
			case len(step.Tickets) == 0:
				row(step.Name, effect, step.Status, "-", "-", shortJSON(r.Results[step.Name]))
			}
			ticketRows(row, step, step.Name, effect, step.Tickets)
			ticketRows(row, step, "undo "+step.Name, step.Undo, step.Undos)
		}
	})
}

func relativeRows(row func(...string), r runview.Run) {
	lead := func(label string, id int64) {
		if id != 0 {
			row(label, fmt.Sprint("run ", id))
		}
	}
	lead("  parent", r.ParentID)
	if r.FirstKey != "" {
		row("  chain", fmt.Sprintf("number %d of %s", r.Iteration, r.FirstKey))
	}
	lead("  previous", r.PreviousID)
	lead("  next", r.NextID)
	lead("  newest", r.NewestID)
}

// elementRows is how many tickets of one step get a row. Of more, only those get one that need a look.
const elementRows = 10

func ticketRows(row func(...string), step runview.Step, name, effect string, tickets []runview.Ticket) {
	if len(tickets) > elementRows {
		row(name, effect, fmt.Sprintf("%d items", len(tickets)), "-", "-", countStatuses(tickets)+": --json lists them all")
		tickets = slices.DeleteFunc(slices.Clone(tickets), func(t runview.Ticket) bool { return !t.NeedsPerson() && !t.ResultMissing })
	}
	for _, t := range tickets[:min(len(tickets), elementRows)] {
		label := name
		if step.Each {
			label += fmt.Sprintf("[%d]", t.Item)
		}
		result := shortJSON(t.Result)
		if t.ResultMissing {
			result = "(missing)"
		} else if t.Result == nil && t.Detail != "" {
			result = t.Detail
		}
		if t.ResultFails {
			result = "fail-when is true of " + result
		}
		if t.ChildID != 0 {
			result = strings.TrimSuffix(fmt.Sprintf("run %d: %s", t.ChildID, result), ": -")
		}
		ticket := strconv.FormatInt(t.ID, 10)
		if t.KeptFrom != 0 {
			ticket = fmt.Sprint("kept from run ", t.KeptFrom)
		}
		row(label, effect, string(t.Status), ticket, strconv.FormatInt(t.Attempts, 10), result)
	}
}

// countStatuses is "998 done, 2 unsent".
func countStatuses(tickets []runview.Ticket) string {
	counts := map[workflow.Status]int{}
	var order []workflow.Status
	for _, t := range tickets {
		if counts[t.Status] == 0 {
			order = append(order, t.Status)
		}
		counts[t.Status]++
	}
	var parts []string
	for _, status := range order {
		parts = append(parts, fmt.Sprintf("%d %s", counts[status], status))
	}
	return strings.Join(parts, ", ")
}

// shortJSON is a value for a cell of a table. --json has it whole.
func shortJSON(value []byte) string {
	const longest = 200
	text := []rune(string(value))
	if len(text) > longest {
		return fmt.Sprintf("%s… (%d bytes)", string(text[:longest]), len(value))
	}
	return textOrDash(string(text))
}

// runOfTicket is the run that a ticket has started or is a step of, and nil for any other ticket.
func runOfTicket(tx *outbox.Tx, ticket int64) (*runs.Run, error) {
	r, err := runs.In(tx).RunOfTicket(ticket)
	if errors.Is(err, outbox.ErrNotFound) {
		return nil, nil
	}
	return &r, err
}

// restoredRunsText tells of the runs that wait after a restore, and is "" without any.
func restoredRunsText(tx *outbox.Tx) (string, error) {
	counts, err := runs.In(tx).CountWaitingRuns()
	var n int64
	for _, c := range counts {
		if c.Cause == workflow.WaitsRestored {
			n += c.N
		}
	}
	if n == 0 {
		return "", err
	}
	return fmt.Sprintf("runs that need attention, since the lost database may have rolled them back or taken another branch: %d; list them with "+
		"`comanda runs list --waiting`, then use `comanda runs continue --restored` or `comanda runs cancel --restored`", n), err
}
