package runs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox/form"
)

// An application knows only the key with which it has started a run. So that key leads on: to the newest run of its chain, from
// there by runs.rerun_key to that run's rerun, and so forth. This file follows those links in both directions.

// HasRerun selects the rows of runs that must not be pruned, since their keys still lead to a rerun.
const HasRerun = `CASE WHEN rerun_key IS NULL THEN FALSE ELSE coalesce(
	(SELECT status <> 'discarded' FROM outbox WHERE idempotency_key = runs.rerun_key),
	(SELECT TRUE FROM runs AS newest WHERE newest.first_key = runs.rerun_key AND newest.next_id IS NULL), FALSE) END`

// chainKey is the key of the first run of its chain.
func (r Run) chainKey() string { return cmp.Or(r.FirstKey, r.Key) }

// runsByKeys is runByKey for several keys.
func (tx *Tx) runsByKeys(keys []string) (map[string]Run, error) {
	found, err := db.Collect(tx.sql, sqlRunsByKeys, []any{db.TextList(keys)}, scanRun)
	byKey := map[string]Run{}
	for _, r := range found {
		byKey[r.Key] = r
		if r.FirstKey != "" && r.NextID == 0 {
			byKey[r.FirstKey] = r
		}
	}
	return byKey, err
}

// runByKey is RunByKey, and returns the zero value without a run.
func (tx *Tx) runByKey(key string) (Run, error) {
	r, _, err := db.First(tx.sql, sqlRunByKey, []any{key}, scanRun)
	return r, err
}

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
