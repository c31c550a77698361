package app

import (
	"cmp"
	"context"
	"errors"
	"time"

	"comanda/relay/node"
)

// answerWithin bounds the requests that a server is answering at a stop. They end side by side with the sends.
const answerWithin = 9 * time.Second

func (a *Appliance) stopWait() time.Duration { return cmp.Or(a.config.StopWait, node.DefaultStopWait) }

// longStopWait is for a request that can't be repeated.
func (a *Appliance) longStopWait() time.Duration {
	return cmp.Or(a.config.StopWait, node.DefaultLongStopWait)
}

// runRelay runs the loop until ctx ends, and then waits for its sends.
func (a *Appliance) runRelay(ctx context.Context) {
	ended := a.node.RunRelay(ctx)
	<-ctx.Done()
	if errors.Is(context.Cause(ctx), errRestart) { // the service manager knows of no stop, and our watchdog has ended
		defer a.env.service().KeepFed()()
	}
	a.overdue = !ended()
}
