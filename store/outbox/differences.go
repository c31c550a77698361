package outbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A restore compares the backup with the file that it replaces, and records whatever that file knew better. The two histories
// are not merged. While a difference is open, what it concerns waits for a person, also if it arrives again later.

// DifferenceKind says what differs, and so what a Difference's Subject is.
type DifferenceKind string

// The kinds.
const (
	OfDecision DifferenceKind = "decision" // Subject is an order's id
	OfMovement DifferenceKind = "movement" // likewise, and Item is the movement's natural key
	OfSale     DifferenceKind = "sale"     // likewise; it holds nothing
	OfLimit    DifferenceKind = "limit"    // Subject is a customer's id; it holds nothing
	OfTicket   DifferenceKind = "ticket"   // Subject is an idempotency key
	OfRun      DifferenceKind = "run"      // likewise
	OfRerun    DifferenceKind = "rerun"    // Subject is the key of the run that was rerun

	// OfUnfinished is a ticket or run that had not ended, and that the backup lacks. Subject is its key. It holds nothing, and is
	// over once the key is added again.
	OfUnfinished DifferenceKind = "unfinished"
	// OfUnread is a part of the replaced file that could not be compared. Subject is its name. It holds nothing.
	OfUnread DifferenceKind = "unread"
	// OfAct is a person's line in the operator log. Subject is "", so that it holds nothing, and Item tells the lines apart.
	OfAct DifferenceKind = "act"
	// OfErased is a row that was erased with a customer's data, and that is back because it has not ended in the backup.
	// Subject is "" likewise.
	OfErased DifferenceKind = "erased"

	// OfSent is no difference yet, and is not listed: see ReasonHeld. Subject is an idempotency key, and Item is OfTicket or OfRun.
	OfSent DifferenceKind = "sent"
)

// Difference is one thing that the replaced file knew better.
type Difference struct {
	ID      int64           `json:"id"`
	Kind    DifferenceKind  `json:"kind"`
	Subject string          `json:"subject"`
	Item    string          `json:"item,omitempty"`
	Known   json.RawMessage `json:"known"` // an object, whose members depend on Kind
	FoundAt int64           `json:"found_at"`
}

const sqlAddDifferences = `INSERT INTO comanda_differences (id, subject, kind, item, known, found_at)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, value ->> 2, value ->> 3, value ->> 4, $2` + db.InRows + `
	ON CONFLICT (subject, kind, item) DO UPDATE SET known = excluded.known`

// AddDifferences records differences, and gives them their ids. One that is open already gets the newer Known.
func AddDifferences(tx *Tx, all []Difference) error {
	if len(all) == 0 {
		return nil
	}
	first, err := tx.unusedIDs(all)
	if err != nil {
		return err
	}
	rows := make([][]string, len(all))
	for i, d := range all {
		rows[i] = []string{strconv.FormatInt(first+int64(i), 10), d.Subject, string(d.Kind), d.Item, string(d.Known)}
	}
	return tx.sql.ExecRows(sqlAddDifferences, rows, tx.now)
}

// unusedIDs takes a sequence number for each difference, and returns the first. It skips the numbers that the inherited ones
// had in the replaced file, since a person may still type those.
func (tx *Tx) unusedIDs(all []Difference) (int64, error) {
	n := int64(len(all))
	first, err := tx.sql.Seqs(n)
	highest := slices.MaxFunc(all, func(a, b Difference) int { return cmp.Compare(a.ID, b.ID) }).ID
	if err != nil || first > highest {
		return first, err
	}
	_, err = tx.sql.Seqs(highest + 1 - first)
	return highest + 1, err
}

// DifferenceColumns are those that ScanDifference reads.
const DifferenceColumns = `id, subject, kind, item, known, found_at`

// ScanDifference reads a row of DifferenceColumns.
func ScanDifference(scan func(...any) error, d *Difference) error {
	var known string
	err := scan(&d.ID, &d.Subject, (*string)(&d.Kind), &d.Item, &known, &d.FoundAt)
	d.Known = json.RawMessage(known)
	return err
}

const sqlDifferences = `SELECT ` + DifferenceColumns + ` FROM comanda_differences WHERE id > $1 AND ` + isShown + ` ORDER BY id LIMIT $2`

