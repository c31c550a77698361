package runs

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

const (
	sqlAddDefinition = `INSERT INTO workflow_definitions (digest, definition, has_undo, deadline_ms, exclusive, settings_digest)
	VALUES ($1, $2, $3, $4, $5, $1) ON CONFLICT DO NOTHING`
	sqlSetWorkflow = `INSERT INTO workflows (name, digest, max_runs) VALUES ($1, $2, $3)
	ON CONFLICT (name) DO UPDATE SET digest = excluded.digest, max_runs = excluded.max_runs WHERE workflows.digest <> excluded.digest`
	// By runs_waiting. This start may have other effects, or more memory.
	sqlReplanLacking = `UPDATE runs SET due = 1, version = version + 1 WHERE waits_for <> ''
	AND waits_for IN ('` + string(workflow.WaitsNoEffect) + `', '` + string(workflow.WaitsExpression) + `', '` + string(workflow.WaitsKeyTaken) + `',
	'` + string(workflow.WaitsMemory) + `')`
)

// SetWorkflows records the definitions with which new runs start, in every process of the database. It follows MakeReal,
// and has the runs planned again that could not make a step's tickets. A workflow that is left out keeps its runs, and its
// new tickets wait.
func (tx *Tx) SetWorkflows(all []workflow.Definition, who string) error {
	if err := tx.completeEarlierDefinitions(all); err != nil {
		return err
	}
	var isDeploy bool
	for _, d := range all {
		digest, err := tx.addDefinition(d)
		if err != nil {
			return err
		}
		changed, err := tx.sql.Exec(sqlSetWorkflow, d.Name, digest, d.MaxRuns)
		if err != nil {
			return err
		}
		if err := tx.makeExclusive(d); err != nil {
			return err
		}
		if changed > 0 {
			isDeploy = true
			err = tx.applyLimit(d)
			if err != nil {
				return err
			}
		}
		if err := tx.markTrimmingEffects(d); err != nil {
			return err
		}
		if err := outbox.MakeOneReal(tx.outbox, outbox.TargetAddress{Name: d.Name, URL: outbox.InWorkflow}, who); err != nil {
			return err
		}
	}
	if isDeploy {
		if err := HoldOpenChoices(tx); err != nil {
			return err
		}
	}
	return tx.sql.Do(sqlReplanLacking)
}

const (
	isRemoved        = `CASE WHEN name IN (SELECT value FROM json_each($1, '$')) THEN 0 ELSE 1 END`
	sqlMarkRemoved   = `UPDATE workflows SET removed = ` + isRemoved + ` WHERE removed <> ` + isRemoved + ` RETURNING name`
	sqlReplanCallers = `UPDATE runs SET due = 1, version = version + 1 WHERE id IN (SELECT (SELECT run_id FROM run_steps WHERE ticket_id = outbox.id)
	FROM outbox WHERE status = 'pending' AND effect_type = $1) AND state || '' = 'running'`
)

// KeepOnlyWorkflows has the runs wait that would start any other, by a step or by again. It comes before SetWorkflows.
func KeepOnlyWorkflows(tx *Tx, names []string) error {
	changed, err := db.Collect(tx.sql, sqlMarkRemoved, []any{db.TextList(names)}, db.ScanText)
	if err != nil {
		return err
	}
	return tx.sql.ForAll(len(changed), func(i int) error { return tx.sql.Do(sqlReplanCallers, changed[i]) })
}

// storedDefinition has a mark for each workflow.MemberRule that a release has brought.
type storedDefinition struct {
	workflow.Definition
	ChecksMembers bool `json:"checks_members,omitempty"`
	ChecksReads   bool `json:"checks_reads,omitempty"`
}

func encodeDefinition(d workflow.Definition) (text []byte, digest string) {
	stored := storedDefinition{d, d.Members != workflow.NeedsNoMembers, d.Members == workflow.NeedsReadMembers}
	text, _ = json.Marshal(stored) // texts always can be
	return text, fmt.Sprintf("%.10x", sha256.Sum256(text))
}

