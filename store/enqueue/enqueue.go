// Package enqueue adds a ticket inside a Go program's own transaction, so that the program's rows and the ticket are saved
// together or not at all. The database may be SQLite or PostgreSQL.
//
// It links no driver, no other module, and of comanda only the rules for a ticket (TestLinksNextToNothing). A program that
// also runs comanda uses [comanda/relay/queue], which knows the schema and the effects.
package enqueue

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"
	"unicode/utf8"

	"comanda/schema/ident"
	"comanda/store/outbox/form"
	"comanda/store/outbox/guest"
)

// Ticket is one effect that is to happen.
type Ticket struct {
	// Type is the name of its effect: that of a Go function, or of a table [effect.NAME].
	Type string
	// Key is its idempotency key, such as "welcome:42". No two tickets share one, whatever their types.
	Key string
	// AggregateID names what it is about, such as a user or an order, in at most 100 characters.
	AggregateID string
	// Payload is JSON of at most 1 MiB, and is kept byte for byte. nil is {}. An [effect.NAME] that is not verbatim needs
	// an object.
	Payload json.RawMessage
	// NotBefore is the time until which it waits; the zero time means none. A repeat must name the same time. An
	// effect's function is not told it.
	NotBefore time.Time
	// Traceparent is the W3C trace context that its sends, steps and children pass on. A malformed one is ignored, and a repeat
	// may have another.
	Traceparent string
}

var (
	// ErrInvalid is Add's answer to a ticket that can't be carried out. The transaction is as it was.
	ErrInvalid = errors.New("invalid ticket")
	// ErrKeyTaken is Add's answer if the key belongs to a ticket with other content. The
	// transaction is as it was.
	ErrKeyTaken = errors.New("the key belongs to a ticket with other content")
)

// Outbox is comanda's table of tickets, in the database of the caller's transaction. The zero value is usable.
type Outbox struct {
	// Schema is that of comanda's tables on PostgreSQL. Without it, each Add spends a round trip to look for them on
	// the connection's search_path, and takes the schema comanda if they are not there.
	Schema string
}

const largestPayload = 1 << 20

// Add adds t inside tx, which is a *sql.Tx or a pgx.Tx. The ticket is carried out once tx has committed. added is false
// if the same ticket was there already, or if the ticket with its key was pruned. Neither is an error.
//
// An error other than ErrInvalid and ErrKeyTaken wraps the driver's, and tx must be rolled back. Above READ COMMITTED that
// is a serialization failure if another transaction has added the key since tx began. On PostgreSQL, Add needs the rights
// INSERT and SELECT on outbox. It does not know the effects, so a ticket of an unknown type goes to review. It
// goes out if its effect is set up within a day.
func (o Outbox) Add(ctx context.Context, tx any, t Ticket) (added bool, err error) {
	asked, err := t.row()
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	has, added, err := guest.Insert(ctx, tx, o.Schema, asked)
	if err != nil {
		return false, fmt.Errorf("add the ticket %q: %w", t.Key, err)
	}
	if !added && !form.Same(asked, has, time.Now()) {
		return false, fmt.Errorf("add the ticket %q: %w", t.Key, ErrKeyTaken)
	}
	return added, nil
}

// Check returns ErrInvalid, with the reason, if Add would.
func (t Ticket) Check() error {
	if _, err := t.row(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return nil
}

// row is the ticket as outbox takes it. It refuses one that could only go to review.
func (t Ticket) row() (form.Ticket, error) {
	notBefore, err := form.NotBeforeMS(t.NotBefore)
	if err != nil {
		return form.Ticket{}, err
	}
	row := form.Ticket{AggregateID: t.AggregateID, EffectType: t.Type, Payload: cmp.Or(string(t.Payload), "{}"), Key: t.Key, NotBefore: notBefore}
	row.Traceparent = form.Traceparent(t.Traceparent)
	if form.GoesToRun(row.EffectType) {
		if _, err := form.ReadSignal(row.EffectType, row.Payload); err != nil {
			return row, err
		}
	}
	return row, cmp.Or(checkType(row.EffectType), checkPayload(row.Payload), checkID("aggregate_id", row.AggregateID), form.CheckKey(row, row.EffectType))
}

func checkType(name string) error {
	if err := checkID("effect_type", name); err != nil {
		return err
	}
	if !form.IsOwnEffect(name) {
		return fmt.Errorf("%s is one of comanda's own effects, whose tickets are weighed against their order: use the API", name)
	}
	return form.CheckEffectName(name)
}

func checkPayload(text string) error {
	if len(text) > largestPayload || !utf8.ValidString(text) || !json.Valid([]byte(text)) {
		return errors.New("payload must be JSON in UTF-8, of at most 1 MiB")
	}
	return nil
}

func checkID(column, id string) error {
	if fault := ident.Fault(id); fault != "" {
		return errors.New(column + " " + fault)
	}
	return nil
}

// SQLiteDSN is the name by which sql.Open("sqlite", …) shares the file at path with comanda. The driver is that of
// modernc.org/sqlite, which the program imports itself. A transaction takes the write lock at
// its start, waits up to 5 s for it, and is synced. Foreign keys are enforced, and checkpoints are left to comanda.
// The file is never made this way, since comanda refuses a file that another program has begun.
func SQLiteDSN(path string) string {
	return "file:" + url.PathEscape(path) + "?mode=rw&_txlock=immediate&_busy_timeout=5000&_synchronous=FULL&_foreign_keys=ON&_pragma=wal_autocheckpoint(0)" +
		"&_pragma=fullfsync(1)&_pragma=checkpoint_fullfsync(1)" // on macOS, fsync(2) leaves the data in the drive's cache
}
