package shop

import (
	"time"

	"comanda/store/db"
)

// Staff record cash in their shop, and its webhook may be late or lost. So before each send of a refund the order's own
// records are read there. The relay has no key of the shop and can't map its answer: it leaves a wish in record_reads, and
// keeps its claim until a server has ended that wish. What the server finds is a delivery, which the refund waits for like any other.

// Records is what a server can learn of one order at a source.
type Records string

// The values of sources.records.
const (
	NoRecords     Records = ""
	RefundRecords Records = "refunds"
	WholeRecords  Records = "whole" // all that the source's lists tell of it, its disputes and its cancellation too
)

// RecordState is how far a wish has got.
type RecordState string

// The states of a wish.
const (
	RecordsWanted  RecordState = "wanted"
	RecordsReading RecordState = "reading"
	RecordsRead    RecordState = "read"
	RecordsFailed  RecordState = "failed"
)

// RecordWish asks that an order's records be read for one claim of a refund.
type RecordWish struct {
	Ticket  int64
	Token   string // of the claim
	Source  string
	OrderID string
}

// RecordsWait is how long a refund waits for a wish, from the moment when it was made.
type RecordsWait struct {
	Taken time.Duration // until a server has begun
	Ended time.Duration
}

const (
	recordsWithin = time.Minute // a server ends a read, which may be several requests
	// SlowRecords is how long a refund waits at a source whose last read was late. It keeps a worker meanwhile, and a
	// shop that hangs must not hold up the refunds of others.
	SlowRecords = 5 * time.Second
)

const sqlWishRecords = `INSERT INTO record_reads (ticket_id, claim_token, source, order_id, state) VALUES ($1, $2, $3, $4, 'wanted')
	ON CONFLICT (ticket_id) DO UPDATE SET claim_token = excluded.claim_token, source = excluded.source, order_id = excluded.order_id, state = 'wanted'`

// WishRecords replaces a ticket's earlier wish, so no read that began before this call counts for it. running is the time
// since the relay's start.
func (tx *Tx) WishRecords(w RecordWish, running time.Duration) (RecordsWait, error) {
	if err := tx.sql.Do(sqlWishRecords, w.Ticket, w.Token, w.Source, w.OrderID); err != nil {
		return RecordsWait{}, err
	}
	tx.sql.OnCommit(tx.db.ringWishes)
	source, _, err := tx.Source(w.Source)
	if err != nil {
		return RecordsWait{}, err
	}
	trouble, err := tx.readCause(troubleOfSource, w.Source)
	if err != nil {
		return RecordsWait{}, err
	}
	usual := RecordsWait{Taken: takenWithin, Ended: takenWithin + recordsWithin}
	switch {
	case trouble != ReadLate:
		return usual, nil
	case running < takenWithin: // the server may be starting too
		return usual, nil
	case !source.Served(tx.Now()): // it has left the settings, or its server is off for long
		return RecordsWait{}, nil
	}
	return RecordsWait{Taken: SlowRecords, Ended: SlowRecords}, nil
}

// RecordWishes signals the wishes of this process. Those of another come with its commits.
func (db *DB) RecordWishes() <-chan struct{} { return db.wishes }

func (db *DB) ringWishes() {
	select {
	case db.wishes <- struct{}{}:
	default: // a signal is waiting already
	}
}

const sqlRecordState = `SELECT state FROM record_reads WHERE ticket_id = $1 AND claim_token = $2`

// RecordState is the state of a wish. One that another claim has replaced counts as failed.
func (tx *Tx) RecordState(w RecordWish) (RecordState, error) {
	state := RecordsFailed
	_, err := tx.sql.Find(sqlRecordState, []any{w.Ticket, w.Token}, (*string)(&state))
	return state, err
}

// isOpenWish is spelt as in record_reads_open.
const (
	isOpenWish      = `state IN ('wanted', 'reading')`
	sqlRecordWishes = `SELECT ticket_id, claim_token, source, order_id FROM record_reads WHERE source = $1 AND ` + isOpenWish + ` AND state = 'wanted' LIMIT $2`
	sqlTakeWish     = `UPDATE record_reads SET state = 'reading' WHERE ticket_id = $1 AND claim_token = $2 AND state = 'wanted'`
	sqlEndWish      = `UPDATE record_reads SET state = $3 WHERE ticket_id = $1 AND claim_token = $2 AND ` + isOpenWish
	sqlWishAgain    = `UPDATE record_reads SET state = 'wanted' WHERE source = $1 AND ` + isOpenWish
	sqlSetRecords   = `UPDATE sources SET records = $2 WHERE name = $1`
)

// WantedRecords lists wishes for a source that no server has taken.
func (tx *Tx) WantedRecords(source string, limit int) ([]RecordWish, error) {
	return db.Collect(tx.sql, sqlRecordWishes, []any{source, limit}, func(scan func(...any) error, w *RecordWish) error {
		return scan(&w.Ticket, &w.Token, &w.Source, &w.OrderID)
	})
}

// TakeWish reports whether this server is the one to read.
func (tx *Tx) TakeWish(w RecordWish) (bool, error) {
	n, err := tx.sql.Exec(sqlTakeWish, w.Ticket, w.Token)
	return n > 0, err
}

// EndWish ends the wait for a wish. The cause "" says that the records were read, which ends the source's trouble even if
// the refund has not waited for it. Any other cause is the source's trouble, if a refund still waited.
func (tx *Tx) EndWish(w RecordWish, cause ReadCause, detail string) error {
	if cause == "" {
		if err := tx.sql.Do(sqlEndWish, w.Ticket, w.Token, string(RecordsRead)); err != nil {
			return err
		}
		return tx.sql.Do(sqlEndReadTrouble, troubleOfSource, w.Source)
	}
	ended, err := tx.sql.Exec(sqlEndWish, w.Ticket, w.Token, string(RecordsFailed))
	if err != nil {
		return err
	}
	if ended == 0 {
		return nil
	}
	return tx.noteReadTrouble(troubleOfSource, w.Source, cause, detail)
}

// DropWish ends the wait for a wish of whose order the shop can't be asked. It says nothing of the source's trouble.
func (tx *Tx) DropWish(w RecordWish) error {
	return tx.sql.Do(sqlEndWish, w.Ticket, w.Token, string(RecordsFailed))
}

// ServeRecords notes at a server's start what it can learn of one order. It takes over the reads that a server had begun,
// which may have died over them.
func (tx *Tx) ServeRecords(source string, r Records) error {
	if err := tx.sql.Do(sqlSetRecords, source, string(r)); err != nil {
		return err
	}
	if r == NoRecords {
		return tx.sql.Do(sqlEndReadTrouble, troubleOfSource, source)
	}
	return tx.sql.Do(sqlWishAgain, source)
}

const sqlDeliveryID = `SELECT id FROM deliveries WHERE source = $1 AND digest = $2`

// KeepAnswered is KeepDelivery for a delivery whose look-up has been made, and is not to be made again.
func (tx *Tx) KeepAnswered(d Delivery) error {
	fresh, err := tx.KeepDelivery(d)
	if err != nil {
		return err
	}
	if !fresh || d.Asked == nil {
		return nil
	}
	id, err := tx.DeliveryID(d.Source, d.Digest)
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlKeepAnswer, id, []byte(d.Asked))
}
