package outbox

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"comanda/store/internal/engine"
)

// OperatorAct is one line of the operator log.
type OperatorAct struct {
	ID      int64
	Seq     int64
	At      int64 // Unix milliseconds
	Who     string
	Action  string
	Subject string // "ticket 12", or an order's id
	Detail  string
}

// ActColumns are those that ScanAct reads.
const ActColumns = `id, seq, at, who, action, subject, detail, coalesce((SELECT url FROM targets WHERE name = subject), '')`

// ScanAct reads a row of ActColumns.
func ScanAct(scan func(...any) error, a *OperatorAct) error {
	var address string
	err := scan(&a.ID, &a.Seq, &a.At, &a.Who, &a.Action, &a.Subject, &a.Detail, &address)
	if a.Action == TargetIsReal || a.Action == targetRemoved {
		address = a.Detail
	}
	if strings.HasPrefix(a.Action, "target ") {
		a.Detail = Veil(a.Subject, address, a.Detail)
	}
	return err
}

// By operator_log_subject. $2 is the prefix of the actions: a customer or a target may be called like the order.
const sqlActs = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND substr(action, 1, length($2)) = $2 ORDER BY id`

// OperatorActs lists the lines of the operator log about a subject whose action begins with kind, oldest first.
func OperatorActs(tx *Tx, kind, subject string) ([]OperatorAct, error) {
	return engine.Collect(tx.sql, sqlActs, []any{subject, kind}, ScanAct)
}

// ActsOn is OperatorActs for the layers above the store.
func (tx *Tx) ActsOn(subject, kind string) ([]OperatorAct, error) {
	return OperatorActs(tx, kind, subject)
}

// By operator_log_subject.
const sqlLastAct = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND substr(action, 1, length($2)) = $2 ORDER BY id DESC LIMIT 1`

// LastActOn is the newest of ActsOn; its ID is 0 if there is none.
func (tx *Tx) LastActOn(subject, kind string) (a OperatorAct, err error) {
	found, err := engine.Collect(tx.sql, sqlLastAct, []any{subject, kind}, ScanAct)
	if len(found) > 0 {
		a = found[0]
	}
	return a, err
}

const sqlActsPage = `SELECT ` + ActColumns + ` FROM operator_log WHERE id < $1 ORDER BY id DESC LIMIT $2`

// OperatorLog lists the acts of operators and of the relay, newest first, below the given id; 0 means all.
func (tx *Tx) OperatorLog(before int64, limit int) ([]OperatorAct, error) {
	if before == 0 {
		before = math.MaxInt64
	}
	return engine.Collect(tx.sql, sqlActsPage, []any{before, limit}, ScanAct)
}

const sqlLog = `INSERT INTO operator_log (at, who, action, subject, detail, seq) VALUES ($1, $2, $3, $4, $5, $6)`

// Log appends an act to the operator log.
func (tx *Tx) Log(who, action, subject, detail string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlLog, tx.now, who, action, subject, detail, seq)
	return err
}

const sqlLogOnKey = `INSERT INTO operator_log (at, who, action, subject, detail, seq) SELECT $1, $2, $3, 'ticket ' || id, $4, $5 FROM outbox WHERE idempotency_key = $4`

// LogOnKey is Log for the ticket with a key, which is the detail.
func LogOnKey(tx *Tx, who, action, key string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlLogOnKey, tx.now, who, action, key, seq)
}

const sqlLogAll = `INSERT INTO operator_log (at, who, action, subject, detail, seq)
	SELECT $2, $3, $4, value ->> 0, value ->> 1, CAST(value ->> 2 AS BIGINT)` + engine.InRows

// LogAll is Log for many acts, each a subject and a detail.
func LogAll(tx *Tx, who, action string, acts [][2]string) error {
	first, err := tx.sql.Seqs(int64(len(acts)))
	if err != nil {
		return err
	}
	rows := make([][]string, len(acts))
	for i, a := range acts {
		rows[i] = []string{a[0], a[1], strconv.FormatInt(first+int64(i), 10)}
	}
	return tx.sql.ExecRows(sqlLogAll, rows, tx.now, who, action)
}

// TicketSubject is how the operator log names a ticket.
func TicketSubject(id int64) string { return fmt.Sprintf("ticket %d", id) }
