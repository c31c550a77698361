package access

import (
	"context"
	"time"

	"comanda/store/login"
	"comanda/store/outbox"
)

// localLoginWait bounds the read of LoginRequired.
const localLoginWait = 2 * time.Second

// LoginCause says why this machine needs a login, by the server's settings and what was read from its database.
func (g *Gate) LoginCause(local login.LocalLogin) login.LoginCause {
	return local.Cause(g.localLogin)
}

// LoginRequired reports whether this machine needs a login or a token too. The database is asked each time, since another
// process may have changed that. While it can't be read its last answer holds, so that the owner still sees the fault.
func (g *Gate) LoginRequired() bool {
	if g.localLogin.Required {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), localLoginWait) // not the request's: a visitor can cancel that
	defer cancel()
	var local login.LocalLogin
	err := g.db.View(ctx, func(tx *outbox.Tx) (err error) {
		local, err = login.In(tx).LocalLogin()
		return err
	})
	if err != nil {
		return !g.wasExempt.Load()
	}
	isRequired := g.LoginCause(local) != ""
	g.wasExempt.Store(!isRequired)
	return isRequired
}
