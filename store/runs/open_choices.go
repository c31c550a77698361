package runs

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
)

// Without the replaced file, a run that may have taken another path in the lost database is held with its tree: see workflow.Choice.
// runs.may_have_branched keeps an act on all restored runs from continuing it. The mark stays after the hold, and spares the later
// children and runs of its chain the question.

// unknownGap is the latest gap of which no replaced file has told.
type unknownGap struct {
	workflow.Gap
	caughtUpSeq int64             // 0 while it is open
	digests     map[string]string // of the workflows before it, by name; nil if an earlier release has begun its epoch
}

// The epochs that were open together are one gap.
const sqlUnknownGap = `WITH gap AS (SELECT * FROM epochs WHERE id > 0 AND coalesce(caught_up_seq, 0) =
		(SELECT coalesce(caught_up_seq, 0) FROM epochs WHERE id > 0 AND compared = 0 ORDER BY id DESC LIMIT 1))
	SELECT known_at, (SELECT began_at FROM gap ORDER BY id DESC LIMIT 1), coalesce(caught_up_seq, 0), workflows FROM gap ORDER BY id LIMIT 1`

func (tx *Tx) unknownGap() (gap unknownGap, exists bool, err error) {
	var digests string
	exists, err = tx.sql.Find(sqlUnknownGap, nil, &gap.From, &gap.To, &gap.caughtUpSeq, &digests)
	if err != nil {
		return gap, false, err
	}
	if !exists {
		return gap, false, nil
	}
	if gap.To < gap.From { // a clock that is behind the backup proves nothing
		gap.To = math.MaxInt64
	}
	if err := json.Unmarshal([]byte(digests), &gap.digests); err != nil {
		return gap, false, err
	}
	return gap, true, tx.addSettings(&gap.Gap)
}

func (tx *Tx) addSettings(gap *workflow.Gap) error {
	definitions, err := tx.Workflows()
	if err != nil {
		return err
	}
	gap.Workflows = workflow.Catalog{}
	for _, d := range definitions {
		gap.Workflows[d.Name] = d
	}
	targets, err := tx.outbox.Targets()
	if err != nil {
		return err
	}
	var names []string
	for _, t := range targets {
		names = append(names, t.Name)
	}
	effects, err := tx.effects(names)
	gap.AtLeastOnce = effects.atLeastOnce
	return err
}

// unaskedRun goes forward, and no operator has answered a choice of its tree or its chain.
type unaskedRun struct {
	id, root int64
	digest   string
}

const (
	unaskedRuns = `SELECT id, coalesce(root_id, id), digest FROM runs WHERE cancelled + 0 = 0 AND may_have_branched = 0`

	sqlUnaskedRuns    = unaskedRuns + ` AND state = 'running' ORDER BY id`
	sqlUnaskedNewRuns = unaskedRuns + ` AND id` + inList + ` AND state || '' = 'running' AND ($2 = 0 OR doubted_seq BETWEEN 1 AND $2) ORDER BY id`
)

// HoldOpenChoices examines all unfinished runs while such a gap is open. It follows each change of the gap or of a workflow.
func HoldOpenChoices(tx *Tx) error {
	gap, exists, err := tx.unknownGap()
	if err != nil {
		return err
	}
	if !exists || gap.caughtUpSeq != 0 {
		return nil
	}
	return tx.holdAtChoices(gap, sqlUnaskedRuns)
}

// holdNewOpenChoices takes runs that a lost database may have started too.
func (tx *Tx) holdNewOpenChoices(ids []int64) error {
	gap, exists, err := tx.unknownGap()
	if err != nil {
		return err
	}
	if !exists {
		return nil
	}
	return tx.holdAtChoices(gap, sqlUnaskedNewRuns, db.IDList(ids), gap.caughtUpSeq)
}

