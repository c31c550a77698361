// Command comanda is a workflow engine and transactional outbox in one binary, for SQLite or PostgreSQL.
// Package handlers/app builds and runs it. This file only names the shop's four built-in effects; an application's own come from
// its settings or its Go code. To follow a ticket to a real target, begin with Sender.send in relay/internal/send.
package main

import (
	"os"
	_ "time/tzdata" // the shop's zone, on a box without the database

	"comanda/e2e/commands"
	"comanda/effects"
	"comanda/handlers/app"
	"comanda/relay/config"
	"comanda/store/outbox"
)

// effectsByTicket says which built-in effect checks which tickets. Each is simulated until its target has an address.
func effectsByTicket() config.Effects {
	return map[string]config.Effect{
		outbox.TicketIssueRefund:      effects.IssueRefund{},
		outbox.TicketPartRefund:       effects.PartRefund{},
		outbox.TicketInventorySync:    effects.InventorySync{},
		outbox.TicketInventoryRelease: effects.InventoryRelease{},
	}
}

func main() { os.Exit(app.Process(app.Env{Effects: effectsByTicket(), Lab: commands.Lab()})) }