// Differences lists the open differences after an id.
func (tx *Tx) Differences(after int64, limit int) ([]Difference, error) {
	return db.Collect(tx.sql, sqlDifferences, []any{after, limit}, ScanDifference)
}

const sqlCloseDifference = `DELETE FROM comanda_differences WHERE id = $1`

// CloseDifference ends a difference, and reports whether it was open. The caller logs the act that has ended it.
func CloseDifference(tx *Tx, id int64) (bool, error) {
	n, err := tx.sql.Exec(sqlCloseDifference, id)
	return n > 0, err
}

// The following types are the forms of Difference.Known, and runs.KnownRun is another. They hold no payload and no sentence, since
// a customer who is forgotten later must leave nothing here. Times are Unix milliseconds.

// KnownTicket is how a ticket stood in the replaced file. An unfinished run is known by the ticket that started it.
type KnownTicket struct {
	EffectType  string    `json:"effect_type"`
	AggregateID string    `json:"aggregate_id"`
	Status      string    `json:"status"`
	ByHand      bool      `json:"by_hand,omitempty"`     // an operator has marked it done
	Rejected    bool      `json:"rejected,omitempty"`    // it is a step that its service has rejected
	Unsent      bool      `json:"unsent,omitempty"`      // it is a step that was discarded, and had not happened
	HTTPStatus  int       `json:"http_status,omitempty"` // of a rejection
	Cause       CauseCode `json:"cause,omitempty"`
	EndedAt     int64     `json:"ended_at,omitempty"`
}

// KnownUnread is why a part of the replaced file could not be compared.
type KnownUnread struct {
	Error string `json:"error"`
}

// KnownAct is a line of the replaced file's operator log. Of a customer it has only the id, by which forgetting finds it.
type KnownAct struct {
	Line       int64      `json:"line"` // its id there
	At         int64      `json:"at"`
	Who        string     `json:"who"`
	Action     string     `json:"action"`
	Code       ActionCode `json:"code,omitempty"`
	Subject    string     `json:"subject,omitempty"`     // it names a ticket or a run by its key
	CustomerID string     `json:"customer_id,omitempty"` // in place of Subject
	Detail     string     `json:"detail,omitempty"`      // only of an act on the shop's own set-up, articles or totals
	Args       Args       `json:"args,omitempty"`        // of that detail

	AtTill *KnownTillAct `json:"at_till,omitempty"` // in place of all but At and Who, for a row of the till's journal
}

// KnownTillAct is an act on a drawer, or a delivery.
type KnownTillAct struct {
	Kind     string `json:"kind"` // float, in, out, closing or delivery
	Till     string `json:"till"`
	Amount   string `json:"amount"`
	Currency string `json:"currency"`
}

// KnownErased is a row of the restored file that was erased in the replaced one.
type KnownErased struct {
	Row string `json:"row"`          // order, ticket, delivery, refusal or account
	ID  string `json:"id,omitempty"` // an order's id, a ticket's key or a number; an account has none
}

// KnownRerun is a rerun that only the replaced file has.
type KnownRerun struct {
	Workflow    string `json:"workflow"`
	AggregateID string `json:"aggregate_id"`
	Key         string `json:"key"`             // of the rerun
	State       string `json:"state,omitempty"` // a workflow.State, or "" if it had not started
	AddedAt     int64  `json:"added_at"`
}

// DifferenceKinds are the kinds that a person sees, the most urgent first.
var DifferenceKinds = []DifferenceKind{OfMovement, OfDecision, OfRun, OfRerun, OfTicket, OfUnread, OfUnfinished, OfErased, OfLimit, OfSale, OfAct}

// isShown is a condition on a row. A ticket's arrival reads no difference, so that of an unfinished one stays until its claim.
const isShown = `kind <> '` + string(OfSent) + `' AND (kind <> '` + string(OfUnfinished) + `'
	OR NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = subject))`

// listedKinds hold nothing back. Each has the subject under which the operator log names all its differences.
var listedKinds = map[DifferenceKind]string{OfSale: "lost sales", OfLimit: "lost limits", OfUnfinished: "lost tickets", OfUnread: "unread parts",
	OfErased: "erased rows", OfAct: "lost acts"}

