package doctor

import (
	"context"
	"errors"

	"comanda/store/deploy"
	"comanda/store/login"
)

// checkLogin says whether the machine itself needs a login, by the database and the settings of its servers.
func checkLogin(ctx context.Context, db *DB) []Check {
	var local login.LocalLogin
	var servers []deploy.Settings
	err := db.View(ctx, func(tx *Tx) (err error) {
		local, err = tx.login.LocalLogin()
		if err != nil {
			return err
		}
		servers, err = deploy.Servers(db.outboxDB, tx.outboxTx)
		if err != nil {
			return err
		}
		return tx.login.CheckOwner()
	})
	if errors.Is(err, login.ErrNoOwner) {
		return []Check{{Code: "login", Name: "login", Level: LevelWarning, Answer: err.Error(), Detail: "`comanda passwd NAME --role operate` makes one"}}
	}
	if err != nil {
		return []Check{{Code: "login", Name: "login", Level: LevelWrong, Answer: "can't be read: " + err.Error()}}
	}
	var settings login.LocalLoginSettings
	for _, s := range servers {
		settings = s.LocalLoginSettings
		if local.Cause(settings) == "" { // one open server is enough to come in
			break
		}
	}
	answer := local.Describe(settings)
	if answer == "" {
		return nil
	}
	return []Check{{Code: "login", Name: "login", Level: LevelOK, Answer: answer}}
}
