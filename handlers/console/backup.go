package console

import (
	"net/http"

	"comanda/store"
)

// Backups makes the server's backups in the background.
type Backups interface {
	Ask()
	State() store.BackupState
}

// backUp is POST /backup. The backup stays on the server, since it holds every order and the accounts.
func (c *Console) backUp(v *visit) error {
	if c.opt.DB.Folder() == "" {
		return refusal{http.StatusConflict, "backup.server", ""}
	}
	if c.opt.Backups == nil {
		return store.ErrNotFound
	}
	c.opt.Backups.Ask()
	if err := c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error { return tx.Log(v.who(), "backup requested", "", "") }); err != nil {
		c.opt.Log.Warn("the request for a backup is not in the operator log", "error", err)
	}
	return v.done("/relay", v.lang.say("result.backup"))
}
