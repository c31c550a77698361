package runs

import (
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// A transactional step commits a row of comanda_tx_results with the application's own rows. If a done step lacks that row, either a
// restore has taken the step back, or the user has pruned the table. Only an operator knows which, so the run waits, and the gate
// holds back every step of its tree. Package queue looks for the rows.
//
// A completed child is never planned again, and its parent's undo would compensate it. So its parent's step answers for its rows.
// The child's own steps record which of them are missing, and take that answer over.

// The values of run_steps.tx_row. It is "" for a step whose success has not come from that table.
const (
	rowStored  = "stored"
	rowMissing = "missing" // its run waits
	rowPruned  = "pruned"  // an operator has continued the run, so the step is done
	rowLost    = "lost"    // an operator has named the step, so it has not happened
)

const (
	// treeHasLostRow is for a row r of runs.
	treeHasLostRow = `(coalesce((SELECT root.has_lost_row FROM runs AS root WHERE root.id = r.root_id), r.has_lost_row) = 1)`
	// undoesLostStep is for a row s of run_steps.
	undoesLostStep = `(s.undo = 1 AND (SELECT 1 FROM run_steps AS done
		WHERE done.run_id = s.run_id AND done.step = s.step AND done.undo = 0 AND done.item = s.item
		AND done.tx_row = '` + rowLost + `') IS NOT NULL)`
	asksAboutRow = `waits_for = '` + string(workflow.WaitsLostRow) + `'`
)

const sqlExpectRows = `UPDATE run_steps SET tx_row = '` + rowStored + `' WHERE ticket_id` + inList + ` AND tx_row = ''`

// ExpectTxRows is part of the transaction that records successes which have come from comanda_tx_results.
func (tx *Tx) ExpectTxRows(tickets []int64) error {
	if len(tickets) == 0 {
		return nil
	}
	return tx.sql.Do(sqlExpectRows, db.IDList(tickets))
}

// TxStep is a done step or undo, with the rows of comanda_tx_results on which its success rests.
type TxStep struct {
	Run  int64
	Name string
	Keys []string // its own, or those of its completed child

	ticket, child int64
	key, effect   string
	state         string
	isPartial     bool     // its child has further rows, of effects that the caller lacks
	childSteps    []TxStep // those with the Keys
}

const (
	selectTxSteps = `SELECT s.run_id, s.step, outbox.id, coalesce(s.child_id, 0), outbox.idempotency_key, outbox.effect_type, s.tx_row
	FROM run_steps AS s JOIN outbox ON outbox.id = coalesce(s.ticket_id, s.kept_ticket)`
	// A step of an earlier release is marked once its row is found. One that an operator has resolved has no successful send.
	mayHaveRows = `(s.tx_row IN ('` + rowStored + `', '` + rowMissing + `') OR s.tx_row = '' AND (s.child || '' = 'completed'
		OR s.child = '' AND (SELECT 1 FROM attempts WHERE ticket_id = s.ticket_id
			AND kind = 'send' AND outcome || '' = 'done' LIMIT 1) IS NOT NULL))`

	sqlTxSteps = selectTxSteps + ` WHERE s.run_id` + inList + ` AND ` + mayHaveRows
	// It goes by the undo, since a step that a rerun has kept has the key of an earlier run.
	sqlTxStepByKey = selectTxSteps + ` JOIN run_steps AS u ON u.run_id = s.run_id AND u.step = s.step AND u.item = s.item
	WHERE u.ticket_id = (SELECT id FROM outbox AS own WHERE own.idempotency_key = $1) AND s.undo = 0 AND s.tx_row <> '` + rowPruned + `'`
	// $2 is the state of the parent's step. One that is lost keeps its rows, for an undo that has passed the gate already.
	sqlRowsOfChild = selectTxSteps + ` WHERE s.run_id` + inList + ` AND s.child_id IS NULL
	AND (s.tx_row IN ('` + rowStored + `', '` + rowMissing + `') OR s.tx_row = '` + rowLost + `' AND s.tx_row = $2)`
)

func scanTxStep(scan func(...any) error, s *TxStep) error {
	return scan(&s.Run, &s.Name, &s.ticket, &s.child, &s.key, &s.effect, &s.state)
}

// TxSteps lists the steps of some runs that may have rows of these effects.
func (tx *Tx) TxSteps(runs []int64, effects []string) ([]TxStep, error) {
	steps, err := db.Collect(tx.sql, sqlTxSteps, []any{db.IDList(runs)}, scanTxStep)
	if err != nil {
		return nil, err
	}
	return tx.withKeys(steps, effects)
}

// TxStepsByKey is TxSteps for the one step with a key, which has an undo ticket.
func (tx *Tx) TxStepsByKey(key string, effects []string) ([]TxStep, error) {
	steps, err := db.Collect(tx.sql, sqlTxStepByKey, []any{key + ":undo"}, scanTxStep)
	if err != nil {
		return nil, err
	}
	return tx.withKeys(steps, effects)
}

// withKeys sets TxStep.Keys, and leaves out the steps without any.
func (tx *Tx) withKeys(steps []TxStep, effects []string) ([]TxStep, error) {
	steps, err := db.Map(tx.sql, steps, func(s TxStep) (TxStep, error) {
		rows, err := tx.rowsOf(s)
		for _, row := range rows {
			if !slices.Contains(effects, row.effect) {
				continue
			}
			s.Keys = append(s.Keys, row.key)
			if s.child != 0 {
				row.Keys = []string{row.key}
				s.childSteps = append(s.childSteps, row)
			}
		}
		s.isPartial = len(s.Keys) < len(rows)
		return s, err
	})
	return slices.DeleteFunc(steps, func(s TxStep) bool { return len(s.Keys) == 0 }), err
}

func (tx *Tx) rowsOf(s TxStep) ([]TxStep, error) {
	if s.child == 0 {
		return []TxStep{s}, nil
	}
	tree, err := WithDescendants(tx, s.child)
	if err != nil {
		return nil, err
	}
	return db.Collect(tx.sql, sqlRowsOfChild, []any{db.IDList(tree), s.state}, scanTxStep)
}

// UndoRestsOnTxRows reports whether an undo's step, or a step of its child, is done by a row of comanda_tx_results.
func (tx *Tx) UndoRestsOnTxRows(undoKey string) (bool, error) {
	step, found, err := db.First(tx.sql, sqlTxStepByKey, []any{undoKey}, scanTxStep)
	if err != nil {
		return false, err
	}
	if !found {
		return false, nil
	}
	rows, err := tx.rowsOf(step)
	return slices.ContainsFunc(rows, func(row TxStep) bool { return row.state == rowStored }), err
}

// stepPlace is where a ticket stands in its run.
type stepPlace struct {
	run         int64
	item        int
	mayHaveRows bool   // the run is unfinished, and has a done step that may rest on rows of comanda_tx_results
	parentStep  string // the key of the step that has started the run, or ""
}

const (
	restsOnRows = `(s.tx_row = '` + rowStored + `' OR s.tx_row = '' AND s.child || '' = 'completed')`

	sqlStepPlace = `SELECT r.id, own.item,
	r.ended_at IS NULL AND (SELECT 1 FROM run_steps AS s WHERE s.run_id = r.id AND ` + restsOnRows + ` LIMIT 1) IS NOT NULL,
	CASE WHEN r.parent_id IS NULL THEN '' ELSE coalesce((SELECT idempotency_key FROM outbox WHERE id = coalesce(r.first_id, r.id)), '') END
	FROM run_steps AS own JOIN runs AS r ON r.id = own.run_id WHERE own.ticket_id = (SELECT id FROM outbox WHERE idempotency_key = $1)`
	sqlNewestTxStep = selectTxSteps + ` WHERE s.run_id = $1 AND ` + restsOnRows + ` ORDER BY outbox.ended_seq DESC, outbox.id DESC LIMIT 1`
)

func scanStepPlace(scan func(...any) error, p *stepPlace) error {
	return scan(&p.run, &p.item, &p.mayHaveRows, &p.parentStep)
}

// HasNoTxStepsBefore reports whether TxStepsBefore would find nothing, as for the first step of a run without a parent.
func (tx *Tx) HasNoTxStepsBefore(key string) (bool, error) {
	place, _, err := db.First(tx.sql, sqlStepPlace, []any{key}, scanStepPlace)
	return !place.mayHaveRows && place.parentStep == "", err
}

// TxStepsBefore lists the done steps, of its run and of that run's ancestors, whose rows the step with a key must find.
//
// A step's first element gets all of them, since parallel steps need not commit in the order in which they become done. Each further
// element gets only a run's newest, which a restore takes back first. So the number of rows that are read stays linear.
// It also gets none of undos, which are the UnplannedUndos of the step's own run.
func (tx *Tx) TxStepsBefore(key string, effects []string) (all []TxStep, undos []string, err error) {
	isFirst := true
	for depth := 0; key != "" && depth <= workflow.MaxDepth; depth++ {
		place, _, err := db.First(tx.sql, sqlStepPlace, []any{key}, scanStepPlace)
		if err != nil {
			return nil, nil, err
		}
		key = place.parentStep
		isFirst = isFirst && place.item == 0
		if !place.mayHaveRows {
			continue
		}
		var steps []TxStep
		if isFirst {
			steps, err = db.Collect(tx.sql, sqlTxSteps, []any{db.IDList([]int64{place.run})}, scanTxStep)
		} else {
			steps, err = db.Collect(tx.sql, sqlNewestTxStep, []any{place.run}, scanTxStep)
		}
		if err != nil {
			return nil, nil, err
		}
		all = append(all, steps...)
		if isFirst && depth == 0 {
			undos, err = tx.UnplannedUndos([]int64{place.run})
			if err != nil {
				return nil, nil, err
			}
		}
	}
	all, err = tx.withKeys(all, effects)
	return all, undos, err
}

// IsLost reports whether the lack of a key's row must stop the step's run.
func (s TxStep) IsLost(isStored map[string]bool) bool {
	mustHaveRows := s.state != "" || s.child != 0
	return mustHaveRows && s.lacksRow(isStored)
}

func (s TxStep) lacksRow(isStored map[string]bool) bool {
	return slices.ContainsFunc(s.Keys, func(key string) bool { return !isStored[key] })
}

// IsNews reports whether RecordTxRows would change the step.
func (s TxStep) IsNews(isStored map[string]bool) bool {
	return s.stateBy(isStored) != s.state || slices.ContainsFunc(s.childSteps, func(c TxStep) bool { return c.IsNews(isStored) })
}

// stateBy lets a run go on by itself if its rows are back, as when a newer backup has been restored.
func (s TxStep) stateBy(isStored map[string]bool) string {
	isUnmarkedChild := s.child != 0 && s.state == ""
	switch {
	case s.state == rowLost:
		return s.state
	case s.IsLost(isStored):
		return rowMissing
	case s.lacksRow(isStored), s.isPartial, isUnmarkedChild:
		return s.state
	}
	return rowStored
}

// The step is left alone if an operator or another process has changed it since it was read, or if its run has ended.
const sqlSetRowState = `UPDATE run_steps SET tx_row = $3 WHERE (ticket_id = $1 OR kept_ticket = $1) AND run_id + 0 = $4 AND tx_row = $2
	AND (SELECT ended_at FROM runs WHERE id = run_id) IS NULL`

// RecordTxRows stores what a look at comanda_tx_results has found. The steps must have been read before that look.
func (tx *Tx) RecordTxRows(steps []TxStep, isStored map[string]bool) error {
	var runs []int64
	for _, s := range steps {
		state := s.stateBy(isStored)
		changed, err := tx.sql.Exec(sqlSetRowState, s.ticket, s.state, state, s.Run)
		if err != nil {
			return err
		}
		if changed == 0 {
			continue
		}
		err = tx.recordRowsOfChild(s, isStored)
		if err != nil {
			return err
		}
		changesWait := (state == rowMissing) != (s.state == rowMissing)
		if changesWait && !slices.Contains(runs, s.Run) {
			runs = append(runs, s.Run)
		}
	}
	for _, run := range runs {
		err := tx.askAboutRows(run)
		if err != nil {
			return err
		}
	}
	return nil
}

const sqlSetRowOfChild = `UPDATE run_steps SET tx_row = $3 WHERE ticket_id = $1 AND tx_row = $2`

func (tx *Tx) recordRowsOfChild(parent TxStep, isStored map[string]bool) error {
	if parent.state == rowLost { // no answer would follow
		return nil
	}
	var changes [][]any
	for _, s := range parent.childSteps {
		if s.IsNews(isStored) {
			changes = append(changes, []any{s.ticket, s.state, s.stateBy(isStored)})
		}
	}
	return tx.sql.ExecEach(sqlSetRowOfChild, changes)
}

// A pivot comes first, since the answer about it decides whether a cancellation compensates anything.
const sqlFirstMissingRow = `SELECT step, item, undo = 1 FROM run_steps WHERE run_id` + inList + ` AND tx_row = '` + rowMissing + `'
	ORDER BY pivot DESC, undo, step, item LIMIT 1`

func (tx *Tx) firstMissingRow(runs ...int64) (ref workflow.Ref, found bool, err error) {
	found, err = tx.sql.Find(sqlFirstMissingRow, []any{db.IDList(runs)}, &ref.Step, &ref.Item, &ref.Undo)
	return ref, found, err
}

// readLostRows sets workflow.Run.LostRow.
func (tx *Tx) readLostRows(all []DueRun) error {
	for i, d := range all {
		if !d.treeHasLostRow {
			continue
		}
		ref, found, err := tx.firstMissingRow(d.ID)
		if err != nil {
			return err
		}
		if found {
			all[i].Run.LostRow = &ref
		}
	}
	return nil
}

const (
	sqlAskAboutRow = `UPDATE runs SET due = 1, version = version + 1,
	waits_for = $2, waits_step = $3, waits_item = $4, waits_undo = CASE $5 WHEN '1' THEN 1 ELSE 0 END, waits_detail = '' WHERE id = $1`
	sqlSetLostRow = `UPDATE runs SET has_lost_row = $2 WHERE id = $1`
)

// askAboutRows follows each change of a run's missing rows. It does not leave the cause to the next plan, since no relay may be
// running, and an act on all restored runs must leave this one out.
func (tx *Tx) askAboutRows(id int64) error {
	r, err := tx.Run(id)
	if err != nil {
		return err
	}
	ref, isMissing, err := tx.firstMissingRow(id)
	if err != nil {
		return err
	}
	var cause workflow.WaitCause
	switch {
	case isMissing:
		cause = workflow.WaitsLostRow
	case r.held && r.ParentID == 0:
		cause = workflow.WaitsRestored
	}
	err = tx.sql.Do(sqlAskAboutRow, id, string(cause), ref.Step, ref.Item, bit(ref.Undo))
	if err != nil {
		return err
	}
	outbox.MadeDue(tx.outbox)
	if isMissing {
		return tx.sql.Do(sqlSetLostRow, r.root, 1)
	}
	return tx.releaseUnlessRowIsMissing(r.root)
}

func (tx *Tx) releaseUnlessRowIsMissing(root int64) error {
	tree, err := WithDescendants(tx, root)
	if err != nil {
		return err
	}
	_, isMissing, err := tx.firstMissingRow(tree...)
	if err != nil {
		return err
	}
	if isMissing {
		return nil
	}
	err = tx.sql.Do(sqlSetLostRow, root, 0)
	if err != nil {
		return err
	}
	return tx.releaseSteps(tree)
}

// An answer is for all missing rows of the step that the run has named: those of its elements, and those of their undos.
const (
	isAskedAbout          = `run_id = $1 AND step = $2 AND tx_row = '` + rowMissing + `'`
	sqlChildrenAskedAbout = `SELECT child_id FROM run_steps WHERE ` + isAskedAbout + ` AND child_id IS NOT NULL ORDER BY item`
	sqlAnswerForRows      = `UPDATE run_steps SET tx_row = $3 WHERE ` + isAskedAbout
	sqlAnswerForChildren  = `UPDATE run_steps SET tx_row = $2 WHERE run_id` + inList + ` AND tx_row = '` + rowMissing + `'`
)

// answerForRows returns the completed children to which the answer applies.
func (tx *Tx) answerForRows(r Run, state string) (children []int64, err error) {
	children, err = db.Collect(tx.sql, sqlChildrenAskedAbout, []any{r.ID, r.WaitsStep}, db.ScanID)
	if err != nil {
		return nil, err
	}
	trees, err := WithDescendants(tx, children...)
	if err != nil {
		return nil, err
	}
	err = tx.sql.Do(sqlAnswerForChildren, db.IDList(trees), state)
	if err != nil {
		return nil, err
	}
	return children, tx.sql.Do(sqlAnswerForRows, r.ID, r.WaitsStep, state)
}

func (tx *Tx) takeStepAsDone(r Run) error {
	_, err := tx.answerForRows(r, rowPruned)
	if err != nil {
		return err
	}
	return tx.askAboutRows(r.ID)
}

// refusalOfLoss is refusalOfCancel for a run that waits for a lost row.
func (tx *Tx) refusalOfLoss(r Run, notSent string) (string, error) {
	if notSent == "" {
		return "lost_row", nil
	}
	pivot, err := tx.pivotState(r.ID)
	if err != nil {
		return "", err
	}
	if pivot == atPivot && r.State == workflow.Running && !r.Cancelled {
		return "pivot_open", nil
	}
	return "", nil
}

// cancelWithoutStep cancels a run as if the step that it has named had not happened.
func (tx *Tx) cancelWithoutStep(r Run) error {
	children, err := tx.answerForRows(r, rowLost)
	if err != nil {
		return err
	}
	isEnding := r.State == workflow.Running && r.Cancelled
	if isEnding { // an operator has chosen not to compensate
		err = tx.goOn(r, sqlContinue)
	} else {
		err = tx.cancelAsItStands(r, stopCause{isOperator: true})
	}
	if err != nil {
		return err
	}
	err = tx.keepQuestionsAfterPivot(r)
	if err != nil {
		return err
	}
	for _, child := range children {
		err := tx.reportStepsLeftBy(child, r.ID)
		if err != nil {
			return err
		}
	}
	return tx.askAboutRows(r.ID)
}

const (
	sqlLeaveSteps = `UPDATE run_steps SET child = '` + string(workflow.ChildLeftSteps) + `', known = 0, acknowledged = 0
	WHERE run_id = $1 AND child_id = $2`
	sqlLostChildSeen = markKnown + ` AND run_id` + inList + ` AND tx_row = '` + rowLost + `'`
)

// reportStepsLeftBy tells the planner if only a part of a lost child is gone. The parent's undo is for a whole child, so an operator
// must take back the rest.
func (tx *Tx) reportStepsLeftBy(child, parent int64) error {
	tree, err := WithDescendants(tx, child)
	if err != nil {
		return err
	}
	for _, id := range tree {
		story, err := tx.RunOutline(id)
		if err != nil {
			return err
		}
		var tickets []workflow.Ticket
		for _, s := range story.Steps {
			if s.ChildID == 0 { // a child's steps count by themselves
				tickets = append(tickets, workflow.Ticket{Ref: s.Ref, Status: s.Status})
			}
		}
		hasEarlierRuns := story.FirstKey != ""
		if hasEarlierRuns || len(story.Definition.StaysDone(tickets)) > 0 {
			return tx.sql.Do(sqlLeaveSteps, parent, child)
		}
	}
	return nil
}

const sqlUnacknowledge = `UPDATE run_steps SET acknowledged = 0 WHERE run_id = $1 AND step = $2 AND undo = 0`

// keepQuestionsAfterPivot has the rollback ask before it refunds a parcel that has left after a lost pivot. The operator has only
// answered for the pivot.
func (tx *Tx) keepQuestionsAfterPivot(r Run) error {
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return err
	}
	if !stepNamed(definition, r.WaitsStep).Pivot {
		return nil
	}
	for _, s := range definition.Steps {
		if !slices.Contains(definition.Ancestors(s.Name), r.WaitsStep) {
			continue
		}
		err := tx.sql.Do(sqlUnacknowledge, r.ID, s.Name)
		if err != nil {
			return err
		}
	}
	return nil
}

