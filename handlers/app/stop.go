package app

import (
	"cmp"
	"context"
	"errors"
	"time"
)

// The bounds of a stop. Requests and sends end side by side.
const (
	answerWithin  = 9 * time.Second // for the requests that a server is answering
	usualStopWait = 8 * time.Second // for the sends that are under way
	settleWithin  = 2 * time.Second // after that, to settle or release their tickets
)

func (a *Appliance) stopWait() time.Duration { return cmp.Or(a.config.StopWait, usualStopWait) }

// runRelay runs the loop until ctx ends, and then waits for its sends.
func (a *Appliance) runRelay(ctx context.Context) {
	ended := a.loop.Start(ctx, a.stopWait()+settleWithin)
	<-ctx.Done()
	if errors.Is(context.Cause(ctx), errRestart) { // the service manager knows of no stop, and our watchdog has ended
		defer a.env.service().KeepFed()()
	}
	a.overdue = !ended()
}
