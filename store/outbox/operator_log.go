package outbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"comanda/store/db"
)

// OperatorAction is one line of the operator log.
type OperatorAction struct {
	ID      int64
	Seq     int64
	At      int64 // Unix milliseconds
	Who     string
	Action  string
	Subject string // "ticket 12", or an order's id
	Detail  string

	// Action and Detail are for people. Rules read the rest.
	Code      ActionCode
	Args      Args   // never personal, since they outlive the forgetting of a customer
	Confirmed bool   // the person has said "send again"
	WasStatus string // the state in which an act found its ticket
	WasWhy    Reason // that ticket's detail and cause
}

// ActColumns are those that ScanAct reads.
const ActColumns = `id, seq, at, who, action, subject, detail, act, act_args, confirmed = 1, was_status, was_detail, was_cause, was_cause_args,
	coalesce((SELECT url FROM targets WHERE name = subject), '')`

// ScanAct reads a row of ActColumns.
func ScanAct(scan func(...any) error, a *OperatorAction) error {
	var address string
	was := &a.WasWhy
	err := scan(&a.ID, &a.Seq, &a.At, &a.Who, &a.Action, &a.Subject, &a.Detail, (*string)(&a.Code), (*string)(&a.Args), &a.Confirmed,
		&a.WasStatus, &was.Detail, (*string)(&was.Cause.Code), (*string)(&was.Cause.Args), &address)
	if a.Code == LogTargetReal || a.Code == LogTargetRemoved {
		address = a.Detail
	}
	if strings.HasPrefix(a.Action, "target ") { // with or without a code: a secret is hidden whoever wrote the line
		a.Detail = Redact(a.Subject, address, a.Detail)
		a.Args = RedactArgs(a.Subject, address, a.Args)
	}
	if a.Action == "app db detached" { // an earlier release took a URL for a path
		a.Detail = db.HideURL(a.Detail)
	}
	return err
}

// By operator_log_subject.
const sqlActsOfCodes = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND act IN (SELECT value FROM json_each($2, '$')) ORDER BY id`

// ActsOf lists the lines of the operator log about a subject that have one of some codes, oldest first.
func (tx *Tx) ActsOf(subject string, codes ...ActionCode) ([]OperatorAction, error) {
	list, _ := json.Marshal(codes) // strings always can be
	return db.Collect(tx.sql, sqlActsOfCodes, []any{subject, string(list)}, ScanAct)
}

// By operator_log_subject.
const sqlLastOfCode = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND act = $2 ORDER BY id DESC LIMIT 1`

// LastActOf is the newest of ActsOf; its ID is 0 if there is none.
func (tx *Tx) LastActOf(subject string, code ActionCode) (OperatorAction, error) {
	last, _, err := db.First(tx.sql, sqlLastOfCode, []any{subject, string(code)}, ScanAct)
	return last, err
}

// By operator_log_subject.
const sqlActsOnOrder = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND ` + IsOnOrder + ` ORDER BY id`

// ActsOnOrder lists the lines of the operator log about an order, oldest first.
func ActsOnOrder(tx *Tx, order string) ([]OperatorAction, error) {
	return db.Collect(tx.sql, sqlActsOnOrder, []any{order}, ScanAct)
}

// By operator_log_subject.
const sqlAllOnTicket = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND ` + IsOnTicket + ` ORDER BY id`

// ActsOnTicket lists those about a ticket.
func ActsOnTicket(tx *Tx, ticket int64) ([]OperatorAction, error) {
	return db.Collect(tx.sql, sqlAllOnTicket, []any{TicketSubject(ticket)}, ScanAct)
}

