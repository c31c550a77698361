package wake

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"
)

// Guarded calls run in a goroutine of its own and waits for it. A panic or runtime.Goexit becomes an error.
func Guarded(run func()) error {
	ended := make(chan error, 1)
	go func() {
		err := errors.New("a background goroutine ended")
		defer func() {
			if p := recover(); p != nil {
				err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
			}
			ended <- err
		}()
		run()
		err = nil
	}()
	return <-ended
}

// Sleep waits for d or until ctx ends, and returns ctx's error. It is for a pause within one piece of work.
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
	}
	return ctx.Err()
}
