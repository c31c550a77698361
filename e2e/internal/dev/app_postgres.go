package dev

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"

	"comanda/store/db/postgres"
)

// appOutbox is comanda.outbox in the application's PostgreSQL. It outlives each server, and is nil if --app-db is no such URL.
type appOutbox struct {
	*postgres.DevOutbox
	readErr atomic.Pointer[error] // of the last read
}

func openAppOutbox(ctx context.Context, appDB string) (*appOutbox, error) {
	if !postgres.IsURL(appDB) {
		return nil, nil
	}
	table, err := postgres.OpenDevOutbox(ctx, appDB)
	if err != nil {
		return nil, err
	}
	return &appOutbox{DevOutbox: table}, nil
}

// Unread keeps its error for check, since a pass of the relay returns none of a read.
func (o *appOutbox) Unread(ctx context.Context, limit int) ([]postgres.DevRow, error) {
	rows, err := o.DevOutbox.Unread(ctx, limit)
	o.readErr.Store(&err)
	return rows, err
}

// check follows each pass, so that an advance which may have missed a row fails.
func (o *appOutbox) check() error {
	if o == nil {
		return nil
	}
	if err := o.readErr.Load(); err != nil && *err != nil {
		return refusal{http.StatusConflict, fmt.Errorf("comanda.outbox in %s can't be read, so no step begins and no timer fires: %w", o, *err)}
	}
	return nil
}

// empty is called between two servers, when no callback is under way.
func (o *appOutbox) empty(ctx context.Context) error {
	if o == nil {
		return nil
	}
	if err := o.Empty(ctx); err != nil {
		return refusal{http.StatusConflict, fmt.Errorf("nothing was reset: %w", err)}
	}
	return nil
}

func (o *appOutbox) close() error {
	if o == nil {
		return nil
	}
	return o.Close()
}
