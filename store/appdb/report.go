package appdb

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"comanda/schema/health"
	"comanda/schema/translate"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// report is what a server has found at its last read. A command can't find that out by itself, since the server may have a sandbox,
// other mounts or another user. It is the member app_db of the server's row in deployments, and counts while that process lives.
type report struct {
	Path     string `json:"path"`
	Error    string `json:"error"`
	Warning  string `json:"warning"`
	HasTable bool   `json:"has_table"`
	View     string `json:"view"` // see viewOf
}

// viewOf is equal in two processes if they have the same user and find the same file at a path.
func viewOf(path string) string {
	info, err := platform.Stat(path)
	if err != nil {
		return fmt.Sprintf("user %d, no file", os.Geteuid())
	}
	return fmt.Sprintf("user %d, file %v", os.Geteuid(), info.ID)
}

// ReportAs has the reader tell commands what it finds, under the process's holder. It must precede the first read.
func (r *Reader) ReportAs(holder string) { r.holder = holder }

// publish writes only if the report has changed. A program with relay/queue makes none, nor does a server that is held: they may
// never read again, so their reports would go stale.
func (r *Reader) publish(ctx context.Context, o *outcome) {
	mayStopReading := r.opt.InApplication || r.db.Held() || errors.Is(o.err, errGrounded)
	if r.holder == "" || o.path == "" || mayStopReading {
		return
	}
	next := report{Path: o.path, HasTable: !r.lacksTable.Load(), View: viewOf(o.path)}
	isUnreadable := o.err != nil && !errors.Is(o.err, errUndecided) && !errors.Is(o.err, errUnfinished)
	if isUnreadable {
		next.Error = translate.Text(o.err)
	}
	warnings := r.Problems().AtLeast(health.Warning)
	if o.err == nil && len(warnings) > 0 {
		next.Warning = warnings[0].String()
	}
	if next == r.published {
		return
	}
	err := r.db.Update(ctx, func(tx *outbox.Tx) error { return writeReport(tx, r.holder, next) })
	if err != nil { // the next read tries again, and the watchdog reports a database that can't be written
		return
	}
	r.published = next
}

const (
	sqlDeployment    = `SELECT settings FROM deployments WHERE holder = $1`
	sqlSetDeployment = `UPDATE deployments SET settings = $2 WHERE holder = $1`
)

func writeReport(tx *outbox.Tx, holder string, next report) error {
	var text string
	_, err := outbox.SQL(tx).Find(sqlDeployment, []any{holder}, &text)
	if err != nil {
		return err
	}
	settings := map[string]json.RawMessage{}
	err = json.Unmarshal([]byte(text), &settings)
	if err != nil {
		return err
	}
	settings["app_db"], err = json.Marshal(next)
	if err != nil {
		return err
	}
	changed, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	return outbox.SQL(tx).Do(sqlSetDeployment, holder, string(changed))
}

const sqlDeployments = `SELECT holder, settings FROM deployments ORDER BY start, holder`

// runningReport returns the report on a path of a process that lives, or nil. One with an error goes first, since each process
// holds its own timeouts and steps back.
func runningReport(ctx context.Context, database *outbox.DB, path string) (*report, error) {
	type deployment struct{ holder, settings string }
	var all []deployment
	err := database.View(ctx, func(tx *outbox.Tx) (err error) {
		all, err = db.Collect(outbox.SQL(tx), sqlDeployments, nil, func(scan func(...any) error, d *deployment) error {
			return scan(&d.holder, &d.settings)
		})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the reports of the running servers: %w", err)
	}
	var found *report
	for _, d := range all {
		var settings struct {
			Report report `json:"app_db"`
		}
		_ = json.Unmarshal([]byte(d.settings), &settings) // a damaged row has no report
		if settings.Report.Path != path || !outbox.HolderLives(database, d.holder) {
			continue
		}
		found = &settings.Report
		if found.Error != "" {
			break
		}
	}
	return found, nil
}
