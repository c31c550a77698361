package doctor

import (
	"context"
	"errors"

	"comanda/store/internal/login"
)

// checkCashiers reports that a cashier makes the machine itself need a login. It says nothing of a shop without one.
func checkCashiers(ctx context.Context, db *DB) []Check {
	var has bool
	err := db.View(ctx, func(tx *Tx) (err error) {
		if has, err = tx.login.HasCashier(); err != nil {
			return err
		}
		return tx.login.CheckOwner()
	})
	switch {
	case errors.Is(err, login.ErrNoOwner):
		return []Check{{Code: "login", Name: "login", Level: LevelWarning, Answer: err.Error(), Detail: "`comanda passwd NAME --role operate` makes one"}}
	case err != nil:
		return []Check{{Code: "login", Name: "login", Level: LevelWrong, Answer: "can't be read: " + err.Error()}}
	case has:
		return []Check{{Code: "login", Name: "login", Level: LevelOK, Answer: login.CashierLogin}}
	}
	return nil
}
