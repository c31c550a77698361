package metrics

import (
	"math"
	"time"
)

// Backup is the newest backup that a server knows.
type Backup struct {
	Exists    bool
	Age       time.Duration
	IsCurrent bool // the database is known not to have changed since, so an idle shop makes no new one
}

func (b *Backup) collect(gauge func(name string, value float64, labels ...string)) {
	if b == nil {
		return
	}
	age := math.Inf(1) // so that a rule on the age also finds backups that have never worked
	if b.Exists {
		age = b.Age.Seconds()
	}
	gauge("backup_age_seconds", age)
	gauge("backup_current", truth(b.IsCurrent))
}
