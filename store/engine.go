package store

import (
	"context"

	"comanda/store/db"
)

// Copy copies a file, which may be in use, into a new one: see [db.Copy].
func Copy(ctx context.Context, from, to string) error {
	return db.Copy(ctx, from, to, func(string) {})
}

// WayOut is the advice for a file with broken pages from before `comanda repair`.
//
// Deprecated: Advise `comanda repair` instead.
const WayOut = "stop every comanda on it, then save its rows with .dump or .recover, or restore it from a backup, as `comanda help file` shows"
