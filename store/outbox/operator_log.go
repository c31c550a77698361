package outbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"comanda/store/db"
)

// ActionCode says what a line of the operator log records. Rules read it, and never the line's wording. The codes are stored,
// so none is ever changed.
type ActionCode string

// The codes of lines for which no rule looks. An order may be called like a ticket or a customer, so the code tells what
// the subject is.
const (
	LogOther    ActionCode = ""
	LogOnOrder  ActionCode = "order"
	logOnTicket ActionCode = "ticket"
)

// The acts on a ticket.
const (
	LogRetried       ActionCode = "ticket.retried"
	LogDiscarded     ActionCode = "ticket.discarded"
	LogFailed        ActionCode = "ticket.failed"
	LogHappened      ActionCode = "ticket.happened"
	LogDidNotHappen  ActionCode = "ticket.did_not_happen"
	LogDoneByHand    ActionCode = "ticket.done_by_hand"
	LogPaidOtherwise ActionCode = "ticket.paid_otherwise"
	LogClosedAgain   ActionCode = "ticket.closed_again"
	LogUndone        ActionCode = "ticket.undone"
	LogResent        ActionCode = "ticket.resent"
)

// The acts on a run. Their subject is "run 12".
const (
	LogRunCancelled ActionCode = "run.cancelled"
	LogRunContinued ActionCode = "run.continued"
	LogRunDismissed ActionCode = "run.dismissed"
	LogRunEnded     ActionCode = "run.ended"
	LogRunRefreshed ActionCode = "run.refreshed"
	LogRunSupplied  ActionCode = "run.supplied"  // its detail is the step
	LogRunSignalled ActionCode = "run.signalled" // its detail is the signal

	LogSignalRepeated ActionCode = "signal.repeated" // its subject is the ticket of an operator's signal, and its detail the repeat's key
)

// The other lines that the store reads.
const (
	LogSettingsMissing   ActionCode = "settings.missing"
	LogSettingsComplete  ActionCode = "settings.complete"
	LogTookOver          ActionCode = "copy.took_over"
	LogShopNamed         ActionCode = "shop.named"
	LogSenderNamed       ActionCode = "source.named"
	LogMadeLab           ActionCode = "lab.made"
	LogOrderLost         ActionCode = "repair.order_lost"        // its subject is the order
	LogOrdersUnnamed     ActionCode = "repair.orders_unnamed"    // see NoteUnnamedOrders
	LogLoginLost         ActionCode = "repair.login_lost"        // its subject is the user or the token
	LogOrderOfInterim    ActionCode = "restore.order_of_interim" // its subject is the order
	LogEnteredAgain      ActionCode = "restore.entered_again"    // its subject is the order, or the entry of an account
	LogTargetReal        ActionCode = "target.real"
	LogTargetLocal       ActionCode = "target.local"
	LogTargetRemoved     ActionCode = "target.removed"
	LogTargetOrdered     ActionCode = "target.ordered"
	LogTargetUnordered   ActionCode = "target.unordered"
	LogTargetAtLeastOnce ActionCode = "target.at_least_once"
	LogTargetExactlyOnce ActionCode = "target.exactly_once"
	LogCreditSet         ActionCode = "credit.set"
	LogCustomerForgotten ActionCode = "customer.forgotten"
	LogArticleSet        ActionCode = "article.set"
	LogArticlesImported  ActionCode = "article.imported"
	LogRepriced          ActionCode = "article.repriced" // its subject has the id of the act
	LogTaxRateSet        ActionCode = "article.tax_rate_set"
	LogLineMatched       ActionCode = "article.line_matched" // its subject is the line's SKU, and its detail the article's code
	LogLineNoStock       ActionCode = "article.line_no_stock"
	LogSetUpBegun        ActionCode = "set_up.begun"     // way, currency
	LogStepDismissed     ActionCode = "set_up.dismissed" // its detail is the step

	LogRefundsConfirmed ActionCode = "paid_refunds.confirmed" // rule
	LogRefundsLapsed    ActionCode = "paid_refunds.lapsed"    // rule
)

