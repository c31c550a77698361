package store

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/deploy"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

func settingsOfVersion(version string) deploy.Settings {
	return deploy.Settings{
		Workflows: []workflow.Definition{{Name: "welcome", Steps: []workflow.Step{{Name: "mail", Effect: version}}}},
		Periodic:  []runs.Periodic{{Name: version, Cron: "@daily", Ticket: "welcome"}},
		Rules:     []shop.Rule{{On: "refund.done", Ticket: version}},
	}
}

func deployOn(t *testing.T, db *DB, s deploy.Settings) (d *deploy.Deployment, stop func()) {
	holder, err := db.NewHolder(t.Context(), 1)
	noError(t, err)
	update(t, db, func(tx *outbox.Tx) (err error) {
		d, err = deploy.Record(db.DB, tx, holder.ID, s)
		if err != nil {
			return err
		}
		_, err = shop.In(tx).SetRules(s.Rules, "test")
		return err
	})
	return d, func() { noError(t, holder.Close()) }
}

func TestSettingsOfTheRunningProcessesApply(t *testing.T) {
	testrun.Slow(t, "waits for a poll")
	t.Parallel()
	db := open(t, newPath(t), db.Options{})
	current, stop := deployOn(t, db, settingsOfVersion("new"))
	defer stop()
	_, stopOld := deployOn(t, db, settingsOfVersion("old"))
	go current.Watch(t.Context(), slog.New(slog.DiscardHandler))
	wait := testrun.Wait{Within: time.Minute, Every: 10 * time.Millisecond}
	wait.Await(t, "the notice", func() bool {
		return strings.Contains(current.Problems().String(), "periodic.new, periodic.old, rule, workflow.welcome")
	})

	stopOld()
	wait.Await(t, "the notice's end", func() bool { return len(current.Problems()) == 0 })
	effect := view(t, db, func(tx *outbox.Tx) ([]workflow.Definition, error) { return runs.In(tx).Workflows() })[0].Steps[0].Effect
	schedules := view(t, db, func(tx *outbox.Tx) ([]runs.Schedule, error) { return runs.In(tx).Schedules() })
	if effect != "new" || len(schedules) != 1 || schedules[0].Name != "new" {
		t.Errorf("the workflow is the %s one, and the schedules are %v", effect, schedules)
	}
	wantNumber(t, db, 1, `SELECT count(*) FROM rules WHERE ticket = 'new'`)
}

func TestWorkflowInOneProgramsCodeIsNoDifferenceOfSettings(t *testing.T) {
	testrun.Slow(t, "waits for a poll")
	t.Parallel()
	db := open(t, newPath(t), db.Options{})
	withCode := settingsOfVersion("same")
	withCode.Workflows = append(withCode.Workflows, workflow.Definition{Name: "checkout", Steps: withCode.Workflows[0].Steps})
	withCode.InGo = []string{"workflow.checkout"}
	current, stop := deployOn(t, db, withCode)
	defer stop()
	withoutRule := settingsOfVersion("same")
	withoutRule.Rules = nil
	_, stopOther := deployOn(t, db, withoutRule)
	defer stopOther()
	go current.Watch(t.Context(), slog.New(slog.DiscardHandler))
	testrun.Wait{Within: time.Minute, Every: 10 * time.Millisecond}.Await(t, "the notice", func() bool { return len(current.Problems()) > 0 })
	if notice := current.Problems().String(); strings.Contains(notice, "workflow.checkout") {
		t.Errorf("the notice is %q", notice)
	}
}

func TestRelayLeavesAServersSchedulesAlone(t *testing.T) {
	db := open(t, newPath(t), db.Options{})
	server := settingsOfVersion("nightly")
	server.IsServer = true
	server.Zone = "Local"
	_, stop := deployOn(t, db, server)
	stop()
	elsewhere := time.FixedZone("", 9*3600+1) // no machine has this zone
	update(t, db, func(tx *outbox.Tx) error {
		return outbox.SQL(tx).Do(`UPDATE periodic SET zone_rules = $1`, runs.ZoneRules(elsewhere))
	})

	_, stop = deployOn(t, db, settingsOfVersion("weekly"))
	defer stop()
	var offsets []int
	for _, s := range view(t, db, func(tx *outbox.Tx) ([]runs.Schedule, error) { return runs.In(tx).Schedules() }) {
		zone, err := s.Location()
		noError(t, err)
		_, offset := time.Now().In(zone).Zone()
		offsets = append(offsets, offset)
	}
	if !slices.Equal(offsets, []int{9*3600 + 1, 9*3600 + 1}) {
		t.Errorf("the schedules have the offsets %v", offsets)
	}
}
