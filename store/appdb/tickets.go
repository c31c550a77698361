package appdb

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/store/appdb/apptable"
	"comanda/store/db"
	"comanda/store/enqueue"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// This file decides what a row becomes: a ticket, a dead letter, or nothing, if comanda has it already.

// entry is a row with its ticket, or with the reason why it can't have one.
type entry struct {
	row    apptable.Row
	ticket outbox.NewTicket
	fault  error

	isOfDevTable bool // so a correction of its row is not read

	isKnown  bool // the database has its ticket or its dead letter; set by judge
	isPruned bool // with isKnown: it has only the key
}

func (e entry) isUnwrapped() bool { return e.fault == nil && e.ticket.Payload != e.row.Payload.Text }

// badRowType is the type of a dead letter. With the row's own type it could hold up an ordered aggregate, and a retry would send it.
const badRowType = "comanda.row"

// key is that of the ticket or the dead letter. The latter comes from the content, so a second reading adds no other.
func (e entry) key() string {
	if e.fault != nil {
		return badRowType + ":" + e.row.Digest()
	}
	return e.ticket.Key
}

// entriesOf checks the rows, which needs no transaction.
func entriesOf(rows []apptable.Row) []entry {
	entries := make([]entry, len(rows))
	for i, row := range rows {
		t, fault := ticketOf(row, unwrap(row.Payload.Text))
		entries[i] = entry{row: row, ticket: newTicket(t), fault: fault}
	}
	return entries
}

func ticketOf(row apptable.Row, payload string) (t enqueue.Ticket, fault error) {
	t = enqueue.Ticket{
		Type: row.EffectType.Text, Key: row.Key.Text, AggregateID: row.AggregateID.Text,
		Payload: json.RawMessage(payload), Traceparent: row.Traceparent.Text,
	}
	if row.Payload.Size > apptable.LargestValue {
		return t, fmt.Errorf("its payload has %d bytes, and may have 1 MiB at most", row.Payload.Size)
	}
	if row.Payload.Text == "" {
		return t, errors.New("its payload is empty, and must be JSON")
	}
	ms, err := strconv.ParseFloat(cmp.Or(row.NotBefore.Text, "0"), 64) // JavaScript binds every number as a float
	isInRange := ms >= 0 && ms < 1<<53
	if err != nil {
		isInRange = false
	}
	if !isInRange {
		return t, fmt.Errorf("not_before must be a number of Unix milliseconds, not %.40q", row.NotBefore.Text)
	}
	if ms != 0 {
		t.NotBefore = time.UnixMilli(int64(ms))
	}
	return t, t.Check()
}

func newTicket(t enqueue.Ticket) outbox.NewTicket {
	payload := cmp.Or(string(t.Payload), "{}")
	return outbox.NewTicket{
		AggregateID: t.AggregateID, EffectType: t.Type, Payload: payload, Key: t.Key, NotBefore: t.NotBefore, Traceparent: t.Traceparent,
	}
}

// contentOf takes a ticket that has been checked.
func contentOf(t outbox.NewTicket) form.Ticket {
	notBefore, _ := t.NotBeforeMS()
	return form.Ticket{
		AggregateID: t.AggregateID, EffectType: t.EffectType, Payload: t.Payload, Key: t.Key,
		NotBefore: notBefore, Traceparent: form.Traceparent(t.Traceparent),
	}
}

const (
	amongKeys = ` IN (SELECT value FROM json_each($1, '$'))`
	// `comanda forget` changes a payload, and seals its aggregate. form.Same then gets none to compare.
	sqlTicketsOf = `SELECT idempotency_key, aggregate_id, effect_type, not_before,
	CASE WHEN EXISTS (SELECT 1 FROM pruned_orders AS p WHERE p.order_id = aggregate_id AND p.seq > outbox.seq) THEN '' ELSE payload END
	FROM outbox WHERE idempotency_key` + amongKeys
	sqlPrunedKeys = `SELECT effect_key FROM pruned_keys WHERE effect_key` + amongKeys
)

// knownKeys has the content of the tickets under some keys. That of a pruned one is nil, since nothing is left to differ.
type knownKeys map[string]*form.Ticket

func readKnown(tx *outbox.Tx, keys ...string) (knownKeys, error) {
	known := knownKeys{}
	args := []any{db.TextList(keys)}
	err := outbox.SQL(tx).Each(sqlTicketsOf, args, func(scan func(...any) error) error {
		var t form.Ticket
		err := scan(&t.Key, &t.AggregateID, &t.EffectType, &t.NotBefore, &t.Payload)
		known[t.Key] = &t
		return err
	})
	if err != nil {
		return nil, err
	}
	pruned, err := db.Collect(outbox.SQL(tx), sqlPrunedKeys, args, db.ScanText)
	for _, key := range pruned {
		known[key] = nil
	}
	return known, err
}

// compare reports whether a ticket's key is known, and returns enqueue.ErrKeyTaken if that is with other content.
func (known knownKeys) compare(t form.Ticket, now int64) (isKnown bool, err error) {
	has, isKnown := known[t.Key]
	if has == nil || *has == t || form.Same(t, *has, time.UnixMilli(now)) {
		return isKnown, nil
	}
	// A ticket may have a payload that is unwrapped today, or the reverse, since releases and a task's types differ in that.
	unwrapped := *has
	unwrapped.Payload = unwrap(has.Payload)
	t.Payload = unwrap(t.Payload)
	if form.Same(t, unwrapped, time.UnixMilli(now)) {
		return true, nil
	}
	return true, enqueue.ErrKeyTaken
}

