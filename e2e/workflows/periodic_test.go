package workflows

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
)

var newYearsNoon = time.Date(2030, time.January, 1, 12, 0, 0, 0, time.UTC)

// reporting has a periodic ticket in a zone, or none if cron is "".
func reporting(zone, cron string, now time.Time) comandatest.Options {
	opt := comandatest.Options{
		Settings: "zone = '" + zone + "'\n",
		Queue:    queue.Config{Tasks: []queue.Task{queue.NewEffect("report", func(context.Context, queue.Ticket[any]) error { return nil }, nil)}},
		Now:      now,
	}
	if cron != "" {
		opt.Settings += "[[periodic]]\nname = 'nightly'\nticket = 'report'\ncron = '" + cron + "'\n"
	}
	return opt
}

// requireSlots compares the slots of all reports, without their year.
func requireSlots(t *testing.T, box *comandatest.Box, want string) {
	t.Helper()
	var got []string
	for _, report := range box.Tickets("report") {
		var payload struct{ Slot string }
		check(t, json.Unmarshal([]byte(report.Payload), &payload))
		got = append(got, strings.TrimPrefix(payload.Slot, "2030-"))
		box.RequireDone(report.Key)
	}
	if !slices.Equal(got, strings.Fields(want)) {
		t.Fatalf("got the slots %q, want %q", got, want)
	}
}

func TestSlots(t *testing.T) {
	t.Parallel()
	noonOf := func(month time.Month, day int) time.Time { return time.Date(2030, month, day, 12, 0, 0, 0, time.UTC) }
	for name, c := range map[string]struct {
		zone, cron string
		from       time.Time
		lasts      time.Duration
		want       string
	}{
		"summer time begins": {"Europe/Madrid", "30 2 * * *", noonOf(time.March, 29), 3 * day,
			"03-30T02:30:00+01:00 03-31T03:00:00+02:00 04-01T02:30:00+02:00"},
		"summer time ends": {"Europe/Madrid", "30 2 * * *", noonOf(time.October, 25), 3 * day,
			"10-26T02:30:00+02:00 10-27T02:30:00+02:00 10-28T02:30:00+01:00"},
		"a zone of its own": {"UTC", "CRON_TZ=Asia/Tokyo 0 3 * * *", newYearsNoon, day, "01-01T18:00:00Z"},
		"an interval":       {"UTC", "@every 20m", newYearsNoon.Add(7 * time.Minute), time.Hour, "01-01T12:20:00Z 01-01T12:40:00Z 01-01T13:00:00Z"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			box := comandatest.Open(t, reporting(c.zone, c.cron, c.from))
			box.Advance(c.lasts)
			requireSlots(t, box, c.want)
		})
	}
}

func TestDowntimeIsMadeUpForOnce(t *testing.T) {
	t.Parallel()
	opt := reporting("UTC", "0 3 * * *", newYearsNoon)
	box := comandatest.Open(t, opt)
	box.Stop()
	box.Advance(5 * day)
	box.Start(opt)
	box.Drain()
	requireSlots(t, box, "01-06T03:00:00Z")
}

func TestNewOrChangedEntryAddsNothingForThePast(t *testing.T) {
	t.Parallel()
	box := comandatest.Open(t, reporting("UTC", "", newYearsNoon))
	for _, cron := range []string{"0 3 * * *", "0 4 * * *"} {
		box.Stop()
		box.Advance(2 * day)
		box.Start(reporting("UTC", cron, time.Time{}))
		box.Drain()
		requireSlots(t, box, "")
	}
	box.Advance(day)
	requireSlots(t, box, "01-06T04:00:00Z")
}

func TestTwoProcessesAddOneTicket(t *testing.T) {
	t.Parallel()
	opt := reporting("UTC", "0 3 * * *", newYearsNoon)
	box := comandatest.Open(t, opt)
	file := fileOf(t, box)
	second, err := secondRelay(t, file, box, opt, nil)
	check(t, err)
	box.Advance(day)

	// The second process has read the schedule before the first has served it.
	_, err = box.DB().Exec(`UPDATE periodic SET served_at = $1`, newYearsNoon.UnixMilli())
	check(t, err)
	_, err = second.RunOnce(t.Context())
	check(t, err)
	requireSlots(t, box, "01-02T03:00:00Z")
}

func TestPeriodicTicketStartsARun(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{settings: "[[periodic]]\nname = 'hourly'\ncron = '@every 1h'\nticket = 'checkout'\n"})
	sc.Advance(2 * time.Hour)
	sc.did("reserve charge ship reserve charge ship")
}

func TestEntryThatIsPutBackAddsNothingForThePast(t *testing.T) {
	t.Parallel()
	box := comandatest.Open(t, reporting("UTC", "0 3 * * *", newYearsNoon))
	for _, cron := range []string{"", "0 3 * * *"} {
		box.Stop()
		box.Advance(2 * day)
		box.Start(reporting("UTC", cron, time.Time{}))
		box.Drain()
	}
	requireSlots(t, box, "")
}

func TestOverlappingSlotsAreSkipped(t *testing.T) {
	t.Parallel()
	const entry = "[[periodic]]\nname = 'often'\ncron = '@every 25m'\nticket = 'checkout'\noverlap = 'skip'\n"
	sc := newScene(t, setup{steps: delayedCharge(), settings: entry})
	sc.Advance(100 * time.Minute) // the first and the fourth slot
	sc.did("reserve charge ship reserve")

	sc.command("targets", "pause", "checkout")
	sc.Advance(4 * time.Hour)
	if len(sc.Tickets("checkout")) != 3 {
		t.Errorf("want one ticket that waits behind two runs, got %v", sc.Tickets("checkout"))
	}
}
