package recovery

import (
	"context"
	"crypto/rand"

	"comanda/handlers/access"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// A shop without an owner lets any visitor at the box add one. A misdirected write can empty the table of users and leave
// every page valid, so a start does not take the table's word alone.

// lossOfOwner sends a shop that may have no terminal to the recovery page, where its owner can repair the file.
func lossOfOwner(ctx context.Context, c settings.ServeConfig, database string) *Loss {
	isLost, _ := login.HasLostOwner(ctx, database) // opening says why it can't be read
	if !isLost {
		return nil
	}
	return findHarm(ctx, c, database, db.FileSpoilt)
}

// KeepLogin gives the user admin a random password that is not kept, if the file lacks an owner whom no person has removed. It reports
// whether it has done so.
func KeepLogin(ctx context.Context, db *store.DB, c settings.ServeConfig) (bool, error) {
	var own Guards
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		own, err = guardsOf(tx, db.Path())
		return err
	})
	if err != nil {
		return false, err
	}
	if own.Owner {
		return false, nil
	}
	var kept Guards
	if beside := readGuards(c, db.Path()); beside != nil && beside.MadeAt == own.MadeAt {
		kept = *beside
	}
	isLost, err := hasLostOwner(ctx, db.Path(), kept)
	if err != nil {
		return false, err
	}
	if !isLost {
		return false, nil
	}
	unknown := access.HashPassword(rand.Text())
	return true, db.Update(ctx, func(tx *outbox.Tx) error {
		if err := login.In(tx).SetAccount(access.Admin, login.RoleOperate, unknown, byGuards); err != nil {
			return err
		}
		return kept.apply(tx)
	})
}

// hasLostOwner asks the operator log of a file without an owner. If the guards had one, the log must show the removal.
func hasLostOwner(ctx context.Context, db string, kept Guards) (bool, error) {
	if !kept.Owner {
		return login.HasLostOwner(ctx, db)
	}
	wasRemoved, err := login.HasRemovedOwner(ctx, db)
	return !wasRemoved, err
}

// keepClosed keeps localhost closed in a database that has taken the place of the guards' own.
func (g Guards) keepClosed(tx *outbox.Tx) error {
	local, err := login.In(tx).LocalLogin()
	if err != nil {
		return err
	}
	if (g.Cashier || g.LocalLogin) && !local.HasRestricted() {
		return login.In(tx).RequireLocalLogin(byGuards)
	}
	if g.HadSecret || g.Owner {
		return login.In(tx).CloseLocalhost(byGuards)
	}
	return nil
}

// lostFileNeedsLogin applies the rule for localhost to a database that can't be read. One without guards may have had a user.
func lostFileNeedsLogin(c settings.ServeConfig, kept *Guards) bool {
	local := login.LocalLogin{HadSecret: kept == nil || kept.HadSecret || kept.Owner}
	switch {
	case kept == nil:
	case kept.Cashier || kept.LocalLogin:
		local.Choice = login.LocalLoginRequired
	case kept.LoginOptional:
		local.Choice = login.LocalLoginOptional
	}
	return local.Cause(c.LocalLogin()) != ""
}