// settingsDigest is the digest that this release gives to the settings behind a definition. zone is for one that was stored without.
func settingsDigest(d workflow.Definition, zone string) string {
	d.Members = workflow.NeedsReadMembers
	_, digest := encodeDefinition(d.InZone(cmp.Or(d.Zone, zone)))
	return digest
}

func (tx *Tx) addDefinition(d workflow.Definition) (digest string, err error) {
	text, digest := encodeDefinition(d)
	return digest, tx.sql.Do(sqlAddDefinition, digest, string(text), d.HasUndo(), d.DeadlineIn().Milliseconds(), d.Exclusive)
}

const (
	sqlEarlierDefinitions = `SELECT digest, definition FROM workflow_definitions WHERE settings_digest = '' ORDER BY digest`
	sqlCompleteDefinition = `UPDATE workflow_definitions SET definition = $2, settings_digest = $3 WHERE digest = $1`
)

// completeEarlierDefinitions gives those that an earlier release has stored their settings_digest, and today's zone if they need one.
func (tx *Tx) completeEarlierDefinitions(todays []workflow.Definition) error {
	var rows [][]any
	err := tx.sql.Each(sqlEarlierDefinitions, nil, func(scan func(...any) error) error {
		var digest, text string
		if err := scan(&digest, &text); err != nil {
			return err
		}
		d, err := decodeDefinition(text)
		i := slices.IndexFunc(todays, func(today workflow.Definition) bool { return today.Name == d.Name })
		if err != nil || i < 0 { // a damaged one must not stop the start, and the plans of its runs report it
			return nil
		}
		d = d.InZone(todays[i].Zone)
		if d.Zone != "" {
			withZone, _ := encodeDefinition(d)
			text = string(withZone)
		}
		rows = append(rows, []any{digest, text, settingsDigest(d, "")})
		return nil
	})
	if err != nil {
		return err
	}
	return tx.sql.ExecEach(sqlCompleteDefinition, rows)
}

const sqlDefinition = `SELECT definition FROM workflow_definitions WHERE digest = $1`

// WorkflowDefinition returns the definition with a digest, or ErrNotFound.
func (tx *Tx) WorkflowDefinition(digest string) (workflow.Definition, error) {
	d, found, err := db.First(tx.sql, sqlDefinition, []any{digest}, scanDefinition)
	if err != nil {
		return d, err
	}
	if !found {
		return d, outbox.ErrNotFound
	}
	return d, nil
}

// CompiledDefinition is WorkflowDefinition for planning.
func (tx *Tx) CompiledDefinition(digest string) (*workflow.Workflow, error) {
	definition, err := tx.WorkflowDefinition(digest)
	if err != nil {
		return nil, err
	}
	compiled, problems := workflow.Compile(definition)
	if len(problems) > 0 {
		return nil, fmt.Errorf("a stored definition can't be used: %s", problems[0].Says)
	}
	return compiled, nil
}

const sqlWorkflows = `SELECT (SELECT definition FROM workflow_definitions WHERE digest = w.digest) FROM workflows AS w ORDER BY name`

// Workflows lists the newest definition of every workflow that the database has had, by name.
func (tx *Tx) Workflows() ([]workflow.Definition, error) {
	return db.Collect(tx.sql, sqlWorkflows, nil, scanDefinition)
}

const sqlWorkflowsOfKind = `SELECT name FROM workflows WHERE removed = 0 AND name IN (SELECT name FROM targets WHERE in_library = $1) ORDER BY name`

// WorkflowsOfKind names the current workflows of the programs on package queue, or else those of the appliances.
func (tx *Tx) WorkflowsOfKind(inLibrary bool) ([]string, error) {
	return db.Collect(tx.sql, sqlWorkflowsOfKind, []any{inLibrary}, db.ScanText)
}

const sqlWorkflow = `SELECT (SELECT definition FROM workflow_definitions WHERE digest = w.digest) FROM workflows AS w WHERE name = $1`

