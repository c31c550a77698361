package db

import (
	"context"
	"errors"
	"time"
)

// upgradeWait is how long a start waits for another process that may be upgrading a large file.
const upgradeWait = 30 * time.Minute

// Report tells Progress, if it is set.
func (o Options) Report(doing string) {
	if o.Progress != nil {
		o.Progress(doing)
	}
}

// whileBusy repeats fn while another process holds the file. Without Progress the wait would be silent, so fn runs once.
func (o Options) whileBusy(ctx context.Context, fn func() error) error {
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		err := fn()
		if !errors.Is(translate(err), ErrBusy) || o.Progress == nil || ctx.Err() != nil || time.Since(began) > upgradeWait {
			return err
		}
		o.Report("waiting for another process that holds the file")
	}
}
