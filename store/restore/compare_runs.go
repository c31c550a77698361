package restore

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// Each run of the replaced file that the backup has not seen end gets a record. It is a difference at once if the run has gone
// another way there, or had an operator's signal. Otherwise it stays hidden until a plan departs from it.

// replacedRun is a run of the replaced file.
type replacedRun struct {
	runs.KnownRun
	id       int64
	key      string
	isChild  bool
	rejected []replacedTicket // its steps that a service has rejected

	restored restoredRun
}

// restoredRun is how the backup has that run.
type restoredRun struct {
	id          int64 // 0 unless it has started
	state       workflow.State
	isCancelled bool
	digest      string
	endedAt     int64
	start       restoredTicket // of a run that has not started
}

// A child of a run that has stopped is left out, since its parent's difference covers it.
const sqlReplacedRuns = `SELECT r.id, o.idempotency_key, r.digest, r.workflow, o.aggregate_id, r.state, r.cancelled = 1, r.failed_step,
	coalesce(r.ended_at, 0), r.next_id IS NOT NULL, r.parent_id IS NOT NULL FROM runs AS r JOIN outbox AS o ON o.id = r.id
	WHERE NOT EXISTS (SELECT 1 FROM runs AS parent WHERE parent.id = r.parent_id
		AND parent.state <> 'completed' AND (parent.state <> 'running' OR parent.cancelled = 1)) ORDER BY r.id`

func scanReplacedRun(scan func(...any) error, r *replacedRun) error {
	err := scan(&r.id, &r.key, &r.Digest, &r.Workflow, &r.AggregateID, (*string)(&r.State), &r.Cancelled, &r.FailedStep, &r.EndedAt, &r.Path.HasNext, &r.isChild)
	r.Path.Completed = r.State == workflow.Completed
	return err
}

// runComparison is the part of a comparison that is about runs.
type runComparison struct {
	*comparison
	inherited    map[string]int                 // the places in found of an earlier restore's records, by the run's key
	definitions  map[string]workflow.Definition // of either file, by digest
	pathsUnknown error                          // one damaged page does not keep the other runs from being compared
}

func (c *comparison) runs() error {
	part := runComparison{comparison: c, inherited: map[string]int{}, definitions: map[string]workflow.Definition{}}
	for i, d := range c.found {
		isHidden := d.Kind == outbox.OfSent && d.Item == string(outbox.OfRun)
		if d.ID != 0 && (isHidden || d.Kind == outbox.OfRun) {
			part.inherited[d.Subject] = i
		}
	}
	return cmp.Or(inPages(c, sqlReplacedRuns, scanReplacedRun, part.comparePage), part.pathsUnknown)
}

func (c *runComparison) comparePage(page []replacedRun) error {
	goneOn := map[int64]*replacedRun{}
	for i := range page {
		r := &page[i]
		if err := c.readRestoredRun(r); err != nil {
			return err
		}
		if !r.hasEndedInBackup() {
			goneOn[r.id] = r
		} else if r.wasStoppedLater() {
			c.addRun(outbox.OfRun, "", *r)
		}
	}
	if err := c.readPaths(goneOn); err != nil {
		c.pathsUnknown = err
		for _, r := range goneOn { // a step that was not read must not pass for one that the run has done without
			r.Path.Completed = false
		}
	}
	c.pathsUnknown = cmp.Or(c.pathsUnknown, c.readOperatorSignals(goneOn))
	for _, r := range page {
		if goneOn[r.id] == nil {
			continue
		}
		if err := c.compareRun(r); err != nil {
			return err
		}
	}
	return nil
}

const sqlRestoredRun = `SELECT r.id, r.state, r.cancelled = 1, r.digest, coalesce(r.ended_at, 0)
	FROM outbox AS o JOIN runs AS r ON r.id = o.id WHERE o.idempotency_key = $1`

func (c *comparison) readRestoredRun(r *replacedRun) error {
	here := &r.restored
	here.state = workflow.Running
	hasStarted, err := c.tx.sql.Find(sqlRestoredRun, []any{r.key}, &here.id, (*string)(&here.state), &here.isCancelled, &here.digest, &here.endedAt)
	if err != nil {
		return err
	}
	if !hasStarted {
		here.start, err = c.restoredTicket(r.key)
	}
	return err
}

func (r replacedRun) hasEndedInBackup() bool {
	return r.restored.state.Ended() || r.restored.start.status == statusPruned
}

// wasStoppedLater reports whether the backup has a run as completed that has been stopped since, after the restore of an older one.
func (r replacedRun) wasStoppedLater() bool {
	isLater := !r.State.Ended() || r.EndedAt > r.restored.endedAt
	return r.restored.state == workflow.Completed && runs.DirectionOf(r.State, r.Cancelled) != runs.Forward && isLater
}

// isLost reports whether the backup lacks even the run's ticket.
func (r replacedRun) isLost() bool { return r.restored.id == 0 && r.restored.start.status == "" }