// By operator_log_subject. $2 is the prefix of the actions: a customer or a target may be called like the order.
const sqlActs = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND substr(action, 1, length($2)) = $2 ORDER BY id`

// OperatorActs lists the lines of the operator log about a subject whose action begins with kind, oldest first. It
// is for showing them. A rule asks ActsOf.
func OperatorActs(tx *Tx, kind, subject string) ([]OperatorAction, error) {
	return db.Collect(tx.sql, sqlActs, []any{subject, kind}, ScanAct)
}

const sqlActsPage = `SELECT ` + ActColumns + ` FROM operator_log WHERE id < $1 ORDER BY id DESC LIMIT $2`

// OperatorLog lists the acts of operators and of the relay, newest first, below the given id; 0 means all.
func (tx *Tx) OperatorLog(before int64, limit int) ([]OperatorAction, error) {
	if before == 0 {
		before = math.MaxInt64
	}
	return db.Collect(tx.sql, sqlActsPage, []any{before, limit}, ScanAct)
}

// By operator_log_acts.
const sqlActsWithoutAdditions = `SELECT ` + ActColumns + ` FROM operator_log /*SQLite*/ INDEXED BY operator_log_acts /*PostgreSQL*/
	WHERE act <> '` + string(logOnTicket) + `' AND id < $1 ORDER BY id DESC LIMIT $2`

// OperatorLogWithoutAdditions is OperatorLog without the lines that say who has added a ticket.
func (tx *Tx) OperatorLogWithoutAdditions(before int64, limit int) ([]OperatorAction, error) {
	return db.Collect(tx.sql, sqlActsWithoutAdditions, []any{cmp.Or(before, math.MaxInt64), limit}, ScanAct)
}

// Log appends a line to the operator log for which no rule looks, whatever it says.
func (tx *Tx) Log(who, action, subject, detail string) error {
	return LogSaying(tx, who, action, subject, detail, "")
}

// LogSaying is Log for a detail that comanda has worded. says comes from Says.
func LogSaying(tx *Tx, who, action, subject, detail string, says Args) error {
	return tx.LogAct(OperatorAction{Who: who, Code: codeOfPlain(action), Action: action, Subject: subject, Detail: detail, Args: says})
}

// LogAs appends a line with one of the store's own codes.
func LogAs(tx *Tx, who string, code ActionCode, subject, detail string) error {
	return tx.LogAct(OperatorAction{Who: who, Code: code, Subject: subject, Detail: detail})
}

const sqlLog = `INSERT INTO operator_log (at, seq, who, action, subject, detail, act, act_args, confirmed, was_status, was_detail, was_cause, was_cause_args)
	VALUES ($1, $2, $3, $4, $5, $6, $7, $8, CASE WHEN $9 THEN 1 ELSE 0 END, $10, $11, $12, $13)`

// LogAct appends a line to the operator log, which gives it its ID, Seq and At. A code of the store's own needs no Action.
func (tx *Tx) LogAct(a OperatorAction) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	action := cmp.Or(a.Action, actions[a.Code])
	args := a.WasWhy.after(tx.now, seq, a.Who, action, a.Subject, a.Detail, string(a.Code), string(a.Args), a.Confirmed, a.WasStatus)
	_, err = tx.sql.Exec(sqlLog, args...)
	return err
}

const sqlLogOnKey = `INSERT INTO operator_log (at, who, action, subject, detail, seq, act)
	SELECT $1, $2, $3, 'ticket ' || id, $4, $5, '` + string(logOnTicket) + `' FROM outbox WHERE idempotency_key = $4`

const sqlLogAdded = `INSERT INTO operator_log (at, who, action, subject, detail, seq, act)
	VALUES {$1, ?text, 'ticket added', ?text, ?text, ?int, '` + string(logOnTicket) + `'}`

// LogAdded is LogOnKey for new tickets whose ids are known. It leaves out those whose sender is "".
func LogAdded(tx *Tx, senders []string, tickets []Ticket) error {
	var rows []db.Row
	for i, t := range tickets {
		if senders[i] == "" {
			continue
		}
		seq, err := tx.sql.Seq()
		if err != nil {
			return err
		}
		rows = append(rows, db.Row{senders[i], TicketSubject(t.ID), t.Key, seq})
	}
	return tx.sql.DoRows(sqlLogAdded, rows, tx.now)
}

// LogOnKey is Log for the ticket with a key, which is the detail.
func LogOnKey(tx *Tx, who, action, key string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlLogOnKey, tx.now, who, action, key, seq)
}

const sqlLogAll = `INSERT INTO operator_log (at, who, action, act, subject, detail, seq)
	SELECT $2, $3, $4, $5, value ->> 0, value ->> 1, CAST(value ->> 2 AS BIGINT)` + db.InRows

// LogAll is LogAs for many acts, each a subject and a detail.
func LogAll(tx *Tx, who string, code ActionCode, acts [][2]string) error {
	first, err := tx.sql.Seqs(int64(len(acts)))
	if err != nil {
		return err
	}
	rows := make([][]string, len(acts))
	for i, a := range acts {
		rows[i] = []string{a[0], a[1], strconv.FormatInt(first+int64(i), 10)}
	}
	return tx.sql.ExecRows(sqlLogAll, rows, tx.now, who, actions[code], string(code))
}

// TicketSubject is how the operator log names a ticket.
func TicketSubject(id int64) string { return fmt.Sprintf("ticket %d", id) }

// Forgotten takes the place of a text that was erased.
const Forgotten = "(forgotten)"
