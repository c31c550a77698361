// Command comanda is a workflow engine and transactional outbox in one binary, for SQLite or PostgreSQL.
// This file names the effects in code; package handlers/app builds and runs the rest.
package main

import (
	"os"
	_ "time/tzdata" // the shop's zone, on a box without the database

	"comanda/e2e/commands"
	"comanda/effects"
	"comanda/handlers/app"
	"comanda/relay"
	"comanda/store/outbox"
)

// effectsByTicket is the wiring of the execution half: which effect carries out which tickets.
func effectsByTicket() relay.Effects {
	return map[string]relay.Effect{
		outbox.TicketIssueRefund:      effects.IssueRefund{},
		outbox.TicketPartRefund:       effects.PartRefund{},
		outbox.TicketInventorySync:    effects.InventorySync{},
		outbox.TicketInventoryRelease: effects.InventoryRelease{},
	}
}

func main() { os.Exit(app.Process(app.Env{Effects: effectsByTicket(), Lab: commands.Lab()})) }
