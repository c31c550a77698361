package inbox

import (
	"context"
	"fmt"
	"time"

	"comanda/store"
)

const (
	forgetAtOnce = 200                  // the most deliveries that lose their body in one transaction
	forgetPause  = 5 * time.Millisecond // between two transactions, so that another process gets the write lock
)

const defaultKeepBodies = 30 * 24 * time.Hour

// Forget drops the bodies of deliveries that were settled long enough ago, since they hold names, addresses and e-mails.
// It returns a line for the log.
func (b *Inbox) Forget(ctx context.Context) (string, error) {
	var known []store.Source
	err := b.director.DB.View(ctx, func(tx *store.Tx) (err error) {
		known, err = tx.Sources()
		return err
	})
	total := 0
	for _, row := range known {
		keep := defaultKeepBodies
		if s := b.sources[row.Name]; s != nil {
			keep = s.KeepBodies.Or(keep)
		}
		var old store.Horizon
		if err == nil {
			old, err = b.director.DB.Horizon(ctx, keep)
		}
		for n, addresses := forgetAtOnce, 0; n+addresses > 0 && err == nil; total += n {
			time.Sleep(forgetPause)
			err = b.director.DB.Update(ctx, func(tx *store.Tx) (err error) {
				if n, err = tx.DropBodies(row.Name, old.Before(), forgetAtOnce); err == nil {
					addresses, err = tx.DropAddresses(row.Name, old.Before(), forgetAtOnce)
				}
				return err
			})
		}
	}
	return fmt.Sprintf("%d bodies dropped", total), err
}