// If comanda_tx_results has the success of an undo for which comanda has no ticket, a lost database had begun to roll that run back.
// The run must not go forward, since it would ship what was refunded. Package queue looks for the rows.

// byRestore is a value of runs.cancelled_by.
const byRestore = "restore"

const (
	// The step need not be done, since the backup may be older than its end. A signal's ticket has no step's key, and its undo
	// would prove nothing, since a run that goes forward compensates a late signal.
	sqlUnplannedUndos = `SELECT outbox.idempotency_key || ':undo' FROM runs
	JOIN run_steps AS step ON step.run_id = runs.id JOIN outbox ON outbox.id = step.ticket_id
	WHERE runs.id` + inList + ` AND step.undo = 0 AND outbox.effect_type <> '` + form.TicketSignal + `'
	AND runs.state || '' = 'running' AND runs.cancelled = 0 AND ` + hasUndo + ` AND NOT ` + isPastPivot + `
	AND (SELECT 1 FROM run_steps AS u WHERE u.run_id = runs.id AND u.step = step.step AND u.undo = 1 AND u.item = step.item) IS NULL`

	sqlRunsOfSteps = `SELECT DISTINCT run_id FROM run_steps WHERE ticket_id IN (SELECT id FROM outbox WHERE idempotency_key` + inKeys + `)
	ORDER BY run_id`
	sqlMayBeCancelled = `SELECT 1 FROM runs WHERE id = $1 AND ` + MayBeCancelled + ` AND NOT ` + isPastPivot
)