func (tx *Tx) holdAtChoices(gap unknownGap, query string, args ...any) error {
	byDigest := map[string][]unaskedRun{}
	err := tx.sql.Each(query, args, func(scan func(...any) error) error {
		var r unaskedRun
		err := scan(&r.id, &r.root, &r.digest)
		byDigest[r.digest] = append(byDigest[r.digest], r)
		return err
	})
	if err != nil {
		return err
	}
	roots := map[string][]int64{} // by the JSON of their choice
	for _, digest := range slices.Sorted(maps.Keys(byDigest)) {
		err := tx.findChoices(gap, digest, byDigest[digest], func(r unaskedRun, choice *workflow.Choice) {
			text, _ := json.Marshal(choice) // texts always can be
			roots[string(text)] = append(roots[string(text)], r.root)
		})
		if err != nil {
			return err
		}
	}
	for _, choice := range slices.Sorted(maps.Keys(roots)) {
		if err := tx.holdAtChoice(roots[choice], choice); err != nil {
			return err
		}
	}
	return nil
}

// findChoices takes the runs of one definition, and reports those with an open choice.
func (tx *Tx) findChoices(gap unknownGap, digest string, all []unaskedRun, found func(unaskedRun, *workflow.Choice)) error {
	definition, err := tx.WorkflowDefinition(digest)
	if err != nil {
		return err
	}
	compiled, problems := workflow.Compile(definition)
	if len(problems) > 0 { // its runs send nothing, and their plans report it
		return nil
	}
	ofDeploy, err := tx.deployChoice(gap, compiled)
	if err != nil {
		return err
	}
	longest := gap.Gap
	longest.To = math.MaxInt64
	if ofDeploy == nil && compiled.OpenChoice(longest, workflow.Standing{}) == nil {
		return nil
	}
	for some := range slices.Chunk(all, db.RowsAtOnce) {
		standings, err := tx.standingsOf(some)
		if err != nil {
			return err
		}
		for _, r := range some {
			if choice := cmp.Or(ofDeploy, compiled.OpenChoice(gap.Gap, *standings[r.id])); choice != nil {
				found(r, choice)
			}
		}
	}
	return nil
}

// deployChoice compares a run's definition with that of the backup and that of today. The lost database may have started or
// refreshed the run with either.
func (tx *Tx) deployChoice(gap unknownGap, own *workflow.Workflow) (*workflow.Choice, error) {
	name := own.Definition().Name
	choice := own.DeployChoice(gap.Gap, gap.Workflows[name])
	if choice != nil || gap.digests == nil {
		return choice, nil
	}
	before, _, err := db.First(tx.sql, sqlDefinition, []any{gap.digests[name]}, scanDefinition)
	return own.DeployChoice(gap.Gap, before), err
}

const (
	sqlStepsSoFar = `SELECT s.run_id, s.step, CASE outbox.status WHEN 'pending' THEN coalesce(outbox.not_before, 0) ELSE 0 END, ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id` + inList + ` AND s.undo = 0`
	sqlTimersSoFar = `SELECT run_id, step, due_at FROM run_timers WHERE run_id` + inList
)

func (tx *Tx) standingsOf(runs []unaskedRun) (map[int64]*workflow.Standing, error) {
	all := map[int64]*workflow.Standing{}
	for _, r := range runs {
		all[r.id] = &workflow.Standing{DueAt: map[string]int64{}}
	}
	args := []any{db.IDList(slices.Sorted(maps.Keys(all)))}
	err := tx.sql.Each(sqlStepsSoFar, args, func(scan func(...any) error) error {
		var run, dueAt int64
		var t workflow.Ticket
		var facts ticketFacts
		if err := scan(append([]any{&run, &t.Step, &dueAt}, facts.fields()...)...); err != nil {
			return err
		}
		t.Status = facts.forPlanner()
		all[run].Tickets = append(all[run].Tickets, t)
		all[run].DueAt[t.Step] = max(all[run].DueAt[t.Step], dueAt)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, tx.sql.Each(sqlTimersSoFar, args, func(scan func(...any) error) error {
		var run, dueAt int64
		var step string
		if err := scan(&run, &step, &dueAt); err != nil {
			return err
		}
		all[run].DueAt[step] = dueAt
		return nil
	})
}

const sqlMarkBranched = `UPDATE runs SET may_have_branched = 1, open_choice = $2 WHERE id` + inList + ` AND ended_at IS NULL`

func (tx *Tx) holdAtChoice(roots []int64, choice string) error {
	all, err := WithDescendants(tx, slices.Compact(slices.Sorted(slices.Values(roots)))...)
	if err != nil {
		return err
	}
	if err := tx.sql.Do(sqlMarkBranched, db.IDList(all), choice); err != nil {
		return err
	}
	return tx.holdTrees(roots)
}
