package runs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Rerun is what running an ended run again means. The new run has the same input and aggregate, and today's definition.
type Rerun struct {
	Workflow string
	Key      string // of the new run
	Refusal  string // "", or one of unfinished, changed, child, followed, of_order, erased, superseded, no_workflow and rerun_before
	// Step is the one that keeps a rerun from keeping what is done. That adds the refusals incomplete, dismissed, step_in_doubt,
	// twice and nothing_to_do.
	Step      string
	Repeats   []RepeatedStep
	IsInDoubt bool // a lost database may have rerun it

	// Either of these suggests that the customer does not want the run any more. The caller decides.
	HasLaterRun     bool // its aggregate has a later start ticket of the workflow, which need not have started, or an overlapping run
	HasCancellation bool // a comanda.cancel for it is committed, perhaps since its end

	kept   keeping
	ticket outbox.NewTicket
	endKey string // of the ticket that on-end has added, if any
	gapSeq int64  // of the first epoch that may have lost a rerun, or 0
}

// RepeatedStep counts the tickets of one step of a run's tree that have happened, and would happen again.
type RepeatedStep struct {
	Workflow string `json:"workflow"`
	Step     string `json:"step"`
	Standing int64  `json:"standing"` // done, or given up in doubt, and not compensated: these would take effect twice
	Undone   int64  `json:"undone"`
	Kept     int64  `json:"kept,omitempty"`   // done, and not repeated
	IsSignal bool   `json:"signal,omitempty"` // the new run waits for a new one
}

const onEnd = "on-end"

// IsOnEnd reports whether it stands for the tickets of on-end. Those tell of one run's end, so they repeat nothing.
func (s RepeatedStep) IsOnEnd() bool { return s.Step == onEnd }

// RerunKey is the key that the run's rerun has, or would have.
func (r Run) RerunKey() string { return form.RerunKey(r.Key) }

const sqlLinkRerun = `UPDATE runs SET rerun_key = $2 WHERE id = $1`

// Rerun is PreviewRerun, and adds the ticket of the new run unless the rerun is refused.
func (tx *Tx) Rerun(r Run, asOf int64, repeatsDone bool, who string) (Rerun, error) {
	rerun, err := tx.PreviewRerun(r, asOf, repeatsDone)
	if err != nil {
		return rerun, err
	}
	if rerun.Refusal != "" {
		return rerun, nil
	}
	if _, err := tx.outbox.InsertTickets(rerun.ticket); err != nil {
		return rerun, err
	}
	if err := tx.sql.Do(sqlLinkRerun, r.ID, rerun.Key); err != nil {
		return rerun, err
	}
	if rerun.IsInDoubt {
		if err := outbox.PresumeSentSince(tx.outbox, rerun.Key, rerun.gapSeq); err != nil {
			return rerun, err
		}
	}
	subject := fmt.Sprint("run ", r.ID)
	if repeatsDone {
		return rerun, tx.outbox.Log(who, "run rerun", subject, "--no-keep-done")
	}
	if err := tx.fixKept(rerun.kept, rerun.Key); err != nil {
		return rerun, fmt.Errorf("mark what the rerun of run %d keeps: %w", r.ID, err)
	}
	if err := tx.acceptSuccessesSince(r.ID); err != nil {
		return rerun, err
	}
	return rerun, tx.outbox.Log(who, "run rerun", subject, "--keep-done")
}

