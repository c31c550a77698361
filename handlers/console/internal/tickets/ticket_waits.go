package tickets

import (
	"cmp"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// ticketWait is a pause or an outage that keeps a ticket from going out.
type ticketWait struct {
	State      string // as acts.Target.State
	StateLabel string
	Text       string
}

func (c *Pages) waitsOf(tx *outbox.Tx, t outbox.Ticket) ([]acts.Wait, error) {
	if t.Status != outbox.StatusPending {
		return nil, nil
	}
	return acts.WaitsOf(tx, cmp.Or(c.LedgerTypes[t.EffectType], t.EffectType))
}

// ratesThatHold returns the settings of the rates that hold an effect's tickets back. Refunds may have several gateways.
func (c *Pages) ratesThatHold(tx *outbox.Tx, effectType string) (settings []string, err error) {
	if effectType == "" {
		return nil, nil
	}
	targets, err := tx.Targets()
	if err != nil {
		return nil, err
	}
	name := cmp.Or(c.LedgerTypes[effectType], effectType)
	for _, t := range targets {
		setting := t.HeldByRate(tx.Now())
		if setting != "" && outbox.Family(t.Name) == name {
			settings = append(settings, setting)
		}
	}
	return settings, nil
}

// ticketWaits words the waits of one ticket. Which of several gateways takes a refund is known only from its attempts.
func ticketWaits(l *page.Language, waits []acts.Wait, attempts []outbox.Attempt, target outbox.Target) (all []ticketWait) {
	var triedAt string
	for _, a := range attempts {
		triedAt = cmp.Or(a.Target, triedAt)
	}
	for _, w := range waits {
		oneOfSeveral := outbox.Family(w.Target) != w.Target
		wait := ticketWait{State: w.State, StateLabel: l.Say("state." + w.State)}
		switch {
		case w.Target != "" && target.Address == outbox.InWorkflow:
			wait.Text = l.Say("ticket.workflow_paused")
		case !oneOfSeveral, w.Target == triedAt:
			wait.Text = l.WaitText(w)
		case outbox.Family(triedAt) == triedAt: // it has been at none of them
			wait.Text = l.Say("waits.perhaps", "Target", l.Party(w.Target))
		default:
			continue
		}
		all = append(all, wait)
	}
	return all
}
