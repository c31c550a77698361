package login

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

// ReplaceUsers gives a private copy these users, and no other user, session or token.
func (tx *Tx) ReplaceUsers(users []Account) error {
	err := tx.sql.ExecAll([]string{`DELETE FROM sessions`, `DELETE FROM tokens`, `DELETE FROM accounts`})
	for _, u := range users {
		if err == nil {
			_, err = tx.sql.Exec(sqlSetAccount, u.Name, u.Role, u.Password, tx.Now())
		}
	}
	return err
}
