package retain

import (
	"fmt"
	"strconv"
	"strings"

	"comanda/store/backup"
	"comanda/store/outbox"
)

// Remnant is a place that Erase can't clear, and that may still hold a customer's data.
type Remnant struct {
	Kind  string `json:"kind"`
	Where string `json:"where"`
	Todo  string `json:"what_to_do"`
}

const sqlHasLitestream = `SELECT 1 FROM sqlite_schema WHERE name = '_litestream_seq'`

// An application's file is read, or a target is a Go function, whose address is $1.
const sqlHasApplication = `SELECT 1 WHERE EXISTS (SELECT 1 FROM comanda_app_db) OR EXISTS (SELECT 1 FROM targets WHERE url = $1)`

// remnants lists the places that the database knows of.
func (d *DB) remnants(tx *Tx, t traces) (all []Remnant, err error) {
	for _, id := range distinct(t.others) {
		all = append(all, Remnant{"customer", id, "has an order with this address: if it is the same person, forget that id too"})
	}
	keys, err := tx.keysThatName(t)
	if err != nil {
		return nil, err
	}
	all = append(all, keys...)
	hasApplication, err := tx.sql.Find(sqlHasApplication, []any{outbox.InCode}, new(int))
	if err != nil {
		return nil, err
	}
	if hasApplication {
		all = append(all, Remnant{"application", "comanda_outbox and comanda_tx_results, if its own database has them",
			"after the new backup, delete the customer's rows from the first, and clear the second as `comanda help reference-go` shows"})
	}
	for _, path := range backup.On(d.outboxDB).EarlierFiles() {
		all = append(all, Remnant{"earlier file", path, "delete it: `comanda help file` says when"})
	}
	for _, dir := range backup.On(d.outboxDB).Scratches() {
		all = append(all, Remnant{"working copy", dir, "it is that of a backup or a restore: if it stays, stop comanda and delete it"})
	}
	if kept := d.BeyondErasing(); kept != "" {
		all = append(all, Remnant{"postgresql", kept, "so may its standbys, archives and dumps"})
	} else if replicated, err := tx.sql.Find(sqlHasLitestream, nil, new(int)); err != nil {
		return nil, err
	} else if replicated {
		all = append(all, Remnant{"litestream", "its replica, and its directory beside the file", "delete both, and begin a new replica"})
	}
	targets, err := tx.Targets()
	for _, target := range targets {
		switch {
		case !target.Real() || target.Address == "" || target.Address == outbox.SeveralGateways:
		case target.Address == outbox.InWorkflow: // only its steps send anything
		case target.Name == outbox.Centre:
			all = append(all, Remnant{"centre", target.Address, "it keeps the orders' ids and amounts"})
		default:
			all = append(all, Remnant{"target", target.Name + " at " + target.Address, "ask there to erase what comanda has sent"})
		}
	}
	return all, err
}

// keysThatName lists the tickets whose key or subject holds the customer. These stay, since they keep an effect from
// happening twice.
func (tx *Tx) keysThatName(t traces) (all []Remnant, err error) {
	for _, id := range t.tickets {
		n, _ := strconv.ParseInt(id, 10, 64) // a rowid
		ticket, err := tx.Ticket(n)
		if err != nil {
			return nil, err
		}
		for _, spelling := range t.spellings {
			if strings.Contains(strings.ToLower(ticket.Key+" "+ticket.AggregateID), strings.ToLower(spelling)) {
				all = append(all, Remnant{"key", fmt.Sprintf("ticket %d", n), "its key or subject names the customer, and stays so that the effect is not repeated"})
				break
			}
		}
	}
	return all, nil
}
