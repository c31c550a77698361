package inbox

import (
	"context"
	"fmt"
	"time"

	"comanda/handlers/acts"
	"comanda/store/outbox"
	"comanda/store/retain"
)

const (
	forgetAtOnce = 200                  // the most deliveries that lose their body in one transaction
	forgetPause  = 5 * time.Millisecond // between two transactions, so that another process gets the write lock
)

const defaultKeepBodies = 30 * 24 * time.Hour

// Forget drops the bodies of deliveries that were settled long enough ago, since they hold names, addresses and e-mails.
// It returns a line for the log.
func (b *Inbox) Forget(ctx context.Context) (string, error) {
	dropped, err := b.forgetAll(ctx)
	return fmt.Sprintf("%d bodies dropped", dropped), err
}

// forgetAll goes through the sources that the file knows, also those that have left the settings.
func (b *Inbox) forgetAll(ctx context.Context) (dropped int, err error) {
	var known []acts.Source
	err = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		known, err = acts.Sources(tx, nil)
		return err
	})
	if err != nil {
		return 0, err
	}
	for _, row := range known {
		n, err := b.forgetSource(ctx, row.Name)
		dropped += n
		if err != nil {
			return dropped, err
		}
	}
	return dropped, nil
}

// forgetSource drops the old bodies and addresses of one source, and counts the bodies.
func (b *Inbox) forgetSource(ctx context.Context, name string) (dropped int, err error) {
	keep := defaultKeepBodies
	if s := b.sources[name]; s != nil {
		keep = s.KeepBodies.Or(keep)
	}
	old, err := b.director.DB.Retention.Horizon(ctx, keep)
	if err != nil {
		return 0, err
	}
	for {
		time.Sleep(forgetPause)
		var bodies, addresses int
		err := b.director.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
			bodies, err = retain.In(tx).DropBodies(name, old.Before(), forgetAtOnce)
			if err != nil {
				return err
			}
			addresses, err = retain.In(tx).DropAddresses(name, old.Before(), forgetAtOnce)
			return err
		})
		if err != nil {
			return dropped, err
		}
		dropped += bodies
		if bodies+addresses == 0 {
			return dropped, nil
		}
	}
}
