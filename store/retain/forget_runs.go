package retain

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/store/db"
	"comanda/store/runs"
)

// A run passes a customer's data from its input to payloads and results that need not name the customer. So a run is
// cleared whole, with the runs that are linked to it. A run that names another customer is kept whole, and its links are
// not followed.

const (
	sqlStepSlice = `SELECT max(n) FROM (SELECT ticket_id AS n FROM run_steps WHERE ticket_id > $1 ORDER BY ticket_id LIMIT $2) AS slice`
	// The results of a slice with the tickets of their steps, also as reruns have kept them.
	resultsOfSlice = `SELECT ticket_id AS step, result FROM run_steps WHERE ticket_id > $1 AND ticket_id <= $2 AND result IS NOT NULL
		UNION ALL SELECT kept_ticket, result FROM run_steps WHERE kept_ticket > $1 AND kept_ticket <= $2 AND result IS NOT NULL`
	// The steps whose results name customer $3.
	sqlResultsOf = `SELECT step FROM (SELECT step, result AS doc, CAST($3 AS TEXT) AS wanted FROM (` + resultsOfSlice + `) AS slice) AS results WHERE ` + namesWanted

	// A result that is gone counts as missing, so no late undo takes it for null.
	sqlForgetResult = `UPDATE run_steps SET result = NULL, element = '' WHERE ticket_id = $1 OR kept_ticket = $1`
	// The value of max-runs-by comes from the input. An exclusive run has its aggregate in that column.
	sqlForgetOutput = `UPDATE runs SET output = NULL, erased = 1, exclusive_to = CASE is_limited WHEN 0 THEN exclusive_to END WHERE id = $1`
)

// ticketWalk goes from some tickets to their whole runs, and sorts them into the customer's and others'.
type ticketWalk struct {
	own          []string // the customer's ids
	isOfOrder    bool     // the first tickets are those of the customer's orders
	hasTxResults bool

	visited map[int64]bool
	matches map[int64]Match
	taken   map[int64]string // the keys of the tickets to clear
	kept    map[int64]bool   // the tickets that must stay whole
}

func (d *DB) walkTickets(ctx context.Context, w ticketWalk, open []string) (ticketWalk, error) {
	w.visited, w.matches, w.taken, w.kept = map[int64]bool{}, map[int64]Match{}, map[int64]string{}, map[int64]bool{}
	err := d.View(ctx, func(tx *Tx) (err error) {
		w.hasTxResults, err = tx.hasTxResults()
		return err
	})
	if err != nil {
		return w, err
	}
	for len(open) > 0 {
		var next []string
		err := d.viewEach(ctx, open, func(tx *Tx, ticket string) error {
			id, _ := strconv.ParseInt(ticket, 10, 64) // a rowid
			linked, err := w.visit(tx, id)
			next = append(next, idTexts(linked)...)
			return err
		})
		if err != nil {
			return w, fmt.Errorf("follow the runs: %w", err)
		}
		open = next
	}
	for id, m := range w.matches {
		if m.IsRun && len(m.Others) > 0 { // a child's ticket is also a step of its parent
			delete(w.taken, id)
		}
	}
	maps.DeleteFunc(w.kept, func(id int64, _ bool) bool { return w.takes(id) })
	return w, nil
}

func (w *ticketWalk) takes(ticket int64) bool {
	_, isTaken := w.taken[ticket]
	return isTaken
}

// visit judges a ticket's run, or the ticket alone if it has none. It returns the tickets to visit next.
func (w *ticketWalk) visit(tx *Tx, ticket int64) (linked []int64, err error) {
	if w.visited[ticket] {
		return nil, nil
	}
	w.visited[ticket] = true
	flow, isOfRun, err := runs.DataFlowOf(runs.In(tx.outboxTx), ticket)
	if err != nil {
		return nil, err
	}
	if !isOfRun {
		flow = runs.DataFlow{Run: ticket, Tickets: []int64{ticket}}
	}
	for _, id := range flow.Tickets {
		if !slices.Contains(flow.Linked, id) {
			w.visited[id] = true
		}
	}
	tickets, err := db.Collect(tx.sql, sqlWalkedTickets, []any{db.IDList(flow.Tickets)}, scanWalkedTicket)
	if err != nil {
		return nil, err
	}
	first := slices.IndexFunc(tickets, func(t walkedTicket) bool { return t.ID == flow.Run })
	if first < 0 { // it was pruned
		return nil, nil
	}
	match := tickets[first].Match
	match.IsRun = isOfRun
	match.Others, err = w.othersIn(tx, tickets[first], tickets, isOfRun)
	if err != nil {
		return nil, err
	}
	w.matches[match.ID] = match
	if len(match.Others) > 0 {
		for _, t := range tickets {
			w.kept[t.ID] = true
		}
		return nil, nil
	}
	for _, t := range tickets {
		w.taken[t.ID] = t.Key
	}
	return flow.Linked, nil
}

const (
	sqlWalkedTickets = `SELECT id, effect_type, idempotency_key, aggregate_id, payload FROM outbox
		WHERE id IN (SELECT CAST(value AS BIGINT) FROM json_each($1, '$'))`
	sqlResultsOfRun = `SELECT result FROM run_steps WHERE run_id = $1 AND result IS NOT NULL`
	sqlTxResult     = `SELECT result FROM comanda_tx_results WHERE idempotency_key = $1 AND result IS NOT NULL`
)

type walkedTicket struct {
	Match
	payload string
}

func scanWalkedTicket(scan func(...any) error, t *walkedTicket) error {
	return scan(&t.ID, &t.Type, &t.Key, &t.AggregateID, &t.payload)
}

// othersIn lists the other customers that a run's tickets and results name. first has the run's input.
func (w *ticketWalk) othersIn(tx *Tx, first walkedTicket, tickets []walkedTicket, isRun bool) (others []string, err error) {
	var texts []string
	switch {
	case isRun:
		texts, err = db.Collect(tx.sql, sqlResultsOfRun, []any{first.ID}, db.ScanText)
	case w.hasTxResults:
		texts, err = db.Collect(tx.sql, sqlTxResult, []any{first.Key}, db.ScanText)
	}
	for _, t := range tickets {
		texts = append(texts, t.payload)
	}
	input := mentionsIn(first.payload)
	namesCustomer := slices.ContainsFunc(input, func(m mention) bool { return slices.Contains(w.own, m.id) })
	if w.isOfOrder && (namesCustomer || len(input) == 0) { // the order is then the input, and its refs may have a gateway's id
		input = []mention{{"customerid", w.own[0]}}
	}
	return otherCustomers(w.own, input, mentionsIn(texts...)), err
}

// others lists the other customers that the walk has met.
func (w *ticketWalk) others() (ids []string) {
	for id, m := range w.matches {
		if w.kept[id] {
			ids = append(ids, m.Others...)
		}
	}
	return distinct(ids)
}

// keepAll gives up the tickets that the walk has taken.
func (w *ticketWalk) keepAll(others []string) {
	for id, m := range w.matches {
		if w.takes(id) {
			m.Others = others
			w.matches[id] = m
		}
	}
	for id := range w.taken {
		w.kept[id] = true
	}
	clear(w.taken)
}
