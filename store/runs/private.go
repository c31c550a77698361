package runs

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// privateInput is a run's input in two parts. Personal data joins the rest for each plan, and is never in a row of outbox.
type privateInput struct {
	data  string // as Outgoing.Private of the ticket that has started the run; mostly ""
	rest  string // that ticket's payload
	built string // its private payload, if a parent or an earlier run has made it; mostly ""
}

const hiddenPayload = workflow.HiddenPayload

func (in privateInput) giveTo(run *workflow.Run) {
	run.Input = outbox.WithPrivate(in.rest, in.data)
	run.PrivateMembers = in.members()
	run.Mask = in.masker()
	if in.built != "" && in.rest == hiddenPayload {
		run.Input = in.built
		run.InputIsPrivate = true
	}
}

func (in privateInput) members() []string {
	if in.data == "" {
		return nil
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal([]byte(in.data), &members) // comanda has written it
	return slices.Sorted(maps.Keys(members))
}

// hide takes the personal data out of a message, such as one of jq.
func (in privateInput) hide(text string) string { return outbox.Outgoing{Private: in.data}.Hide(text) }

// shortestMasked is in bytes. A shorter value, such as a country's code, identifies nobody.
const shortestMasked = 4

// masker returns a function that hides the personal data which a service has echoed in a result. A step's result expression may
// have joined several values, so it hides each string that contains one. It matches whole words, so that ids stay readable.
func (in privateInput) masker() func(result string) string {
	if in.data == "" {
		return func(result string) string { return result }
	}
	var private []string
	mapStrings(in.data, func(value string) string {
		if len(value) >= shortestMasked {
			private = append(private, spacedWords(value))
		}
		return value
	})
	return func(result string) string {
		return mapStrings(result, func(value string) string {
			words := spacedWords(value)
			if slices.ContainsFunc(private, func(p string) bool { return strings.Contains(words, p) }) {
				return "…"
			}
			return value
		})
	}
}

// spacedWords returns a text in lower case, with a space around each word. An id such as ch_1000 is one word.
func spacedWords(text string) string {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;:/|<>()[]"`, r) }
	return " " + strings.Join(strings.FieldsFunc(strings.ToLower(text), isSeparator), " ") + " "
}

var jsonString = regexp.MustCompile(`"(\\.|[^"\\])*":?`)

// mapStrings replaces the string values in compact JSON, and leaves all other bytes as they are.
func mapStrings(text string, replace func(string) string) string {
	return jsonString.ReplaceAllStringFunc(text, func(literal string) string {
		var value string
		if err := json.Unmarshal([]byte(literal), &value); err != nil { // a member's name, with its colon
			return literal
		}
		replaced := replace(value)
		if replaced == value {
			return literal
		}
		encoded, _ := json.Marshal(replaced) // a string always can be
		return string(encoded)
	})
}

// publicPayload is the payload for a step's row of outbox, which pages and receipts show.
func (d DueRun) publicPayload(t workflow.NewTicket) string {
	switch {
	case !t.Private:
		return t.Payload
	case t.Payload == d.Run.Input:
		return d.private.rest
	}
	return hiddenPayload
}

// A request that is frozen stays as it is, whatever happens to its payload.
const sqlSetPrivatePayloads = `INSERT INTO private_payloads (ticket_id, payload)
	SELECT (SELECT id FROM outbox WHERE idempotency_key = value ->> 0), value ->> 1` + db.InRows + `
	ON CONFLICT (ticket_id) DO UPDATE SET payload = excluded.payload WHERE private_payloads.payload <> excluded.payload`

const sqlRebuildChildren = `UPDATE runs SET due = 1, version = version + 1, stale_payloads = 1 WHERE parent_id = $1 AND state || '' = 'running'`

// setPrivatePayloads follows the insert of the plans' tickets.
func (tx *Tx) setPrivatePayloads(all []PlannedRun) error {
	var rows [][]string
	for _, r := range all {
		if r.hasNewBuyer && r.hasChildren() { // they may have been planned before their inputs were rebuilt
			if err := tx.sql.Do(sqlRebuildChildren, r.ID); err != nil {
				return err
			}
		}
		for _, t := range slices.Concat(r.Plan.Add, r.Plan.Rebuild) {
			if t.Private {
				rows = append(rows, []string{r.keyOf(t.Ref), t.Payload})
			}
		}
	}
	return tx.storePrivatePayloads(rows)
}

// storePrivatePayloads stores private payloads. Each row has a key and a payload.
func (tx *Tx) storePrivatePayloads(rows [][]string) error {
	if len(rows) == 0 {
		return nil
	}
	// A row that is replaced or moved must leave no copy in the file.
	return outbox.Overwriting(tx.outbox, func() error { return tx.sql.ExecRows(sqlSetPrivatePayloads, rows) })
}

// An operator's retry is the answer, so a ticket that has waited for one before is left to go.
const sqlNeverParked = `SELECT 1 FROM outbox WHERE id = $1 AND ended_seq = 0`

// parkOutdated keeps steps from going to an address that the buyer has replaced.
func (tx *Tx) parkOutdated(r PlannedRun) error {
	reason := outbox.NewReason("the buyer's data has changed, and this step's expressions now fail or decide otherwise: discard it, or retry it to send its earlier payload",
		outbox.CauseRunHolds, "kind", "outdated")
	for _, t := range r.Plan.Outdated {
		id := r.ticketIDs[t.Ref]
		neverParked, err := tx.sql.Find(sqlNeverParked, []any{id}, new(int64))
		if err != nil {
			return err
		}
		if !neverParked {
			continue
		}
		if _, err := outbox.ParkUnbegun(tx.outbox, id, reason); err != nil {
			return err
		}
	}
	return nil
}

// By outbox_order_id.
const sqlReplanAggregate = `UPDATE runs SET due = 1, version = version + 1, stale_payloads = 1
	WHERE id IN (SELECT id FROM outbox WHERE aggregate_id = $1) AND state || '' = 'running'`

// PrivateDataChanged has the runs of an aggregate rebuild their unsent steps.
func PrivateDataChanged(tx *Tx, aggregate string) error {
	outbox.MadeDue(tx.outbox)
	return tx.sql.Do(sqlReplanAggregate, aggregate)
}

// By outbox_order_id. A result that is gone counts as missing, so no late undo takes it for null.
const (
	isPrivateStep         = `ticket_id IN (SELECT id FROM outbox WHERE aggregate_id = $1 AND ` + outbox.HasPrivatePayload + `)`
	sqlDropPrivateResults = `UPDATE run_steps SET result = NULL, element = '' WHERE ` + isPrivateStep
	sqlDropPrivateOutputs = `UPDATE runs SET output = NULL WHERE id IN (SELECT run_id FROM run_steps WHERE ` + isPrivateStep + `
	UNION ALL SELECT ticket_id FROM private_payloads WHERE ` + isPrivateStep + `)`
	sqlDropPrivatePayloads = `DELETE FROM private_payloads WHERE ` + isPrivateStep
)

// DropPrivateData deletes the payloads, elements, results and outputs that may hold personal data, in the ended runs of an aggregate.
func DropPrivateData(tx *Tx, aggregate string) error {
	return tx.sql.ExecAll([]string{sqlDropPrivateResults, sqlDropPrivateOutputs, sqlDropPrivatePayloads}, aggregate)
}

const sqlDropPayloadsOf = `DELETE FROM private_payloads WHERE ticket_id` + inList

func (tx *Tx) dropPrivatePayloads(tickets []int64) error {
	return outbox.Overwriting(tx.outbox, func() error { return tx.sql.Do(sqlDropPayloadsOf, db.IDList(tickets)) })
}

const (
	sqlTicketsByKeys = `SELECT id FROM outbox WHERE idempotency_key IN (SELECT value FROM json_each($1, '$'))`
	sqlSignalsOfRun  = `SELECT ticket_id FROM run_signals WHERE run_key = $1`
)

// DataFlow says where a run may have passed its data.
type DataFlow struct {
	Run     int64
	Tickets []int64 // the run's own, and those of its steps, signals and on-end
	// Linked are the tickets that start or may start related runs: its parent and children, those that follow by again,
	// on-end and a rerun, and the run from which it has kept results.
	Linked []int64
}

// DataFlowOf returns the DataFlow of the run that a ticket has started, or else of which it is a step or a signal.
func DataFlowOf(tx *Tx, ticket int64) (flow DataFlow, isOfRun bool, err error) {
	r, isOfRun, err := db.First(tx.sql, sqlRunOfOne, []any{ticket}, scanRun)
	if err != nil {
		return flow, false, err
	}
	if !isOfRun {
		return flow, false, nil
	}
	own := []int64{r.ID}
	var steps, signals, ends, children, reruns []int64
	err = tx.sql.Together(
		db.CollectInto(&steps, tx.sql, sqlStepsOfRuns, []any{db.IDList(own)}, db.ScanID),
		db.CollectInto(&children, tx.sql, sqlChildren, []any{db.IDList(own)}, db.ScanID),
		db.CollectInto(&signals, tx.sql, sqlSignalsOfRun, []any{r.Key}, db.ScanID),
		db.CollectInto(&ends, tx.sql, sqlTicketsByKeys, []any{db.TextList(r.endKeys())}, db.ScanID),
		db.CollectInto(&reruns, tx.sql, sqlTicketsByKeys, []any{db.TextList([]string{r.RerunAs})}, db.ScanID))
	linked := slices.Concat(children, ends, reruns, []int64{r.ParentID, r.NextID, r.KeptFrom})
	linked = slices.DeleteFunc(linked, func(id int64) bool { return id == 0 })
	return DataFlow{Run: r.ID, Tickets: slices.Concat(own, steps, signals, ends), Linked: linked}, true, err
}
