package runs

import (
	"fmt"
	"strconv"
	"strings"

	"comanda/store/db"
)

// A run goes on between the preview of its cancellation and the confirmation. So the confirmation lists the steps that the preview
// has shown as done, and only those are taken as seen.

const sqlDoneSteps = `SELECT CASE WHEN s.run_id = $2 THEN '' ELSE (SELECT workflow FROM runs WHERE id = s.run_id) || '/' END || s.step, count(*)
	FROM run_steps AS s WHERE s.run_id` + inList + ` AND s.undo = 0 AND (s.child || '' IN ('left_steps', 'failed') OR ` + isDoneStep + `) GROUP BY 1
	UNION ALL SELECT workflow || '/+again', CAST(sum(iteration - 1) AS BIGINT) FROM runs WHERE id` + inList + ` AND id <> $2 AND iteration > 1 GROUP BY 1
	ORDER BY 1`

type doneStep struct {
	name    string
	tickets int
}

// String leaves out a count of 1.
func (s doneStep) String() string {
	if s.tickets == 1 {
		return s.name
	}
	return fmt.Sprintf("%s:%d", s.name, s.tickets)
}

func (tx *Tx) doneSteps(r Run) ([]doneStep, error) {
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return nil, err
	}
	return db.Collect(tx.sql, sqlDoneSteps, []any{db.IDList(tree), r.ID}, func(scan func(...any) error, s *doneStep) error {
		return scan(&s.name, &s.tickets)
	})
}

// DoneSteps lists the done steps of a run for RunAction.DoneSteps, and never returns nil for them. An entry is like "charge", or
// "pack:3" for three elements. The step of an unfinished descendant has its workflow in front, as in "fulfil/pack",
// and "bill/+again:2" stands for two ended runs of its chain.
func (tx *Tx) DoneSteps(r Run) ([]string, error) {
	steps, err := tx.doneSteps(r)
	list := []string{}
	for _, s := range steps {
		list = append(list, s.String())
	}
	return list, err
}

// hasMoreDone reports whether a run has got further than a list of DoneSteps says.
func (tx *Tx) hasMoreDone(r Run, list []string) (bool, error) {
	shown := map[string]int{}
	for _, entry := range list {
		name, count, hasCount := strings.Cut(strings.TrimSpace(entry), ":")
		if !hasCount {
			count = "1"
		}
		tickets, err := strconv.Atoi(count)
		if err != nil || tickets < 1 {
			return false, db.Refuse(`a done step is written like "charge", or like "pack:3" for three elements, and not like %.60q`, entry)
		}
		shown[name] = tickets
	}
	steps, err := tx.doneSteps(r)
	for _, s := range steps {
		if s.tickets > shown[s.name] {
			return true, err
		}
	}
	return false, err
}
