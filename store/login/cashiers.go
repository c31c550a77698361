package login

import (
	"errors"

	"comanda/store/outbox"
)

// ErrNoOwner is returned by a change that would leave a cashier without a user of the role operate. While a cashier
// exists the machine itself needs a login, so only the terminal could then change anything.
var ErrNoOwner = errors.New("a shop with a cashier needs an owner, which is a user with the role operate")

const (
	hasCashier    = `(EXISTS (SELECT 1 FROM accounts WHERE role = 'cashier') OR EXISTS (SELECT 1 FROM tokens WHERE role = 'cashier'))`
	sqlLacksOwner = `SELECT ` + hasCashier + ` AND NOT EXISTS (SELECT 1 FROM accounts WHERE role = 'operate')`
)

// CheckOwner returns ErrNoOwner if the shop has a cashier and no owner.
func (tx *Tx) CheckOwner() error {
	var lacks bool
	if _, err := tx.sql.Find(sqlLacksOwner, nil, &lacks); err != nil || !lacks {
		return err
	}
	return ErrNoOwner
}

// logChange ends a change of users or tokens. Its ErrNoOwner must fail the transaction.
func (tx *Tx) logChange(who, action, subject, role string) error {
	if err := tx.CheckOwner(); err != nil {
		return err
	}
	if role == "" {
		return tx.Log(who, action, subject, "")
	}
	return tx.LogAct(outbox.OperatorAction{Who: who, Action: action, Subject: subject, Detail: "role " + role, Args: outbox.Says("role", "role", role)})
}
