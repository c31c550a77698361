package backup

import (
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/wake"
)

func TestWhenABackupIsDue(t *testing.T) {
	now := time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC)
	db := layer.Open(t, layer.MigratedPath(t), db.Options{Now: func() time.Time { return now }})
	for _, c := range []struct {
		name       string
		every, age time.Duration
		owed, due  bool
		next       wake.Next
	}{
		{name: "young", every: time.Hour, age: time.Minute, next: wake.In(59 * time.Minute)},
		{name: "just old enough", every: time.Hour, age: time.Hour, due: true},
		{name: "young, but it does not count", every: time.Hour, age: time.Minute, owed: true, due: true},
		{name: "made while the clock was far ahead", every: time.Hour, age: -2 * time.Hour, due: true},
		{name: "only on request", age: time.Hour, owed: true, next: wake.Asleep()},
	} {
		due, next := NewSchedule(db, c.every).Due(now.Add(-c.age), c.owed)
		if due != c.due || next != c.next {
			t.Errorf("%s: due is %v and next %+v, want %v and %+v", c.name, due, next, c.due, c.next)
		}
	}
}