// IsOnlyListed reports whether a difference of this kind holds nothing back.
func (k DifferenceKind) IsOnlyListed() bool {
	_, isOnlyListed := listedKinds[k]
	return isOnlyListed
}

// DifferenceCounts has only the kinds with an open difference.
type DifferenceCounts map[DifferenceKind]int64

// Total adds the kinds up.
func (c DifferenceCounts) Total() (total int64) {
	for _, n := range c {
		total += n
	}
	return total
}

const sqlCountDifferences = `SELECT kind, count(*) FROM comanda_differences WHERE ` + isShown + ` GROUP BY kind`

// CountDifferences counts the open differences.
func (tx *Tx) CountDifferences() (DifferenceCounts, error) {
	counts := DifferenceCounts{}
	err := tx.sql.Each(sqlCountDifferences, nil, func(scan func(...any) error) error {
		var kind string
		var n int64
		err := scan(&kind, &n)
		counts[DifferenceKind(kind)] = n
		return err
	})
	return counts, err
}

const sqlDifferencesOfKind = `SELECT ` + DifferenceColumns + ` FROM comanda_differences WHERE id > $1 AND kind = $2 AND ` + isShown + ` ORDER BY id LIMIT $3`

// DifferencesOfKind is Differences for one kind, or with "" for all.
func (tx *Tx) DifferencesOfKind(kind DifferenceKind, after int64, limit int) ([]Difference, error) {
	if kind == "" {
		return tx.Differences(after, limit)
	}
	return db.Collect(tx.sql, sqlDifferencesOfKind, []any{after, string(kind), limit}, ScanDifference)
}

const sqlMovementDifferences = `SELECT ` + DifferenceColumns + ` FROM comanda_differences
	WHERE subject = $1 AND kind = '` + string(OfMovement) + `' ORDER BY item`

// MovementDifferences lists the open differences in the money of an order, or of a customer with the same id.
func (tx *Tx) MovementDifferences(subject string) ([]Difference, error) {
	return db.Collect(tx.sql, sqlMovementDifferences, []any{subject}, ScanDifference)
}

const sqlDifferenceByID = `SELECT ` + DifferenceColumns + ` FROM comanda_differences WHERE id = $1 AND ` + isShown

// DifferenceByID reads a difference, and reports whether it is open.
func (tx *Tx) DifferenceByID(id int64) (Difference, bool, error) {
	return db.First(tx.sql, sqlDifferenceByID, []any{id}, ScanDifference)
}

// DismissDifference closes a difference at an operator's request. It releases nothing that waits already.
func (tx *Tx) DismissDifference(id int64, who, detail string) error {
	if _, err := CloseDifference(tx, id); err != nil {
		return err
	}
	return tx.Log(who, "difference dismissed", fmt.Sprint("difference ", id), detail)
}

const sqlDismissDifferences = `DELETE FROM comanda_differences WHERE kind = $1 AND ` + isShown

// DismissDifferences closes all differences of a kind that is only listed, and returns how many there were.
func (tx *Tx) DismissDifferences(kind DifferenceKind, who string) (int64, error) {
	if !kind.IsOnlyListed() {
		return 0, fmt.Errorf("a difference of the kind %q is dismissed only by its number", kind)
	}
	n, err := tx.sql.Exec(sqlDismissDifferences, string(kind))
	if err != nil {
		return 0, err
	}
	if n == 0 {
		return 0, nil
	}
	return n, tx.Log(who, "differences dismissed", listedKinds[kind], fmt.Sprint(n))
}

// A ticket with an open difference goes to review: at the restore if the backup has it, and otherwise in place of its first send.
//
// Most tickets and runs that only the replaced file has have simply gone out. One that is added again before the catch-up is
// repeated under its key, and needs no operator. After the catch-up it would pass for new. So it is recorded as OfSent, which
// becomes a difference only in that case. The record of a step that was rejected becomes one whenever its key comes again. That of a
// run lasts until the run ends: see package runs.

const sqlHasDifferences = `SELECT 1 FROM comanda_differences LIMIT 1`

