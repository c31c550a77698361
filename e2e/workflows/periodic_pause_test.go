package workflows

import (
	"testing"
	"time"

	"comanda/e2e/comandatest"
)

func TestPauseIsMadeUpForOnce(t *testing.T) {
	t.Parallel()
	box := comandatest.Open(t, reporting("UTC", "* * * * *", newYearsNoon))
	_, err := box.DB().Exec(`UPDATE relay_state SET paused = 1`)
	check(t, err)
	box.Advance(3 * time.Minute)
	requireSlots(t, box, "")

	_, err = box.DB().Exec(`UPDATE relay_state SET paused = 0`)
	check(t, err)
	box.Drain()
	requireSlots(t, box, "01-01T12:03:00Z")
}
