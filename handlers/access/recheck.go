package access

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/labstack/echo/v4"
)

// RecheckEvery is how often a wait or a stream checks whether its visitor's token or session has ended.
const RecheckEvery = 2 * time.Second

const recheckKey = "comanda.recheck"

// recheck admits a request again. It may be called from any goroutine.
type recheck func() (Visitor, error)

// isRefused is false for a database that can't be read: that ends no wait, and the request's own read reports it.
func (admit recheck) isRefused() bool {
	_, err := admit()
	return errors.As(err, new(*Refusal))
}

// StillWelcome checks the visitor of a long request again, since the session may have ended meanwhile.
func StillWelcome(c echo.Context) bool {
	admit, isMounted := c.Get(recheckKey).(recheck)
	return isMounted && !admit.isRefused()
}

// WhileWelcome calls wait with a context that also ends when the visitor would no longer be let in. Afterwards it checks the
// visitor once more, and returns the *Refusal or the store's error. Without an error, VisitorOf has the visitor's present limits.
func WhileWelcome(c echo.Context, wait func(context.Context)) error {
	admit := c.Get(recheckKey).(recheck)
	ctx, cancel := context.WithCancel(c.Request().Context())
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() {
		tick := time.NewTicker(RecheckEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				if admit.isRefused() {
					cancel()
				}
			}
		}
	})
	wait(ctx)

	v, err := admit()
	if err != nil {
		return err
	}
	c.Set(visitorKey, v)
	return nil
}
