package runview

import (
	"errors"
	"fmt"

	"comanda/store/outbox"
	"comanda/store/runs"
)

// Found is what an id or a key leads to. At most one of its pointers is set.
type Found struct {
	Run     *Run
	Pending *Pending
	Pruned  *outbox.PrunedKey
	Why     string // why there is no Run, in a sentence
}

// Pending is the ticket of a workflow that has not started its run. The run will have its id.
type Pending struct {
	ID           int64  `json:"id"`
	Key          string `json:"idempotency_key"`
	Workflow     string `json:"workflow"`
	AggregateID  string `json:"aggregate_id"`
	State        string `json:"state"`         // always NotStarted
	TicketStatus string `json:"ticket_status"` // the run starts by itself only if this is pending or processing
	Summary      string `json:"summary"`
	Advice       string `json:"advice,omitempty"`
}

// Find looks for the run with an id.
func Find(tx *outbox.Tx, id int64) (Found, error) {
	t, err := tx.LightTicket(id)
	if errors.Is(err, outbox.ErrNotFound) {
		return Found{Why: fmt.Sprintf("there is no run %d; one that was pruned is still known by its key", id)}, nil
	}
	if err != nil {
		return Found{}, err
	}
	return findByTicket(tx, t)
}

// FindByKey looks for the run with an idempotency key. The first key of a chain finds its newest run.
func FindByKey(tx *outbox.Tx, key string) (Found, error) {
	run, err := runs.In(tx).RunByKey(key)
	if errors.Is(err, outbox.ErrNotFound) {
		return findWithoutRun(tx, key)
	}
	if err != nil {
		return Found{}, err
	}
	whole, err := Read(tx, run.ID)
	return Found{Run: &whole}, err
}

// Completed is what FindByKey finds of a run that has completed, made from its story without a read.
func Completed(story runs.RunStory) Found {
	r := fromStory(story)
	r.Summary = r.ending() + r.notes()
	return Found{Run: &r}
}

// FindRecipient is FindByKey for a signal or a cancellation, which goes on to the newest rerun.
func FindRecipient(tx *outbox.Tx, key string) (Found, error) {
	for {
		found, err := FindByKey(tx, key)
		if err != nil {
			return Found{}, err
		}
		if found.Run == nil || found.Run.RerunAs == "" {
			return found, nil
		}
		key = found.Run.RerunAs
	}
}

func findWithoutRun(tx *outbox.Tx, key string) (Found, error) {
	tickets, err := tx.Tickets(outbox.TicketFilter{Key: key, Brief: true})
	if err != nil {
		return Found{}, err
	}
	if len(tickets) > 0 {
		return findByTicket(tx, tickets[0])
	}
	none := Found{Why: "no run has this key"}
	pruned, err := tx.PrunedTicket(key)
	if err != nil {
		return Found{}, err
	}
	if pruned == nil {
		return none, nil
	}
	if pruned.Status == outbox.StatusDiscarded { // its type is not kept
		return Found{Pruned: pruned, Why: "the ticket with this key was discarded and pruned: it has started no run, and the key starts none"}, nil
	}
	wasRun, err := isWorkflow(tx, pruned.EffectType)
	if err != nil {
		return Found{}, err
	}
	if !wasRun {
		return none, nil
	}
	why := fmt.Sprintf("the run of %s with this key has ended, and was pruned with its state and results; the key starts no run again", pruned.EffectType)
	return Found{Pruned: pruned, Why: why}, nil
}

func findByTicket(tx *outbox.Tx, t outbox.Ticket) (Found, error) {
	run, err := runs.In(tx).RunOfTicket(t.ID)
	if errors.Is(err, outbox.ErrNotFound) {
		return findPending(tx, t)
	}
	if err != nil {
		return Found{}, err
	}
	if run.ID != t.ID {
		return Found{Why: fmt.Sprintf("ticket %d is no run: it is a step of run %d", t.ID, run.ID)}, nil
	}
	whole, err := Read(tx, run.ID)
	return Found{Run: &whole}, err
}

func findPending(tx *outbox.Tx, t outbox.Ticket) (Found, error) {
	startsRun, err := isWorkflow(tx, t.EffectType)
	if err != nil {
		return Found{}, err
	}
	if !startsRun {
		return Found{Why: fmt.Sprintf("ticket %d is no run: comanda has never been started with a workflow called %.100q", t.ID, t.EffectType)}, nil
	}
	p := Pending{ID: t.ID, Key: t.Key, Workflow: t.EffectType, AggregateID: t.AggregateID, State: NotStarted, TicketStatus: t.Status}
	p.Summary, p.Advice, err = explainPending(tx, t)
	return Found{Pending: &p, Why: p.Summary}, err
}

func isWorkflow(tx *outbox.Tx, name string) (bool, error) {
	definition, err := runs.In(tx).Workflow(name)
	return definition.Name != "", err
}
