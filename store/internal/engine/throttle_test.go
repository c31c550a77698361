package engine

import (
	"database/sql"
	"testing"
)

func TestThrottlePausesInsideAStatement(t *testing.T) {
	db, throttle := openNew(t), &Throttle{}
	err := Inspect(t.Context(), db.path, func(c *sql.Conn) error {
		return throttle.During(c, func() error {
			_, err := c.ExecContext(t.Context(), `PRAGMA integrity_check`)
			return err
		})
	})
	if err != nil || throttle.resumed.IsZero() {
		t.Error("the check never paused", err)
	}
}

func TestThrottleOnlyBesideAnOpenFile(t *testing.T) {
	db := openNew(t)
	if ThrottleBeside(db.path) == nil {
		t.Error("work beside an open file is not throttled")
	}
	if err := db.Close(); err != nil || ThrottleBeside(db.path) != nil {
		t.Error("work beside a closed file is throttled", err)
	}
}