// HasDifferences reports whether anything is on record, OfSent included. It reads nothing new in a file that never was a copy.
func HasDifferences(tx *Tx) (bool, error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return false, err
	}
	if epoch.Number == 0 {
		return false, nil
	}
	return tx.sql.Find(sqlHasDifferences, nil, new(int64))
}

const (
	// lacksDifference is a condition on a row of outbox.
	lacksDifference = `(SELECT 1 FROM comanda_differences WHERE subject = outbox.idempotency_key LIMIT 1) IS NULL`

	// The id of a difference is a sequence number. $3 says that comanda has derived the key, so the catch-up means nothing for it.
	sqlSentBecomesDifference = `UPDATE /*SQLite*/ OR IGNORE /*PostgreSQL*/ comanda_differences SET kind = item, item = ''
	WHERE subject = $2 AND kind = '` + string(OfSent) + `'
	AND CASE WHEN $3 THEN item = '` + string(OfTicket) + `'
		ELSE (SELECT seq FROM outbox WHERE id = $1) > (SELECT min(caught_up_seq) FROM epochs WHERE caught_up_seq > comanda_differences.id) END
	/*SQLite*/ /*PostgreSQL AND NOT EXISTS (SELECT 1 FROM comanda_differences AS d WHERE d.subject = $2 AND d.kind = comanda_differences.item)*/`

	sqlCloseUnfinished = `DELETE FROM comanda_differences WHERE subject = $1 AND kind = '` + string(OfUnfinished) + `'`

	sqlKnownTicket = `SELECT known FROM comanda_differences WHERE subject = $1 AND kind = '` + string(OfTicket) + `'`
)

// ReasonHeld returns the cause for which a claimed ticket must go to review, or the zero value. Only a caller that has found
// HasDifferences need ask.
func ReasonHeld(tx *Tx, t Ticket) (Reason, error) {
	if _, err := tx.sql.Exec(sqlSentBecomesDifference, t.ID, t.Key, form.IsDerivedKey(t.Key)); err != nil {
		return Reason{}, err
	}
	if err := tx.sql.Do(sqlCloseUnfinished, t.Key); err != nil {
		return Reason{}, err
	}
	var text string
	isHeld, err := tx.sql.Find(sqlKnownTicket, []any{t.Key}, &text)
	if err != nil {
		return Reason{}, err
	}
	if !isHeld {
		return Reason{}, nil
	}
	var known KnownTicket
	_ = json.Unmarshal([]byte(text), &known) // a damaged record still holds its ticket
	return known.reason(), tx.doubtIfSent(t.ID, known)
}

// doubtIfSent keeps a rollback from withdrawing, as unsent, a ticket that the replaced file had sent. A step that had not happened there
// is in no doubt.
func (tx *Tx) doubtIfSent(ticket int64, known KnownTicket) error {
	if known.Rejected {
		return tx.recordLostRejection(ticket, known)
	}
	if known.Unsent {
		return tx.CloseUnknown(ticket)
	}
	if known.Status == StatusDiscarded || known.Status == StatusDead {
		return nil
	}
	isInDoubt, err := tx.HasUnknown(ticket)
	if err != nil {
		return err
	}
	if isInDoubt {
		return nil
	}
	return PresumeSend(tx, ticket)
}

const sqlLostRejection = `UPDATE attempts SET http_status = $2, detail = $3, cause = $4, cause_args = $5
	WHERE id = (SELECT id FROM attempts WHERE ticket_id = $1 ORDER BY ` + db.Sorted + `id DESC LIMIT 1)`

// recordLostRejection adds a closed send with CauseDiffers. If the step is discarded, its run reads the failure there.
func (tx *Tx) recordLostRejection(ticket int64, known KnownTicket) error {
	if err := PresumeSend(tx, ticket); err != nil {
		return err
	}
	reason := known.reason()
	if err := tx.sql.Do(sqlLostRejection, ticket, known.HTTPStatus, reason.Detail, string(reason.Cause.Code), string(reason.Cause.Args)); err != nil {
		return err
	}
	return tx.CloseUnknown(ticket)
}

