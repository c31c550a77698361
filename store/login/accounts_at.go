package login

import (
	"context"
	"database/sql"

	"comanda/store/db"
)

// The file may be from before the column limits.
const sqlUnlimitedAccounts = `SELECT name, role, password, created_at, changed_at, '' FROM accounts
	WHERE password NOT LIKE '` + limitedHash + `%' ORDER BY name`

// AccountsAt is Tx.Accounts for a file that is not open, at an absolute path, without the limited users. It needs no write to
// the file's disk.
func AccountsAt(ctx context.Context, path string) (all []Account, err error) {
	err = db.InspectAtRest(ctx, path, func(c *sql.Conn) error {
		rows, err := c.QueryContext(ctx, sqlUnlimitedAccounts)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var a Account
			if err := scanAccount(rows.Scan, &a); err != nil {
				return err
			}
			all = append(all, a)
		}
		return rows.Err()
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}
