package settings

import (
	"context"
	"errors"
	"time"

	"comanda/handlers/settings/config"
	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/apiversion/noticelog"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
)

// APIVersions reports on the vendors' APIs that a file of settings speaks, which may be nil. The vendors' own notices
// count if the database at path, which may be "", can be read as it is.
func APIVersions(ctx context.Context, file *config.File, path string, disk db.Options, now time.Time) (all []apiversion.Report) {
	if file == nil || len(file.Sources)+len(file.Targets) == 0 {
		return nil
	}
	var versions []apiversion.Version
	for _, s := range file.Sources {
		if s.TokenFile+s.ClientFile != "" {
			versions = append(versions, s.Version())
		}
	}
	for _, t := range file.Targets {
		versions = append(versions, t.Config.Version(t.Name))
	}
	judge := func(tx *outbox.Tx) (err error) {
		all, err = apiversion.Reports(noticelog.Reader(tx), versions, now)
		return err
	}
	if path == "" || !Peek(ctx, path, disk, judge) {
		all, _ = apiversion.Reports(nil, versions, now) // only the database can fail
	}
	return all
}

// Peek reads a database, unless it is missing or would have to be upgraded first.
func Peek(ctx context.Context, path string, disk db.Options, read func(*outbox.Tx) error) bool {
	plan, err := store.PlanUpgrade(ctx, path, disk)
	if err != nil {
		return false
	}
	if plan.From != plan.To {
		return false
	}
	disk.MustExist = true
	db, err := store.Open(ctx, path, disk)
	if err != nil {
		return false
	}
	return errors.Join(db.View(ctx, read), db.Close()) == nil
}
