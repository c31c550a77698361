package doctor

import (
	"context"
	"fmt"
	"strings"
	"time"

	"comanda/store/retain"
)

// checkTasks reports the result of the newest run of each task.
func checkTasks(ctx context.Context, db *DB) []Check {
	c := Check{Code: "nightly_care", Name: "nightly care", SQL: retain.SQLTaskRuns, Level: LevelOK, Answer: "no run yet"}
	var runs []retain.TaskRun
	err := db.View(ctx, func(tx *Tx) (err error) {
		runs, err = tx.retain.TaskRuns(100)
		return err
	})
	if err != nil {
		c.Level, c.Answer = LevelWrong, "can't be read: "+err.Error()
	}
	seen, all := map[string]bool{}, []string{}
	for _, r := range runs {
		if seen[r.Task] || r.Outcome == nil {
			continue
		}
		seen[r.Task] = true
		all = append(all, fmt.Sprintf("%s %s: %s", r.Task, time.UnixMilli(r.RunAt).UTC().Format(time.RFC3339), *r.Outcome))
		if strings.HasPrefix(*r.Outcome, retain.TaskFailed) {
			c.Level, c.Detail = LevelWarning, "the next night tries again; the log of that time says more"
		}
	}
	if len(all) > 0 {
		c.Answer = strings.Join(all, "; ")
	}
	return []Check{c}
}
