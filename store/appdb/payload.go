package appdb

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"comanda/store/db"
	"comanda/store/outbox"
)

// This file deals with a payload that was encoded twice, as when an ORM's JSON column is given the text of JSON.

const jsonSpace = " \t\r\n"

// unwrap returns the object inside a JSON string, and any other payload as it is.
func unwrap(payload string) string {
	if !strings.HasPrefix(strings.TrimLeft(payload, jsonSpace), `"`) || !utf8.ValidString(payload) {
		return payload
	}
	var inside string
	err := json.Unmarshal([]byte(payload), &inside)
	if err != nil {
		return payload
	}
	isObject := strings.HasPrefix(strings.TrimLeft(inside, jsonSpace), "{") && json.Valid([]byte(inside))
	if !isObject {
		return payload
	}
	return inside
}

const (
	sqlSetTakesString = `UPDATE targets SET takes_string = $2 WHERE name = $1 AND takes_string <> $2`
	sqlStringTasks    = `SELECT name FROM targets WHERE in_library = 1 AND takes_string = 1`
)

func recordStringTasks(tx *outbox.Tx, takesString map[string]bool) error {
	for _, name := range slices.Sorted(maps.Keys(takesString)) {
		err := outbox.SQL(tx).Do(sqlSetTakesString, name, takesString[name])
		if err != nil {
			return err
		}
	}
	return nil
}

// keepStrings gives the row's own payload back to the tickets of Go tasks that take a string.
func keepStrings(tx *outbox.Tx, entries []entry) error {
	if !slices.ContainsFunc(entries, entry.isUnwrapped) {
		return nil
	}
	tasks, err := db.Collect(outbox.SQL(tx), sqlStringTasks, nil, db.ScanText)
	if err != nil {
		return err
	}
	for i, e := range entries {
		if slices.Contains(tasks, e.ticket.EffectType) {
			entries[i].ticket.Payload = e.row.Payload.Text
		}
	}
	return nil
}