const (
	// A dropped run has done nothing. A ticket that was discarded since the preview ($2) counts, as it did for the preview.
	hasLaterTicket = `(SELECT 1 FROM outbox AS later WHERE later.aggregate_id = outbox.aggregate_id AND later.id + 0 > r.id
		AND later.effect_type || '' = r.workflow AND (later.status || '' <> 'discarded' OR later.ended_seq > $2)
		AND coalesce((SELECT cancelled_by FROM runs WHERE id = later.id), '') <> '` + byExclusive + `' LIMIT 1) IS NOT NULL`
	// By ledger_order_id, whose predicate it repeats.
	hasLaterPrunedRun = `(SELECT 1 FROM ledger AS l WHERE l.order_id = outbox.aggregate_id AND l.effect_type || '' = r.workflow
		AND effect_key NOT BETWEEN 'inventory:' || order_id || ':' AND 'inventory:' || order_id || ':~' AND effect_key <> 'refund:' || order_id
		AND (SELECT ticket_id FROM pruned_keys AS p WHERE p.effect_key = l.effect_key) > r.id LIMIT 1) IS NOT NULL`

	// With a later run, the rerun would repeat a duplicate, apply an old input last, or displace a newer run.
	workflowDropsRuns = `coalesce((SELECT (SELECT exclusive IN ('latest', 'skip') FROM workflow_definitions WHERE digest = w.digest)
		FROM workflows AS w WHERE name = r.workflow), FALSE)`

	// No application adds a lost rerun again, so catching up does not end this doubt.
	firstGapOfRun = `coalesce((SELECT min(e.seq) FROM epochs AS e WHERE e.id > 0
	AND (e.caught_up_seq IS NULL OR outbox.seq < e.caught_up_seq OR r.doubted_seq BETWEEN 1 AND e.seq)), 0)`

	sqlRerunFacts = `SELECT payload, coalesce(traceparent, ''), r.due = 1 OR r.ended_seq > $2,
	` + outbox.PrivatePayload + ` <> '' OR coalesce((SELECT ` + outbox.OfRule + ` FROM outbox WHERE outbox.id = coalesce(r.first_id, r.id)), FALSE),
	(SELECT 1 FROM workflows WHERE name = r.workflow AND removed = 0) IS NOT NULL,
	r.erased = 1, ` + hasLaterTicket + ` OR ` + hasLaterPrunedRun + `, ` + workflowDropsRuns + `, ` + firstGapOfRun + `, r.cancelled_by
	FROM runs AS r JOIN outbox ON outbox.id = r.id WHERE r.id = $1`

	sqlRepeatedSteps = `SELECT workflow, step, count(*) FILTER (WHERE NOT is_undone), count(*) FILTER (WHERE is_undone) FROM (
	SELECT (SELECT workflow FROM runs WHERE id = s.run_id) AS workflow, s.step,
		coalesce((SELECT (SELECT status = 'done' FROM outbox AS t WHERE t.id = u.ticket_id) FROM run_steps AS u
			WHERE u.run_id = s.run_id AND u.step = s.step AND u.undo = 1 AND u.item = s.item
			AND u.tx_row <> '` + rowLost + `'), FALSE) AS is_undone
	FROM run_steps AS s JOIN outbox ON outbox.id = coalesce(s.ticket_id, s.kept_ticket)
	WHERE s.run_id` + inList + ` AND s.undo = 0 AND s.child_id IS NULL AND s.tx_row <> '` + rowLost + `'
		AND outbox.effect_type || '' <> '` + form.TicketSignal + `'
		AND (outbox.status || '' = 'done' OR (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key) IS NOT NULL
			OR (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + outbox.IsUnknown + ` LIMIT 1) IS NOT NULL)
	) AS happened GROUP BY 1, 2 ORDER BY 1, 2`
)

// PreviewRerun writes nothing. asOf is the sequence number of the operator's preview, and a run that has changed since is refused.
// The rerun keeps the steps that stay done, unless repeatsDone.
func (tx *Tx) PreviewRerun(r Run, asOf int64, repeatsDone bool) (Rerun, error) {
	rerun, err := tx.checkRerun(r, asOf)
	if err != nil {
		return rerun, err
	}
	if rerun.Refusal != "" {
		return rerun, nil
	}
	if !repeatsDone {
		var found obstacle
		rerun.kept, found, err = tx.checkKeeping(r)
		if err != nil {
			return rerun, fmt.Errorf("choose what a rerun of run %d keeps: %w", r.ID, err)
		}
		if found.refusal != "" {
			rerun.Refusal = found.refusal
			rerun.Step = found.step
			return rerun, nil
		}
	}
	if !rerun.HasCancellation {
		rerun.HasCancellation, err = tx.hasCancellation(r)
		if err != nil {
			return rerun, err
		}
	}
	if !rerun.HasLaterRun {
		rerun.HasLaterRun, err = tx.sql.Find(sqlOverlapsEarlierRun, []any{r.ID}, new(int64))
		if err != nil {
			return rerun, err
		}
	}
	tree, err := tx.runsToRepeat(r, rerun.kept)
	if err != nil {
		return rerun, err
	}
	rerun.Repeats, err = db.Collect(tx.sql, sqlRepeatedSteps, []any{db.IDList(tree)}, func(scan func(...any) error, s *RepeatedStep) error {
		return scan(&s.Workflow, &s.Step, &s.Standing, &s.Undone)
	})
	if err != nil {
		return rerun, err
	}
	rerun.Repeats = rerun.kept.count(rerun.Repeats)
	_, hasEndTicket, err := outbox.KeyTakenBy(tx.outbox, rerun.endKey)
	if hasEndTicket {
		rerun.Repeats = append(rerun.Repeats, RepeatedStep{Workflow: r.Workflow, Step: onEnd, Standing: 1})
	}
	return rerun, err
}

const sqlKeptChildren = `SELECT child_id FROM run_steps AS s WHERE run_id` + inList + ` AND child_id IS NOT NULL AND ` + isKeptStep

// runsToRepeat lists a run's tree with the children that it has kept or awaited from earlier runs, and without those that its rerun keeps.
func (tx *Tx) runsToRepeat(r Run, k keeping) ([]int64, error) {
	if !r.isInTree && r.KeptFrom == 0 {
		return []int64{r.ID}, nil
	}
	earlier, err := tx.earlierTrees(r.KeptFrom)
	if err != nil {
		return nil, err
	}
	tops, err := tx.awaitedAmong(earlier)
	if err != nil {
		return nil, err
	}
	var all []int64
	for tops = append(tops, r.ID); len(tops) > 0; {
		trees, err := WithDescendants(tx, tops...)
		if err != nil {
			return nil, err
		}
		all = append(all, trees...)
		tops, err = db.Collect(tx.sql, sqlKeptChildren, []any{db.IDList(trees)}, db.ScanID)
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(all)
	kept := k.keptRuns()
	return slices.DeleteFunc(slices.Compact(all), func(id int64) bool { return slices.Contains(kept, id) }), nil
}

// mayOverlap is false for an exclusive run. Limited runs of one aggregate can be under way together.
const mayOverlap = `(r.exclusive_to IS NULL OR r.is_limited = 1)`

// A customer whose first run was stuck may have started this one, and the first has gone on since.
const sqlOverlapsEarlierRun = `SELECT 1 FROM runs AS r JOIN outbox ON outbox.id = r.id WHERE r.id = $1 AND ` + mayOverlap + `
	AND (SELECT 1 FROM outbox AS earlier WHERE earlier.aggregate_id = outbox.aggregate_id AND earlier.id + 0 < r.id
		AND earlier.effect_type || '' = r.workflow
		AND (SELECT e.cancelled = 0 AND e.next_id IS NULL AND (e.state = 'running' OR e.state = 'completed' AND e.ended_seq > outbox.seq)
			FROM runs AS e WHERE e.id = earlier.id) LIMIT 1) IS NOT NULL`

// A dispatched cancellation counts even as a dead letter that was discarded: it came too late, but its sender has meant it.
const sqlFiledCancellation = `SELECT 1 FROM run_signals WHERE run_key BETWEEN $1 AND $2 AND name = '' LIMIT 1`

func (tx *Tx) hasCancellation(r Run) (bool, error) {
	ranges, err := tx.cancellationKeys(r)
	if err != nil {
		return false, err
	}
	areFiled, err := db.Map(tx.sql, ranges, func(keys keyRange) (bool, error) {
		return tx.sql.Find(sqlFiledCancellation, []any{keys.low, keys.high}, new(int64))
	})
	if err != nil {
		return false, err
	}
	if slices.Contains(areFiled, true) {
		return true, nil
	}
	return tx.hasOpenCancellation(ranges, math.MaxInt64)
}

func (tx *Tx) checkRerun(r Run, asOf int64) (Rerun, error) {
	t := outbox.NewTicket{AggregateID: r.AggregateID, EffectType: r.Workflow, Key: form.RerunKey(r.Key)}
	var hasChanged, isOfOrder, isDeployed, isErased, hasLaterRun, dropsRuns, isTaken bool
	var gapSeq int64
	var cancelledBy string
	err := tx.sql.Together(
		func() error {
			_, err := tx.sql.Find(outbox.Fill(tx.outbox, sqlRerunFacts), []any{r.ID, asOf},
				&t.Payload, &t.Traceparent, &hasChanged, &isOfOrder, &isDeployed, &isErased, &hasLaterRun, &dropsRuns, &gapSeq, &cancelledBy)
			return err
		},
		func() (err error) { _, isTaken, err = outbox.KeyTakenBy(tx.outbox, t.Key); return err })
	rerun := Rerun{Workflow: r.Workflow, Key: t.Key, IsInDoubt: gapSeq != 0, ticket: t, gapSeq: gapSeq}
	rerun.HasLaterRun = hasLaterRun
	rerun.HasCancellation = cancelledBy == byTicket
	rerun.endKey = form.EndKey(r.chainKey(), string(r.State))
	switch {
	case isTaken:
		rerun.Refusal = "rerun_before"
	case !r.State.Ended():
		rerun.Refusal = "unfinished"
	case r.ParentID != 0: // its parent would neither use nor undo it
		rerun.Refusal = "child"
	case r.NextID != 0: // there would be two chains
		rerun.Refusal = "followed"
	case isOfOrder: // it would bypass the gate, and lack the buyer
		rerun.Refusal = "of_order"
	case isErased || t.Payload == "": // the input or the preview would be incomplete
		rerun.Refusal = "erased"
	case cancelledBy == byExclusive, dropsRuns && hasLaterRun:
		rerun.Refusal = "superseded"
	case !isDeployed:
		rerun.Refusal = "no_workflow"
	case hasChanged:
		rerun.Refusal = "changed"
	}
	return rerun, err
}

// An application knows only the key with which it has started a run. So that key leads on: to the newest run of its chain, from
// there by runs.rerun_key to that run's rerun, and so forth. The functions below follow those links in both directions.

// HasRerun selects the rows of runs that must not be pruned, since their keys still lead to a rerun.
const HasRerun = `CASE WHEN rerun_key IS NULL THEN FALSE ELSE coalesce(
	(SELECT status <> 'discarded' FROM outbox WHERE idempotency_key = runs.rerun_key),
	(SELECT TRUE FROM runs AS newest WHERE newest.first_key = runs.rerun_key AND newest.next_id IS NULL), FALSE) END`

// newestRerun returns r itself unless it was rerun. Of a rerun that has not started, it returns only the Key.
func (tx *Tx) newestRerun(r Run) (Run, error) {
	for r.RerunAs != "" {
		rerun, err := tx.runByKey(r.RerunAs)
		if err != nil {
			return Run{}, err
		}
		if rerun.ID == 0 {
			return Run{Key: r.RerunAs}, nil
		}
		r = rerun
	}
	return r, nil
}

// By comanda_runs_by_rerun.
const sqlRunOfRerun = selectRuns + ` WHERE r.id = (SELECT min(id) FROM runs WHERE rerun_key = $1)`

// earlierRuns lists the run that a chain repeats, the run that this one's chain repeats, and so on.
func (tx *Tx) earlierRuns(chainKey string) (all []Run, err error) {
	for form.MayRepeatRun(chainKey) {
		r, found, err := db.First(tx.sql, sqlRunOfRerun, []any{chainKey}, scanRun)
		if err != nil {
			return nil, err
		}
		if !found {
			break
		}
		all = append(all, r)
		chainKey = r.chainKey()
	}
	return all, nil
}

// signalKeys lists the keys by which a signal reaches a run. It reads only the run's Key and FirstKey.
func (tx *Tx) signalKeys(r Run) (keys []string, err error) {
	earlier, err := tx.earlierRuns(r.chainKey())
	if err != nil {
		return nil, err
	}
	for _, run := range append(earlier, r) {
		keys = append(keys, run.Key, run.chainKey())
	}
	return slices.Compact(keys), nil
}

// keyRange includes both bounds.
type keyRange struct{ low, high string }

// cancellationKeys is signalKeys for a cancellation, which may name any run of a chain.
func (tx *Tx) cancellationKeys(r Run) (ranges []keyRange, err error) {
	earlier, err := tx.earlierRuns(r.chainKey())
	if err != nil {
		return nil, err
	}
	for _, run := range append(earlier, r) {
		ranges = append(ranges, keyRange{run.chainKey(), run.chainKey()})
		if run.FirstKey != "" {
			low, high := form.NextRunKeyRange(run.FirstKey)
			ranges = append(ranges, keyRange{low, high})
		}
	}
	return ranges, nil
}

// An undo that was discarded counts too, since an operator may have done its work by hand.
const sqlCompensatedData = `SELECT result FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 0 AND result IS NOT NULL
	AND (SELECT 1 FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 1 AND item = 0) IS NOT NULL`

// wasCompensated reports whether an earlier run has compensated a signal with the same name and data. A rerun that took it would
// ship for a payment which was refunded.
func (tx *Tx) wasCompensated(chainKey string, s form.Signal) (bool, error) {
	earlier, err := tx.earlierRuns(chainKey)
	if err != nil {
		return false, err
	}
	for _, r := range earlier {
		definition, err := tx.WorkflowDefinition(r.digest)
		if err != nil {
			return false, err
		}
		i := slices.IndexFunc(definition.Steps, func(step workflow.Step) bool { return step.Signal == s.Name })
		if i < 0 {
			continue
		}
		var data string
		isCompensated, err := tx.sql.Find(sqlCompensatedData, []any{r.ID, definition.Steps[i].Name}, &data)
		if err != nil {
			return false, err
		}
		if isCompensated && isSameJSON([]byte(data), s.Data) {
			return true, nil
		}
	}
	return false, nil
}

// isSameJSON ignores white space, escapes and the order of members, and the zeros that end a fraction. Otherwise it compares numbers
// as they are written, since a float would make two long ids equal.
func isSameJSON(a, b []byte) bool {
	decode := func(text []byte) (value any) {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		_ = decoder.Decode(&value) // form.ReadSignal has checked both
		return withoutTrailingZeros(value)
	}
	return reflect.DeepEqual(decode(a), decode(b))
}

// withoutTrailingZeros turns each 80.50 in a decoded value into 80.5, and 80.00 into 80.
func withoutTrailingZeros(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			v[name] = withoutTrailingZeros(member)
		}
	case []any:
		for i, element := range v {
			v[i] = withoutTrailingZeros(element)
		}
	case json.Number:
		text := string(v)
		if strings.Contains(text, ".") && !strings.ContainsAny(text, "eE") {
			return json.Number(strings.TrimSuffix(strings.TrimRight(text, "0"), "."))
		}
	}
	return value
}
