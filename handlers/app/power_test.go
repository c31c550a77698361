package app_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/handlers/app"
	"comanda/handlers/ops/power"
	"comanda/store/lab/testrun"
)

func TestASuspendSavesWhatIsUnsaved(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	inTillShop(t, func(s *tillShop) {
		key, folder := s.plugStickIn()
		s.stop()
		var isAwake atomic.Bool
		machine := power.New(func(context.Context) error {
			isAwake.Store(true)
			return nil
		})
		s.env = app.OnMachine(s.env, machine)
		s.serve()
		before := filesIn(folder)
		s.sellCoffee("late")
		machine.MaySwitchOff() // the logoff
		machine.MaySwitchOff() // the suspend, with nothing new
		last := strings.TrimPrefix(filesIn(folder), before+"\n")
		said := newRig(s.T).command("restore", last, "--key-file", key)
		if !strings.Contains(said, ": 1 order of") {
			s.Errorf("the last backup restores as: %s", said)
		}
		if !isAwake.Load() {
			s.Error("the counter's PC may sleep")
		}
		s.sellCoffee("morning")
	})
}
