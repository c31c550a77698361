package cli

import (
	"context"

	"comanda/handlers/ops/build"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/db"
)

// NameShop is RemoteConfig.NameShop in a transaction of its own.
//
// Deprecated: app.New records a whole start in one transaction.
func NameShop(ctx context.Context, db *store.DB, given string) error {
	return db.Update(ctx, settings.RemoteConfig{Shop: given}.NameShop)
}

// ReadVersion reads this program's build information.
func ReadVersion() build.Version { return build.Read(db.EngineVersion) }
