package cli

import (
	"slices"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/uses"
	"comanda/store/db"
	"comanda/store/outbox"
)

// hasShop reports whether the settings or the database have a shop. It upgrades no file and makes no connection.
func (s *session) hasShop(database string, file *config.File) bool {
	var used uses.Set
	if !db.IsURL(database) {
		settings.Peek(s.ctx, database, s.onDisk(db.Options{}), func(tx *outbox.Tx) (err error) {
			used, err = uses.Read(tx, s.program.LedgerTypes)
			return err
		})
	}
	return used.Counter || used.WebShop || setsShopUp(file)
}

// isOutboxOnly reports whether there are own effects and no shop. A database without any use may be the lesson's, which has orders.
func isOutboxOnly(used uses.Set, file *config.File) bool {
	hasEffect := file != nil && len(file.Targets)+len(file.Workflows) > 0
	return !setsShopUp(file) && (used.NoShop() || (used.Lesson() && hasEffect))
}

// setsShopUp reports whether the settings, which may be nil, have anything to do with orders.
func setsShopUp(file *config.File) bool {
	if file == nil {
		return false
	}
	hasShopTarget := slices.ContainsFunc(file.Targets, func(t config.Target) bool { return !t.Effect })
	return hasShopTarget || len(file.Sources) > 0 || len(file.Rules) > 0
}
