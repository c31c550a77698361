package store

import (
	"context"

	"comanda/store/db"
)

// Copy copies a file, which may be in use, into a new one: see [db.Copy].
func Copy(ctx context.Context, from, to string) error {
	return db.Copy(ctx, from, to, func(string) {})
}
