package doctor

import (
	"context"
	"fmt"

	"comanda/store/appdb"
)

// checkAppDB says nothing of a database that reads no application's file.
func checkAppDB(ctx context.Context, db *DB) []Check {
	c := Check{Code: "app_db", Name: "application's database", Level: LevelWarning}
	status, err := appdb.StatusOf(ctx, db.outboxDB)
	switch {
	case err != nil:
		c.Answer = "can't be read: " + err.Error()
	case status.Path == "":
		return nil
	case status.Error != "" && status.FromServer:
		c.Answer = status.Path + " can't be read by the running server: " + status.Error
		c.Detail = "its new rows, timeouts and new steps wait; check its user, mounts and sandbox: see `comanda help reference-app-db`"
	case status.Error != "":
		c.Answer = status.Path + " can't be read: " + status.Error
		c.Detail = "its new rows, timeouts and new steps wait; to stop reading it, run `comanda app-db detach`"
	case status.AwaitsChoice:
		c.Answer = status.Path + " has rows that another database may have sent"
		if !status.FromServer {
			c.Answer += fmt.Sprintf(": %d", status.Found)
		}
		c.Detail = "run `comanda app-db start --rows new` to skip them, or `--rows all` to send them"
	case !status.HasTable:
		c.Answer = status.Path + " has no table comanda_outbox"
		c.Detail = "create it in a migration, as `comanda help effects` shows"
	case status.Warning != "":
		c.Answer = status.Warning
	case status.FromServer:
		c.Level = LevelOK
		c.Answer = status.Path + " is read by the running server"
		c.Detail = "to count its unread rows, run this as the server's user and with its mounts"
	default:
		c.Level = LevelOK
		c.Answer = fmt.Sprintf("%s; unread rows: %d", status.Path, status.Unread)
	}
	return []Check{c}
}
