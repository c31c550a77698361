package retain

import "comanda/store/db"

// TaskRun is one run of a task of the file's own care. Times are Unix milliseconds.
type TaskRun struct {
	Task       string  `json:"task"`
	RunAt      int64   `json:"run_at"` // the tick of the schedule that it is for
	StartedAt  int64   `json:"started_at"`
	FinishedAt *int64  `json:"finished_at"`
	Outcome    *string `json:"outcome"`
}

// The newest tick up to now; ticks from a clock that stood ahead are ignored.
const sqlLastRun = `SELECT run_at FROM task_runs WHERE task = $1 AND run_at <= $2 ORDER BY run_at DESC LIMIT 1`

const sqlBeginTask = `INSERT INTO task_runs (task, run_at, started_at) VALUES ($1, $2, $3) ON CONFLICT (task, run_at) DO NOTHING`

const sqlFirstSeen = `INSERT INTO task_runs (task, run_at, started_at, finished_at, outcome) VALUES ($1, $2, $2, $2, 'first seen') ON CONFLICT (task, run_at) DO NOTHING`

// LastRun is the newest tick up to now, in Unix milliseconds, for which a task was run or first seen.
func (tx *Tx) LastRun(task string, now int64) (at int64, found bool, err error) {
	found, err = tx.sql.Find(sqlLastRun, []any{task, now}, &at)
	return at, found, err
}

// BeginTask reports whether the caller is to run a task for a tick, both times in Unix milliseconds: no process has run it
// for that tick or a later one up to now. A task that the file does not know is only noted, as seen now. Of several
// processes one is told to run it.
func (tx *Tx) BeginTask(task string, tick, now int64) (bool, error) {
	last, found, err := tx.LastRun(task, now)
	if err != nil {
		return false, err
	}
	if !found {
		_, err := tx.sql.Exec(sqlFirstSeen, task, now)
		return false, err
	}
	if tick <= last {
		return false, nil
	}
	n, err := tx.sql.Exec(sqlBeginTask, task, tick, now)
	return n > 0, err
}

// tasksKept is how many runs are kept, of all tasks together.
const tasksKept = 2000

const (
	sqlEndTask  = `UPDATE task_runs SET finished_at = $3, outcome = $4 WHERE task = $1 AND run_at = $2 AND finished_at IS NULL`
	sqlTrimRuns = `DELETE FROM task_runs WHERE id <= (SELECT max(id) FROM task_runs) - $1`
)

// EndTask writes the result of a run, and forgets the oldest runs beyond 2,000.
func (tx *Tx) EndTask(task string, tick, now int64, outcome string) error {
	if _, err := tx.sql.Exec(sqlEndTask, task, tick, now, outcome); err != nil {
		return err
	}
	_, err := tx.sql.Exec(sqlTrimRuns, tasksKept)
	return err
}

const sqlForgetRun = `DELETE FROM task_runs WHERE task = $1 AND run_at = $2 AND finished_at IS NULL`

// ForgetRun takes back a run that did not come to its end because the process stops: the next start runs it.
func (tx *Tx) ForgetRun(task string, tick int64) error {
	_, err := tx.sql.Exec(sqlForgetRun, task, tick)
	return err
}

// SQLTaskRuns is the query of Tx.TaskRuns.
const SQLTaskRuns = `SELECT task, run_at, started_at, finished_at, outcome FROM task_runs WHERE outcome IS DISTINCT FROM 'first seen' ORDER BY id DESC LIMIT $1`

// TaskRuns lists the newest runs, newest first.
func (tx *Tx) TaskRuns(limit int) ([]TaskRun, error) {
	return db.Collect(tx.sql, SQLTaskRuns, []any{limit}, func(scan func(...any) error, r *TaskRun) error {
		return scan(&r.Task, &r.RunAt, &r.StartedAt, &r.FinishedAt, &r.Outcome)
	})
}

// TaskFailed begins the outcome of a run that failed.
const TaskFailed = "failed: "
