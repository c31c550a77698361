package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"reflect"
	"time"

	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/restore"
	"comanda/store/shop"
	"comanda/store/wake"
)

// InheritGuards gives a new database the guards of the one whose place it has taken, however it was made. A restored one has
// its own, but may be from before the credit limits that today's settings rely on.
func InheritGuards(ctx context.Context, database *store.DB, c settings.ServeConfig) error {
	kept := readGuards(c, database.Path())
	if kept == nil {
		return nil
	}
	var own Guards
	var epoch outbox.Epoch
	var orders []shop.Order
	err := database.View(ctx, func(tx *outbox.Tx) error {
		return tx.Together(db.Into(&epoch, tx.Epoch),
			func() (err error) { own, err = guardsOf(tx, database.Path()); return err },
			func() (err error) { orders, err = shop.In(tx).Orders(0, 1); return err })
	})
	if err != nil {
		return err
	}
	isAnother := own.Shop != kept.Shop || own.MadeAt != kept.MadeAt
	isUnused := epoch.Number == 0 && len(orders) == 0
	isNew := isAnother && isUnused
	if isNew || (epoch.Open() && hasUnknownFile(kept.lineage(), *own.Lineage)) {
		if err := database.Update(ctx, func(tx *outbox.Tx) error { return restore.In(tx).InheritLineage(kept.lineage(), byGuards) }); err != nil {
			return err
		}
	}
	if isNew {
		return database.Update(ctx, kept.forNewShop(c).apply)
	}
	// A command has repaired it or accepted its loss, and no server has run on it since.
	if epoch.FollowsDamage() && epoch.Number != kept.Epoch {
		if err := database.Update(ctx, kept.apply); err != nil {
			return err
		}
	}
	if epoch.Number != kept.Epoch { // the backup may be from before the first user, and the replaced file gone
		if err := database.Update(ctx, kept.keepClosed); err != nil {
			return err
		}
	}
	lostItsLimits := !isAnother && epoch.Open() && !own.CreditLimits
	if lostItsLimits && kept.needsLimits(c) {
		return database.Update(ctx, func(tx *outbox.Tx) error {
			return tx.PauseTarget(outbox.LedgerRefund, byGuards, "the backup has no credit limits")
		})
	}
	return nil
}

// RestoreGuards gives a database that has lost rows the guards that it had. It lifts none.
func RestoreGuards(ctx context.Context, db *store.DB, c settings.ServeConfig) error {
	kept := readGuards(c, db.Path())
	if kept == nil {
		return nil
	}
	return db.Update(ctx, kept.apply)
}

// KeepGuards keeps the copy of the guards beside the settings current until ctx ends. Settings that a person wrote get one
// only if they have a gateway.
func KeepGuards(ctx context.Context, db *store.DB, c settings.ServeConfig, log *slog.Logger) {
	k := guardKeeper{db: db, config: c, log: log, kept: readGuards(c, db.Path())}
	if k.kept == nil && !MayBeManaged(c) && !hasGateway(c) {
		return
	}
	db.Jobs().Run(ctx, wake.Job{Own: time.Second, Others: time.Second, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		k.update(ctx)
		return wake.Asleep()
	}})
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	k.update(last)
}

type guardKeeper struct {
	db     *store.DB
	config settings.ServeConfig
	log    *slog.Logger
	kept   *Guards // as they lie beside the settings, or nil
	warned bool
}

// isShop tells a shop from a practice file, which its user may delete without being asked for a backup.
func (k *guardKeeper) isShop(g Guards) bool {
	if lacksSettings(k.config) {
		return g.ofConsole()
	}
	return g.Owner || hasGateway(k.config)
}

// update leaves the copy as it is while the database is damaged, or is another machine's.
func (k *guardKeeper) update(ctx context.Context) {
	if k.db.IsGrounded() || k.db.Damage() != nil {
		return
	}
	var now Guards
	err := k.db.View(ctx, func(tx *outbox.Tx) (err error) {
		now, err = guardsOf(tx, k.db.Path())
		return err
	})
	if err != nil {
		return // the next commit tries again
	}
	if c := k.config; hasManagedFile(c) {
		now.Listener = &Listener{Addr: c.Addr, TLSCert: c.TLS.Cert, TLSKey: c.TLS.Key}
	}
	isPractice := k.kept == nil && !k.isShop(now)
	if isPractice || reflect.DeepEqual(k.kept, &now) {
		return
	}
	path := guardsFile(k.config)
	err = backup.WriteFile(context.WithoutCancel(ctx), path, 0, db.Options{}, func(w io.Writer) error { return json.NewEncoder(w).Encode(now) })
	if err == nil {
		k.kept = &now
		return
	}
	if !k.warned && Managed(k.config) { // a person's settings often lie where comanda may not write
		k.warned = true
		k.log.Warn("the database's rules could not be kept beside its settings", "file", path, "error", err)
	}
}

// forgetRemovedTill removes the guards of a till without settings, once its database is gone with every other trace of it.
// That is how a person starts afresh after a trial, and the guards alone would ask for a restore.
func forgetRemovedTill(ctx context.Context, c settings.ServeConfig, db string) {
	kept := readGuards(c, db)
	if kept == nil || !lacksSettings(c) {
		return
	}
	wasSetUp := kept.Way != ""
	if wasSetUp || !kept.Till {
		return
	}
	for _, name := range []string{db, db + "-wal", db + ballastSuffix} {
		if _, err := os.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
			return
		}
	}
	trace, _ := traceOfShop(ctx, db, c.Backup.Dir)
	if trace == "" && lockOfCrash(db) == "" {
		_ = platform.Remove(guardsFile(c)) // or the recovery page offers to begin anew
	}
}
