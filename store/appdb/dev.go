package appdb

import (
	"context"
	"strconv"
	"time"

	"comanda/store/appdb/apptable"
	"comanda/store/db/postgres"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// This file reads the table that `comanda dev` keeps in an application's PostgreSQL. The database does not remember that source.

// DevTable is the part of a postgres.DevOutbox that a Reader uses.
type DevTable interface {
	Unread(ctx context.Context, limit int) ([]postgres.DevRow, error)
	MarkRead(ctx context.Context, rows []postgres.DevRow) error
	String() string
}

const (
	devPageRows = 100
	devPoll     = 20 * time.Millisecond
)

func (r *Reader) followDevTable(ctx context.Context) {
	for wake.Sleep(ctx, devPoll) == nil {
		if _, err := r.Sync(ctx); err != nil { // Problems has it
			_ = wake.Sleep(ctx, retryRead)
		}
	}
}

// readDevTable marks rows after their tickets have committed. If that fails they are read again, and their keys deduplicate.
func (r *Reader) readDevTable(ctx context.Context, o *outcome) error {
	table := r.opt.DevTable
	o.path = table.String()
	err := r.db.View(ctx, func(tx *outbox.Tx) (err error) {
		o.wasPaused, err = tx.Paused()
		return err
	})
	if err != nil {
		return err
	}
	for {
		rows, err := table.Unread(ctx, devPageRows)
		if err != nil {
			return err
		}
		if len(rows) == 0 {
			return nil
		}
		if err := r.addDevRows(ctx, rows); err != nil {
			return err
		}
		if err := table.MarkRead(ctx, rows); err != nil {
			return err
		}
		if len(rows) < devPageRows {
			return nil
		}
	}
}

func (r *Reader) addDevRows(ctx context.Context, rows []postgres.DevRow) error {
	entries := make([]entry, len(rows))
	for i, row := range rows {
		entries[i] = devEntryOf(row)
	}
	var deadLetters []entry
	err := r.db.Accept(ctx, func(tx *outbox.Tx) error {
		judged, err := judge(tx, entries)
		if err != nil {
			return err
		}
		deadLetters, err = addEntries(tx, unknownOf(judged))
		return err
	})
	if err != nil {
		return err
	}
	r.logDeadLetters(deadLetters)
	return nil
}

// devEntryOf unwraps no payload, since a server on PostgreSQL does not.
func devEntryOf(from postgres.DevRow) entry {
	value := func(text string) apptable.Value { return apptable.Value{Size: int64(len(text)), Text: text} }
	row := apptable.Row{
		ID: from.ID, AggregateID: value(from.AggregateID), EffectType: value(from.EffectType), Payload: value(from.Payload),
		Key: value(from.Key), NotBefore: value(strconv.FormatInt(from.NotBefore, 10)), Traceparent: value(from.Traceparent),
	}
	t, fault := ticketOf(row, from.Payload)
	return entry{row: row, ticket: newTicket(t), fault: fault, isOfDevTable: true}
}