// UnplannedUndos lists the keys that a rollback would give to its undos, for those of some runs that go forward before their pivots.
func (tx *Tx) UnplannedUndos(runs []int64) ([]string, error) {
	return db.Collect(tx.sql, sqlUnplannedUndos, []any{db.IDList(runs)}, db.ScanText)
}

// ResumeRollbacks takes those of UnplannedUndos that have a stored success. It cancels their runs, and returns them. As with a
// cancellation by a ticket, a run stays held after a restore, and a pivot in flight or in doubt has its say.
func (tx *Tx) ResumeRollbacks(undos []string) (cancelled []int64, err error) {
	var steps []string
	for _, key := range undos {
		steps = append(steps, strings.TrimSuffix(key, ":undo"))
	}
	runs, err := db.Collect(tx.sql, sqlRunsOfSteps, []any{db.TextList(steps)}, db.ScanID)
	if err != nil {
		return nil, err
	}
	for _, run := range runs {
		mayBeCancelled, err := tx.sql.Find(sqlMayBeCancelled, []any{run}, new(int64))
		if err != nil {
			return nil, err
		}
		if !mayBeCancelled { // it keeps a cancellation already, or has stopped or passed its pivot since the caller's read
			continue
		}
		err = tx.resumeRollback(run)
		if err != nil {
			return nil, err
		}
		cancelled = append(cancelled, run)
	}
	return cancelled, nil
}

func (tx *Tx) resumeRollback(run int64) error {
	pivot, err := tx.pivotState(run)
	if err != nil {
		return err
	}
	return tx.requestCancel(run, pivot < atPivot, byRestore, stopCause{})
}
