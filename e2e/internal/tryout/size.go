package tryout

import (
	"errors"
	"fmt"

	"comanda/store/outbox"
)

// mostSteps bounds one play. Steps are counted as soon as their run or element is planned, which is long before their requests go
// out, so a tree that is too large is refused quickly.
const mostSteps = mostRequests

var errTooManySteps = errors.New("too many steps")

// treeSize counts every step of each run, and a step with each once more for each further element.
type treeSize struct {
	steps      int
	lastTicket int64
}

// checkSize counts the tickets that were added since its last call.
func (p *play) checkSize() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	rows, err := p.driver.Client.Query(`SELECT id, effect_type, idempotency_key FROM outbox WHERE id > ? ORDER BY id`, p.size.lastTicket)
	if err != nil {
		return fmt.Errorf("count the steps: %w", err)
	}
	defer rows.Close()
	for rows.Next() {
		var t outbox.Ticket
		if err := rows.Scan(&t.ID, &t.EffectType, &t.Key); err != nil {
			return fmt.Errorf("count the steps: %w", err)
		}
		p.size.lastTicket = t.ID
		p.size.steps += len(p.workflow(t.EffectType).Steps) // none, unless the ticket starts a run
		if ref := refOf(t); ref.Item > 0 && !ref.Undo {
			p.size.steps++
		}
	}
	if err := rows.Err(); err != nil {
		return fmt.Errorf("count the steps: %w", err)
	}
	if p.size.steps > mostSteps {
		return errTooManySteps
	}
	return nil
}
