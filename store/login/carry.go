package login

import "comanda/schema/till"

// LetIn logs a visitor of another file in to this one, and gives it their user with the role operate. Without an Account it
// does nothing.
func (tx *Tx) LetIn(s NewSession) error {
	user, _, err := tx.Account(s.Account)
	if err != nil || s.Account == "" {
		return err
	}
	if user.Password != s.Password || user.Role != RoleOperate {
		if err := tx.SetAccount(s.Account, RoleOperate, s.Password, s.Who); err != nil {
			return err
		}
	}
	if _, has, err := tx.Session(s.Secret); has || err != nil {
		return err
	}
	_, err = tx.BeginSession(s)
	return err
}

// ReplaceUsers gives a private copy these users, and no other user, session or token. It leaves out the limited ones, who
// have nothing to do there.
func (tx *Tx) ReplaceUsers(users []Account) error {
	if err := tx.sql.ExecAll([]string{`DELETE FROM sessions`, `DELETE FROM tokens`, `DELETE FROM accounts`}); err != nil {
		return err
	}
	for _, u := range users {
		if HasLimitedMark(u.Password) {
			continue
		}
		if _, err := tx.sql.Exec(sqlSetAccount, u.Name, u.Role, u.Password, tx.Now(), ""); err != nil {
			return err
		}
	}
	return nil
}

// TillAccess is the PIN and the rights of a user or a token, as they are stored.
type TillAccess struct {
	PIN        string
	PINPenalty int64
	Rights     string
}

const (
	sqlUserTillAccess   = `SELECT pin, rights FROM accounts WHERE name = $1`
	sqlTokenTillAccess  = `SELECT '', rights FROM tokens WHERE name = $1`
	sqlCarryUserAccess  = `UPDATE accounts SET pin_penalty = $2, rights = $3 WHERE name = $1`
	sqlCarryTokenRights = `UPDATE tokens SET rights = $2 WHERE name = $1`
)

// CarryTillAccess gives a user or a token what another file has for it, and reports whether its PIN or its rights differed.
// One that this file lacks is passed over.
func CarryTillAccess(tx *Tx, c till.Cashier, want TillAccess, who string) (changed bool, err error) {
	query := sqlUserTillAccess
	if c.IsToken {
		query = sqlTokenTillAccess
	}
	var has TillAccess
	exists, err := tx.sql.Find(query, []any{c.Name}, &has.PIN, &has.Rights)
	if err != nil || !exists {
		return false, err
	}
	if has.PIN != want.PIN {
		if _, err := tx.SetPIN(c.Name, want.PIN, who); err != nil {
			return false, err
		}
	}
	if c.IsToken {
		_, err = tx.sql.Exec(sqlCarryTokenRights, c.Name, want.Rights)
	} else {
		_, err = tx.sql.Exec(sqlCarryUserAccess, c.Name, want.PINPenalty, want.Rights)
	}
	if err != nil {
		return false, err
	}
	if has.Rights == want.Rights {
		return has.PIN != want.PIN, nil
	}
	return true, tx.Log(who, RightsSet, subjectOf(c), want.Rights)
}
