package login

import (
	"context"
	"database/sql"

	"comanda/store/internal/engine"
)

// AccountsAt is Tx.Accounts for a file that is not open, at an absolute path. It needs no write to the file's disk.
func AccountsAt(ctx context.Context, path string) (all []Account, err error) {
	err = engine.InspectAtRest(ctx, path, func(c *sql.Conn) error {
		rows, err := c.QueryContext(ctx, sqlAccounts)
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
