package store

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/internal/outbox"
	"comanda/store/internal/runs"
	"comanda/store/testrun"
)

func settingsOfVersion(version string) SharedSettings {
	return SharedSettings{
		Workflows: []workflow.Definition{{Name: "welcome", Steps: []workflow.Step{{Name: "mail", Effect: version}}}},
		Periodic:  []Periodic{{Name: version, Cron: "@daily", Ticket: "welcome"}},
		Rules:     []Rule{{On: "refund.done", Ticket: version}},
	}
}

func deployOn(t *testing.T, db *DB, s SharedSettings) (d *Deployment, stop func()) {
	holder, err := db.NewHolder(t.Context(), 1)
	noError(t, err)
	update(t, db, func(tx *Tx) (err error) {
		d, err = RecordDeployment(db, tx, holder, s)
		if err != nil {
			return err
		}
		_, err = tx.SetRules(s.Rules, "test")
		return err
	})
	return d, func() { noError(t, holder.Close()) }
}

func TestSettingsOfTheRunningProcessesApply(t *testing.T) {
	testrun.Slow(t, "waits for a poll")
	t.Parallel()
	db := open(t, newPath(t), Options{})
	current, stop := deployOn(t, db, settingsOfVersion("new"))
	defer stop()
	_, stopOld := deployOn(t, db, settingsOfVersion("old"))
	go current.Watch(t.Context(), slog.New(slog.DiscardHandler))
	wait := testrun.Wait{Within: time.Minute, Every: 10 * time.Millisecond}
	wait.Await(t, "the notice", func() bool {
		return strings.Contains(current.TroubleList().String(), "periodic.new, periodic.old, rule, workflow.welcome")
	})

	stopOld()
	wait.Await(t, "the notice's end", func() bool { return len(current.TroubleList()) == 0 })
	effect := view(t, db, (*Tx).Workflows)[0].Steps[0].Effect
	schedules := view(t, db, (*Tx).Schedules)
	if effect != "new" || len(schedules) != 1 || schedules[0].Name != "new" {
		t.Errorf("the workflow is the %s one, and the schedules are %v", effect, schedules)
	}
	wantNumber(t, db, 1, `SELECT count(*) FROM rules WHERE ticket = 'new'`)
}

func TestRelayLeavesAServersSchedulesAlone(t *testing.T) {
	db := open(t, newPath(t), Options{})
	server := settingsOfVersion("nightly")
	server.IsServer = true
	server.Zone = "Local"
	_, stop := deployOn(t, db, server)
	stop()
	elsewhere := time.FixedZone("", 9*3600+1) // no machine has this zone
	update(t, db, func(tx *Tx) error {
		return outbox.SQL(tx.outboxTx).Do(`UPDATE periodic SET zone_rules = $1`, runs.ZoneRules(elsewhere))
	})

	_, stop = deployOn(t, db, settingsOfVersion("weekly"))
	defer stop()
	var offsets []int
	for _, s := range view(t, db, (*Tx).Schedules) {
		zone, err := s.Location()
		noError(t, err)
		_, offset := time.Now().In(zone).Zone()
		offsets = append(offsets, offset)
	}
	if !slices.Equal(offsets, []int{9*3600 + 1, 9*3600 + 1}) {
		t.Errorf("the schedules have the offsets %v", offsets)
	}
}