// Workflow returns the newest definition of a workflow, or the zero value if the database has never had it.
func (tx *Tx) Workflow(name string) (d workflow.Definition, err error) {
	err = tx.sql.Each(sqlWorkflow, []any{name}, func(scan func(...any) error) error { return scanDefinition(scan, &d) })
	return d, err
}

func scanDefinition(scan func(...any) error, d *workflow.Definition) error {
	var text string
	if err := scan(&text); err != nil {
		return err
	}
	decoded, err := decodeDefinition(text)
	*d = decoded
	return err
}

func decodeDefinition(text string) (workflow.Definition, error) {
	var stored storedDefinition
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		return workflow.Definition{}, fmt.Errorf("read a workflow's definition: %w", err)
	}
	switch {
	case !stored.ChecksMembers:
		stored.Members = workflow.NeedsNoMembers
	case !stored.ChecksReads:
		stored.Members = workflow.NeedsPlainMembers
	}
	return stored.Definition, nil
}

// definitionCache decodes each definition once for a batch of runs. Its keys are digests.
type definitionCache map[string]workflow.Definition

func (c definitionCache) step(tx *Tx, digest, name string) (workflow.Step, error) {
	_, isCached := c[digest]
	if !isCached {
		d, err := tx.WorkflowDefinition(digest)
		if err != nil {
			return workflow.Step{}, err
		}
		c[digest] = d
	}
	return stepNamed(c[digest], name), nil
}

// stepNamed returns the zero value if there is no such step.
func stepNamed(d workflow.Definition, name string) workflow.Step {
	for _, s := range d.Steps {
		if s.Name == name {
			return s
		}
	}
	return workflow.Step{}
}

const sqlTodaysDigest = `SELECT digest FROM workflows WHERE name = $1`

func (tx *Tx) todaysDefinition(name string) (digest string, d workflow.Definition, err error) {
	_, err = tx.sql.Find(sqlTodaysDigest, []any{name}, &digest)
	if err != nil {
		return "", d, err
	}
	d, err = tx.WorkflowDefinition(digest)
	return digest, d, err
}

const sqlCurrentDefinition = `SELECT definition FROM workflow_definitions WHERE digest = (SELECT digest FROM workflows WHERE name = $1)`

// addToCatalog adds a workflow and all below it.
func (tx *Tx) addToCatalog(catalog workflow.Catalog, name string) error {
	_, isThere := catalog[name]
	if isThere || name == "" {
		return nil
	}
	d, _, err := db.First(tx.sql, sqlCurrentDefinition, []any{name}, scanDefinition)
	if err != nil {
		return err
	}
	catalog[name] = d
	for _, s := range d.Steps {
		if err := tx.addToCatalog(catalog, s.Workflow); err != nil {
			return err
		}
	}
	return nil
}

// stepEffects are those that a step can have now. A step is never simulated.
type stepEffects struct{ real, atLeastOnce, workflows map[string]bool }

func (tx *Tx) effectsOf(d workflow.Definition) (stepEffects, error) {
	var names []string
	for _, s := range d.Steps {
		names = append(names, s.Effect)
	}
	return tx.effects(names)
}

const sqlEffects = `SELECT name, delivery, url = '` + outbox.InWorkflow + `' FROM targets WHERE name IN (SELECT value FROM json_each($1, '$')) AND mode = 'real'
	AND (url <> '` + outbox.InWorkflow + `' OR (SELECT removed FROM workflows WHERE workflows.name = targets.name) = 0)`

func (tx *Tx) effects(names []string) (stepEffects, error) {
	all := stepEffects{real: map[string]bool{}, atLeastOnce: map[string]bool{}, workflows: map[string]bool{}}
	err := tx.sql.Each(sqlEffects, []any{db.TextList(names)}, func(scan func(...any) error) error {
		var name, delivery string
		var isWorkflow bool
		err := scan(&name, &delivery, &isWorkflow)
		all.workflows[name] = isWorkflow
		all.real[name] = !isWorkflow
		all.atLeastOnce[name] = delivery == string(outbox.AtLeastOnce)
		return err
	})
	return all, err
}
