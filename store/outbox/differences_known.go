package outbox

// The members of Difference.Known for tickets and runs. They hold no payload and no sentence, since a customer who is forgotten
// later must leave nothing here. Times are Unix milliseconds.

// KnownTicket is how a ticket stood in the replaced file. An unfinished run is known by the ticket that started it.
type KnownTicket struct {
	EffectType  string    `json:"effect_type"`
	AggregateID string    `json:"aggregate_id"`
	Status      string    `json:"status"`
	ByHand      bool      `json:"by_hand,omitempty"` // it was done, by an operator's word
	Cause       CauseCode `json:"cause,omitempty"`
	EndedAt     int64     `json:"ended_at,omitempty"`
}

// KnownUnread is why a part of the replaced file could not be compared.
type KnownUnread struct {
	Error string `json:"error"`
}

// KnownRun is how a run stood in the replaced file.
type KnownRun struct {
	Workflow    string `json:"workflow"`
	AggregateID string `json:"aggregate_id"`
	State       string `json:"state"`               // a workflow.State
	Cancelled   bool   `json:"cancelled,omitempty"` // also if it had not ended yet
	FailedStep  string `json:"failed_step,omitempty"`
	EndedAt     int64  `json:"ended_at,omitempty"`

	OtherSteps []string `json:"other_steps,omitempty"` // that it had begun after a refresh, and that the backup's definition lacks
}

// KnownRerun is a rerun that only the replaced file has.
type KnownRerun struct {
	Workflow    string `json:"workflow"`
	AggregateID string `json:"aggregate_id"`
	Key         string `json:"key"`             // of the rerun
	State       string `json:"state,omitempty"` // a workflow.State, or "" if it had not started
	AddedAt     int64  `json:"added_at"`
}