func (k KnownTicket) reason() Reason {
	const before = "in the file that the restore replaced, this ticket "
	switch {
	case k.Rejected:
		return NewReason(before+"was rejected by its service: discard it, unless it should go out although its run has gone on without it", CauseDiffers, "kind", "rejected")
	case k.Status == StatusDiscarded:
		return NewReason(before+"was discarded: discard it again, unless it should go out after all", CauseDiffers, "kind", "discarded")
	case k.Status == StatusDead:
		return NewReason(before+"had ended as a dead letter: discard it, unless it should go out after all", CauseDiffers, "kind", "dead")
	case k.ByHand:
		return NewReason(before+"was done by an operator's word: resolve it as happened, since a send could make it happen twice", CauseDiffers, "kind", "by_hand")
	case k.Status == StatusDone:
		return NewReason(before+"was done: resolve it as happened, since a send could make it happen twice", CauseDiffers, "kind", "done")
	}
	return NewReason(before+"was sent and had not ended: ask its service whether it happened", CauseDiffers, "kind", "sent")
}

const (
	// A ticket that the backup has as claimed meets ReasonHeld once its lease is void.
	sqlTicketsToHold = `SELECT outbox.id, d.known FROM comanda_differences AS d JOIN outbox ON outbox.idempotency_key = d.subject
	WHERE d.kind = '` + string(OfTicket) + `' AND outbox.status || '' IN ('pending', 'review', 'dead') ORDER BY d.id`
	sqlHoldDiffering = `UPDATE /*SQLite*/ OR IGNORE /*PostgreSQL*/ outbox SET status = 'review', processed_at = NULL, ended_seq = $2,
	detail = $3, cause = $4, cause_args = $5 WHERE id = $1 AND status || '' IN ('pending', 'review', 'dead')`
)

// HoldDifferingTickets sends the unfinished tickets with an open difference to review.
func HoldDifferingTickets(tx *Tx) error {
	type differing struct {
		id    int64
		known KnownTicket
	}
	all, err := db.Collect(tx.sql, sqlTicketsToHold, nil, func(scan func(...any) error, d *differing) error {
		var text string
		err := scan(&d.id, &text)
		_ = json.Unmarshal([]byte(text), &d.known) // as in ReasonHeld
		return err
	})
	if err != nil {
		return err
	}
	for _, d := range all {
		if err := tx.doubtIfSent(d.id, d.known); err != nil {
			return err
		}
		if _, err := tx.changeTicket(sqlHoldDiffering, d.id, d.known.reason()); err != nil {
			return fmt.Errorf("hold ticket %d: %w", d.id, err)
		}
		if err := tx.hooks.Changed(d.id); err != nil {
			return err
		}
	}
	return nil
}

const sqlCloseOfTicket = `DELETE FROM comanda_differences WHERE subject = $1
	AND (kind = '` + string(OfTicket) + `' OR kind = '` + string(OfSent) + `' AND item = '` + string(OfTicket) + `')
	AND (NOT $2 OR NOT ` + wasRejected + `)`

// wasRejected is KnownTicket.Rejected for a row of comanda_differences.
const wasRejected = `(json_extract(known, '$.rejected') IS NOT NULL)`

// CloseDifferenceOf goes with an operator's act on a ticket. A retry releases only a ticket that has shown its difference. That a
// rejected step has not happened is no news, and does not say whether it should go out.
func CloseDifferenceOf(tx *Tx, was Ticket, act ActionCode) error {
	if act == LogRetried && was.Cause.Code != CauseDiffers {
		return nil
	}
	return tx.sql.Do(sqlCloseOfTicket, was.Key, act == LogDidNotHappen)
}

const sqlDropArrivedSent = `DELETE FROM comanda_differences WHERE kind = '` + string(OfSent) + `' AND item = '` + string(OfTicket) + `'
	AND NOT ` + wasRejected + ` AND (SELECT seq FROM outbox WHERE idempotency_key = subject) <= coalesce((SELECT min(caught_up_seq) FROM epochs
		WHERE caught_up_seq > comanda_differences.id), 0)`

// dropArrivedSent follows a catch-up. The tickets that were added again in time need their records no more.
func (tx *Tx) dropArrivedSent() error { return tx.sql.Do(sqlDropArrivedSent) }