// errWasRefused stands for the fault of a signal in a string, which earlier releases did not unwrap.
var errWasRefused = errors.New("it has a dead letter already, or was skipped")

// judge returns a copy of the entries that says which of them the database has already, and which are key conflicts.
func judge(tx *outbox.Tx, entries []entry) (judged []entry, err error) {
	var keys []string
	for _, e := range entries {
		keys = append(keys, e.key())
	}
	known, err := readKnown(tx, keys...)
	if err != nil {
		return nil, err
	}
	judged = make([]entry, len(entries))
	for i, e := range entries {
		judged[i], err = known.judge(tx, e)
		if err != nil {
			return nil, err
		}
		if !judged[i].isKnown {
			known[judged[i].key()] = new(contentOf(e.ticket)) // the table may lack its UNIQUE
		}
	}
	return judged, nil
}

func (known knownKeys) judge(tx *outbox.Tx, e entry) (_ entry, err error) {
	if e.fault == nil {
		e.isKnown, e.fault = known.compare(contentOf(e.ticket), tx.Now())
		e.isPruned = e.isKnown && known[e.ticket.Key] == nil
	}
	if e.fault != nil {
		e.isKnown, err = known.hasDeadLetter(tx, e)
		return e, err
	}
	mayHaveBeenRefused := !e.isKnown && e.isUnwrapped() && form.GoesToRun(e.ticket.EffectType)
	if !mayHaveBeenRefused {
		return e, nil
	}
	refused := e
	refused.fault = errWasRefused
	refused.isKnown, err = known.hasDeadLetter(tx, refused)
	if refused.isKnown {
		return refused, err
	}
	return e, err
}

func unknownOf(judged []entry) (unknown []entry) {
	for _, e := range judged {
		if !e.isKnown {
			unknown = append(unknown, e)
		}
	}
	return unknown
}

func (known knownKeys) hasDeadLetter(tx *outbox.Tx, e entry) (bool, error) {
	_, isKnown := known[e.key()]
	if isKnown {
		return true, nil
	}
	found, err := readKnown(tx, e.key()) // a conflict has changed its key since that was read
	return len(found) > 0, err
}

// addEntries adds the tickets in the order of their rows, and returns the dead letters. Those come last, so that the ticket with
// which one conflicts is always older.
func addEntries(tx *outbox.Tx, unknown []entry) (deadLetters []entry, err error) {
	err = keepStrings(tx, unknown)
	if err != nil {
		return nil, err
	}
	var tickets []outbox.NewTicket
	for _, e := range unknown {
		if e.fault == nil {
			tickets = append(tickets, e.ticket)
		} else {
			deadLetters = append(deadLetters, e)
		}
	}
	_, err = tx.InsertTickets(tickets...)
	if err != nil {
		return nil, err
	}
	for _, e := range deadLetters {
		if err := addDeadLetter(tx, e); err != nil {
			return nil, err
		}
	}
	return deadLetters, nil
}

func addDeadLetter(tx *outbox.Tx, e entry) error {
	payload, _ := json.Marshal(nameOf(e.row)) // texts always can be
	complaint := strings.ToValidUTF8(e.complaint(), "?")
	why := outbox.NewReason(complaint, outbox.CauseEffectFailed, "kind", "undecodable", "answer", complaint)
	deadLetter := outbox.NewTicket{AggregateID: "comanda_outbox", EffectType: badRowType, Payload: string(payload), Key: e.key()}
	return outbox.InsertDeadLetter(tx, deadLetter, why)
}

func (e entry) complaint() string {
	if e.isOfDevTable {
		return fmt.Sprintf("the row of comanda.outbox with the key %.200q was not sent: %s", e.row.Key.Text, e.fault)
	}
	if errors.Is(e.fault, enqueue.ErrKeyTaken) {
		return fmt.Sprintf("row %d of comanda_outbox has the key of an earlier ticket, and other content. "+
			"If it is not that ticket's own row, insert it again under a new key. Then discard this ticket", e.row.ID)
	}
	const advice = "Correct that row in place: comanda then sends it, and ends this ticket. Discard this ticket only to give the row up"
	return fmt.Sprintf("row %d of comanda_outbox was not sent: %s. %s", e.row.ID, e.fault, advice)
}

const sqlSkipKeys = `INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn) SELECT value, 0, 0 FROM json_each($1, '$') WHERE TRUE
	ON CONFLICT DO NOTHING`

// skipEntries stores the keys as pruning does, so that a later reading from the start adds nothing either.
func skipEntries(tx *outbox.Tx, entries []entry) (skipped []entry, err error) {
	judged, err := judge(tx, entries)
	if err != nil {
		return nil, err
	}
	skipped = unknownOf(judged)
	var keys []string
	for _, e := range skipped {
		keys = append(keys, e.key())
		if e.fault != nil && e.row.Key.Text != "" { // or its correction would be sent
			keys = append(keys, e.row.Key.Text)
		}
	}
	known, err := readKnown(tx, keys...)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return known[key] != nil })
	return skipped, outbox.SQL(tx).Do(sqlSkipKeys, db.TextList(keys))
}
