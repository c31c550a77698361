package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/mapping"
)

// tickets shows the tickets that one part of a delivery would add.
func (t *trial) tickets(m *mapping.Mapping, d mapping.Delivery) error {
	s := &inbox.Source{Config: t.source, Mapping: m}
	tickets, skipped, err := s.MapTickets(t.ctx, d, t.isVerbatim)
	if err != nil {
		return fmt.Errorf("this message would be set aside: %w", err)
	}
	if len(tickets) == 0 {
		t.line("skipped", skipped)
	}
	for _, ticket := range tickets {
		t.line("ticket", ticket.EffectType)
		t.line("key", ticket.Key)
		t.line("aggregate", ticket.AggregateID)
		t.line("payload", ticket.Payload)
		if !ticket.NotBefore.IsZero() {
			t.line("not before", ticket.NotBefore.Format(time.RFC3339))
		}
	}
	return nil
}

// isVerbatim reports whether a ticket type takes any JSON value as its payload.
func (t *trial) isVerbatim(ticketType string) bool {
	isWorkflow := slices.ContainsFunc(t.workflows, func(w config.Workflow) bool { return w.Name == ticketType })
	return isWorkflow || slices.ContainsFunc(t.targets, func(c settings.TargetConfig) bool { return c.Name == ticketType && c.Table().Verbatim })
}

type ticketSourceMeaning struct {
	Name      string   `json:"name"`
	Address   string   `json:"address"` // path at the server
	Signature string   `json:"signature"`
	Tickets   []string `json:"tickets"` // the types that it may add
}

func (s *session) explainTicketSource(one ticketSourceMeaning) {
	line := func(left, right string) { s.printf("%-22s %s\n", s.show(left), s.show(right)) }
	line("source "+one.Name, "webhooks come to POST "+one.Address)
	line("", "signature "+one.Signature)
	line("", "it may add tickets of "+strings.Join(one.Tickets, ", "))
	s.printf("\n")
}
