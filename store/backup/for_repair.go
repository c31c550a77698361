package backup

import (
	"context"

	"comanda/store/outbox"
)

// CheckVacant returns the ErrRefused with which Swap.Put would leave the file at path alone.
func CheckVacant(ctx context.Context, path string) error { return checkVacant(ctx, path) }

// OutboxOf is the outbox on which db stands.
func OutboxOf(db *DB) *outbox.DB { return db.outboxDB }
