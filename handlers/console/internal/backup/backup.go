package backup

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/store/backup"
	"comanda/store/outbox"
)

// Backups makes the server's backups in the background.
type Backups interface {
	Ask()
	State() backup.BackupState
}

// backUp is POST /backup. The backup stays on the server, since it holds every order and the accounts.
func (c *Pages) backUp(v *page.Visit) error {
	if c.DB.Folder() == "" {
		return page.Refusal{Status: http.StatusConflict, Word: "backup.server"}
	}
	if c.Backups == nil {
		return outbox.ErrNotFound
	}
	c.Backups.Ask()
	if err := c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return tx.Log(v.Who(), "backup requested", "", "") }); err != nil {
		c.Log.Warn("the request for a backup is not in the operator log", "error", err)
	}
	return v.Done("/relay", v.Lang.Say("result.backup"))
}
