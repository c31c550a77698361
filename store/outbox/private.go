package outbox

import (
	"encoding/json"
	"regexp"
	"strings"

	"comanda/store/db"
)

// A higher layer may have personal data for a ticket's request. It is never in the ticket's row, which pages and receipts
// print, and whose updates leave old copies in the file: it joins the payload on the way out, and its letter is frozen apart.

// A step's payload is built from that data by jq, so the whole payload stands apart. These are for a row of outbox.
const (
	// PrivatePayload is that payload, or the empty text.
	PrivatePayload = `CASE WHEN ` + isStep + ` THEN coalesce((SELECT apart.payload FROM private_payloads AS apart WHERE apart.ticket_id = outbox.id), '') ELSE '' END`
	// HasPrivatePayload selects those steps.
	HasPrivatePayload = `(` + PrivatePayload + ` <> '')`
	// PrivateData is OrderSQL.Private, in a statement that goes through Fill.
	PrivateData = orderPrivate
)

// Fill is OrderSQL.Fill for a layer that knows no orders.
func Fill(tx *Tx, text string) string { return tx.db.orders.Fill(text) }

// WithPrivate adds the members of the JSON object private to those of a payload.
func WithPrivate(payload, private string) string {
	rest, isObject := strings.CutPrefix(payload, `{"`)
	members, closed := strings.CutSuffix(private, "}")
	hasMembers := closed && members != "{"
	if isObject && hasMembers {
		return members + `,"` + rest
	}
	return payload
}

// word includes the mark that follows where a text was shortened.
var word = regexp.MustCompile(`[\pL\pN]{3,}…?`)

// Hide takes the words of a ticket's personal data out of a text, such as a target's reason for a refusal.
func (o Outgoing) Hide(text string) string {
	if o.Private == "" {
		return text
	}
	var private any
	if err := json.Unmarshal([]byte(o.Private), &private); err != nil {
		return text
	}
	hidden := map[string]bool{}
	collectWords(private, hidden)
	return word.ReplaceAllStringFunc(text, func(w string) string {
		if isHidden(strings.ToLower(w), hidden) {
			return "…"
		}
		return w
	})
}

// isHidden reports whether a word is a private one, or what is left of one in a text that was shortened.
func isHidden(w string, hidden map[string]bool) bool {
	start, shortened := strings.CutSuffix(w, "…")
	if !shortened {
		return hidden[w]
	}
	for private := range hidden {
		if strings.HasPrefix(private, start) {
			return true
		}
	}
	return false
}

func collectWords(v any, into map[string]bool) {
	switch v := v.(type) {
	case string:
		for _, w := range word.FindAllString(strings.ToLower(v), -1) {
			into[strings.TrimSuffix(w, "…")] = true
		}
	case map[string]any:
		for _, member := range v {
			collectWords(member, into)
		}
	}
}

const (
	sqlDropPrivateLetter = `DELETE FROM private_letters WHERE ticket_id = $1`
	sqlKeepPrivateLetter = `INSERT INTO private_letters (ticket_id, body) VALUES ($1, $2)`
)

// freezeApart replaces the private body of a ticket's letter. nil only deletes it.
func (tx *Tx) freezeApart(ticket int64, body []byte) error {
	return Overwriting(tx, func() error {
		if err := tx.sql.Do(sqlDropPrivateLetter, ticket); err != nil {
			return err
		}
		if body == nil {
			return nil
		}
		_, err := tx.sql.Exec(sqlKeepPrivateLetter, ticket, body)
		return err
	})
}

// By outbox_order_id.
const sqlPrivateLetters = `SELECT id, status = 'discarded' AND effect_type NOT IN (` + atLeastOnceEffects + `)
	FROM outbox WHERE aggregate_id = $1 AND EXISTS (SELECT 1 FROM private_letters WHERE ticket_id = outbox.id)`

// DropPrivateRequests deletes the personal requests of an order whose tickets are finished. A discarded ticket can be
// brought back, so its key is retired: it would need another request. An at-least-once effect keeps its key even then.
func DropPrivateRequests(tx *Tx, orderID string) error {
	type letter struct {
		ticket   int64
		losesKey bool
	}
	all, err := db.Collect(tx.sql, sqlPrivateLetters, []any{orderID}, func(scan func(...any) error, l *letter) error { return scan(&l.ticket, &l.losesKey) })
	if err != nil {
		return err
	}
	for _, l := range all {
		if l.losesKey {
			if err := tx.CloseUnknown(l.ticket); err != nil {
				return err
			}
			if err := RetireKey(tx, l.ticket); err != nil {
				return err
			}
		}
		if err := tx.freezeApart(l.ticket, nil); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlOverwriteFreed = `PRAGMA secure_delete = ON`
	sqlLeaveFreed     = `PRAGMA secure_delete = OFF`
)

// Overwriting runs do and has the rows that it deletes overwritten with zeros, in a file.
func Overwriting(tx *Tx, do func() error) error {
	if tx.db.OnServer() || tx.overwriting {
		return do()
	}
	nothing := func(func(...any) error) error { return nil }
	if err := tx.sql.Each(sqlOverwriteFreed, nil, nothing); err != nil {
		return err
	}
	tx.overwriting = true
	err := do()
	tx.overwriting = false
	if err != nil {
		return err
	}
	return tx.sql.Each(sqlLeaveFreed, nil, nothing)
}