// actions are the texts of those codes. Audit trails hash them.
var actions = map[ActionCode]string{
	LogRetried:           "ticket retried",
	LogDiscarded:         "ticket discarded",
	LogFailed:            "ticket failed at the target",
	LogHappened:          "ticket resolved: it happened",
	LogDidNotHappen:      "ticket resolved: it did not happen",
	LogDoneByHand:        "ticket resolved: done by hand",
	LogPaidOtherwise:     "ticket resolved: paid another way",
	LogClosedAgain:       "ticket closed as before the restore",
	LogUndone:            "ticket act undone",
	LogResent:            "ticket sent again",
	LogRunCancelled:      "run cancelled",
	LogRunContinued:      "run continued",
	LogRunDismissed:      "run dismissed",
	LogRunEnded:          "run ended",
	LogRunRefreshed:      "run took new expressions",
	LogRunSupplied:       "run got a result",
	LogRunSignalled:      "run got a signal",
	LogSignalRepeated:    "signal repeated",
	LogSettingsMissing:   "settings missing",
	LogSettingsComplete:  "settings complete",
	LogTookOver:          "copy took over",
	LogShopNamed:         "shop named",
	LogSenderNamed:       "first source named",
	LogMadeLab:           "database is for trials",
	LogOrderLost:         "repair lost the order",
	LogOrdersUnnamed:     "orders lost without a trace",
	LogLoginLost:         LoginLost,
	LogOrderOfInterim:    "order of the interim shop",
	LogEnteredAgain:      "money entered again",
	LogTargetReal:        "target is real",
	LogTargetLocal:       "target is local",
	LogTargetRemoved:     "target removed",
	LogTargetOrdered:     "target is ordered",
	LogTargetUnordered:   "target is no longer ordered",
	LogTargetAtLeastOnce: "target is at-least-once",
	LogTargetExactlyOnce: "target is exactly-once",
	LogCreditSet:         "credit set",
	LogCustomerForgotten: "customer forgotten",
	LogArticleSet:        "article set",
	LogArticlesImported:  "articles import",
	LogRepriced:          "prices changed",
	LogTaxRateSet:        "tax rate set",
	LogLineMatched:       "line matched",
	LogLineNoStock:       "line without stock",
	LogSetUpBegun:        "set-up begun",
	LogStepDismissed:     "set-up step dismissed",
	LogRefundsConfirmed:  "refunds of paid orders confirmed",
	LogRefundsLapsed:     "confirmation of refunds lapsed",
}

// RestoreWho is the author of the lines by which a restore carries an act over.
const RestoreWho = "restore"

// codeOfPlain is the code of a line that came without one. The first word of an action names the kind of its subject, and
// forgetting a customer must find the lines about their orders and tickets.
func codeOfPlain(action string) ActionCode {
	if action == "credit set" { // its subject is a customer, whom forget must find
		return LogCreditSet
	}
	switch {
	case strings.HasPrefix(action, "order "):
		return LogOnOrder
	case strings.HasPrefix(action, "ticket "):
		return logOnTicket
	}
	return LogOther
}

// Conditions on a row of operator_log.
const (
	IsOnOrder  = `act = '` + string(LogOnOrder) + `'`
	IsOnTicket = `substr(act, 1, 6) = '` + string(logOnTicket) + `'`
	// IsJudgement selects the acts by which a person has stated a ticket's outcome, or has taken the risk of a second effect.
	IsJudgement = `(confirmed = 1 OR act IN ('` + string(LogHappened) + `', '` + string(LogDidNotHappen) + `', '` + string(LogDoneByHand) + `', '` + string(LogPaidOtherwise) + `'))`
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
	WasReason Reason // that ticket's detail and cause
}

// ActColumns are those that ScanAct reads.
const ActColumns = `id, seq, at, who, action, subject, detail, act, act_args, confirmed = 1, was_status, was_detail, was_cause, was_cause_args,
	coalesce((SELECT url FROM targets WHERE name = subject), '')`

// ScanAct reads a row of ActColumns.
func ScanAct(scan func(...any) error, a *OperatorAction) error {
	var address string
	was := &a.WasReason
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

// LogSaying is Log for a detail that comanda has written. says comes from Says.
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
	args := a.WasReason.after(tx.now, seq, a.Who, action, a.Subject, a.Detail, string(a.Code), string(a.Args), a.Confirmed, a.WasStatus)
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
func TicketSubject(id int64) string { return ticketSubjectPrefix + decimal(id) }

const ticketSubjectPrefix = "ticket "

// Forgotten takes the place of a text that was erased.
const Forgotten = "(forgotten)"

// LogEach writes one line about each subject, however often the list has it.
func LogEach(tx *Tx, who string, code ActionCode, subjects []string) error {
	distinct := slices.Compact(slices.Sorted(slices.Values(subjects)))
	for some := range slices.Chunk(distinct, db.RowsAtOnce) {
		lines := make([][2]string, len(some))
		for i, subject := range some {
			lines[i][0] = subject
		}
		if err := LogAll(tx, who, code, lines); err != nil {
			return err
		}
	}
	return nil
}

// ArgSays is the argument of a line that names the sentence of its detail. Without it the detail is a name or a person's words.
const ArgSays = "says"

// Says makes the arguments from which a page translates a line's detail. args are names and values in turn, and never personal.
func Says(sentence string, args ...string) Args { return NewArgs(args...).With(ArgSays, sentence) }

// WithPlace notes in a line's arguments where a person's words stand in its detail, which begins with before + words. The
// words may be personal, so only the detail has them: it can be blotted out, and the arguments can't.
func WithPlace(args Args, name, before, words string) Args {
	return args.With(name+"_at", fmt.Sprint(len(before), len(before)+len(words)))
}

// TextAt returns the words at a place that WithPlace has noted, or "".
func (a OperatorAction) TextAt(name string) string {
	var start, end int
	if _, err := fmt.Sscan(a.Args.Get(name+"_at"), &start, &end); err != nil {
		return ""
	}
	if start < 0 || start > end || end > len(a.Detail) {
		return ""
	}
	return a.Detail[start:end]
}