func (c *runComparison) compareRun(r replacedRun) error {
	wasDifferent := c.joinInherited(&r)
	if r.restored.id != 0 && len(r.Departures) == 0 {
		definition, err := c.restoredDefinition(r.restored.digest)
		if err != nil {
			return err
		}
		r.Departures, err = runs.DeparturesOf(runs.In(c.tx.outboxTx), r.restored.id, definition, r.Path)
		if err != nil {
			return err
		}
	}
	direction := runs.DirectionOf(r.State, r.Cancelled)
	if direction == runs.Forward { // any other end is the run's own difference
		if err := c.addRejections(r.rejected); err != nil {
			return err
		}
	}
	goesOtherWay := direction != runs.DirectionOf(r.restored.state, r.restored.isCancelled)
	wasSentEarly := r.restored.start.isScheduled
	differs := goesOtherWay || wasSentEarly || len(r.Departures) > 0 || len(r.Signals) > 0
	isLostRerun := r.isLost() && form.IsRerunKey(r.key) // reruns lists those
	if wasDifferent || (differs && !isLostRerun) {
		c.addRun(outbox.OfRun, "", r)
		return nil
	}
	c.addRun(outbox.OfSent, string(outbox.OfRun), r)
	isListedElsewhere := r.isChild || isLostRerun
	if r.isLost() && !r.State.Ended() && !isListedElsewhere {
		c.addKnown(outbox.OfUnfinished, r.key, "", outbox.KnownTicket{EffectType: r.Workflow, AggregateID: r.AggregateID, Status: outbox.StatusProcessing})
	}
	return nil
}

// joinInherited adds what the file before the replaced one knew of a run, and reports whether that is an open difference.
func (c *runComparison) joinInherited(r *replacedRun) (isDifference bool) {
	i, isInherited := c.inherited[r.key]
	if !isInherited {
		return false
	}
	var earlier runs.KnownRun
	_ = json.Unmarshal(c.found[i].Known, &earlier) // a damaged record still holds its run
	earlier.Path = earlier.Path.Join(r.Path)
	earlier.Signals = slices.Concat(earlier.Signals, r.Signals)
	isDifference = c.found[i].Kind == outbox.OfRun
	hadComeFurther := earlier.State.Ended() && r.State == workflow.Running && !r.Cancelled
	if isDifference || hadComeFurther {
		r.KnownRun = earlier
	}
	r.Path, r.Signals = earlier.Path, earlier.Signals
	return isDifference
}

// addRun takes the place of an inherited record.
func (c *runComparison) addRun(kind outbox.DifferenceKind, item string, r replacedRun) {
	c.addKnown(kind, r.key, item, r.KnownRun)
	if i, isInherited := c.inherited[r.key]; isInherited {
		last := len(c.found) - 1
		c.found[last].ID = c.found[i].ID
		c.found[i], c.found = c.found[last], c.found[:last]
	}
}

func (c *runComparison) restoredDefinition(digest string) (d workflow.Definition, err error) {
	d, isRead := c.definitions[digest]
	if isRead {
		return d, nil
	}
	d, err = runs.In(c.tx.outboxTx).WorkflowDefinition(digest)
	if err == nil {
		c.definitions[digest] = d
	}
	return d, err
}

// addRejections keeps a step from being sent unasked to a service that may accept it by now.
func (c *comparison) addRejections(rejected []replacedTicket) error {
	for _, t := range rejected {
		restored, err := c.restoredTicket(t.key)
		if err != nil {
			return err
		}
		switch restored.status {
		case "":
			c.addKnown(outbox.OfSent, t.key, string(outbox.OfTicket), t.KnownTicket)
		case outbox.StatusPending, outbox.StatusProcessing, outbox.StatusReview:
			c.addKnown(outbox.OfTicket, t.key, "", t.KnownTicket)
		}
	}
	return nil
}

const sqlReplacedReruns = `SELECT o.idempotency_key, r.workflow, o.aggregate_id, again.idempotency_key,
	coalesce((SELECT state FROM runs WHERE id = again.id), ''), again.created_at
	FROM runs AS r JOIN outbox AS o ON o.id = r.id JOIN outbox AS again ON again.idempotency_key = r.rerun_key
	WHERE r.rerun_key IS NOT NULL AND r.parent_id IS NULL AND again.status <> 'discarded'`

// reruns finds those that the backup lacks. No application adds one again.
func (c *comparison) reruns() error {
	return c.replaced.each(sqlReplacedReruns, nil, func(scan func(...any) error) error {
		var key string
		var known outbox.KnownRerun
		if err := scan(&key, &known.Workflow, &known.AggregateID, &known.Key, &known.State, &known.AddedAt); err != nil {
			return err
		}
		restored, err := c.restoredTicket(known.Key)
		if err != nil {
			return err
		}
		if restored.status == "" {
			c.addKnown(outbox.OfRerun, key, "", known)
		}
		return nil
	})
}

// holdTicketsAndRuns follows the recording of the differences.
func holdTicketsAndRuns(tx *outbox.Tx) error {
	if err := outbox.HoldDifferingTickets(tx); err != nil {
		return err
	}
	return runs.HoldDifferingRuns(runs.In(tx))
}
