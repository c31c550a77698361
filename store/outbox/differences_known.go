package outbox

// The members of Difference.Known for tickets and reruns; runs.KnownRun is another. They hold no payload and no sentence, since a customer who is forgotten
// later must leave nothing here. Times are Unix milliseconds.

// KnownTicket is how a ticket stood in the replaced file. An unfinished run is known by the ticket that started it.
type KnownTicket struct {
	EffectType  string    `json:"effect_type"`
	AggregateID string    `json:"aggregate_id"`
	Status      string    `json:"status"`
	ByHand      bool      `json:"by_hand,omitempty"`  // it was done, by an operator's word
	Rejected    bool      `json:"rejected,omitempty"` // it is a step that its service has rejected
	Cause       CauseCode `json:"cause,omitempty"`
	EndedAt     int64     `json:"ended_at,omitempty"`
}

// KnownUnread is why a part of the replaced file could not be compared.
type KnownUnread struct {
	Error string `json:"error"`
}

// KnownRerun is a rerun that only the replaced file has.
type KnownRerun struct {
	Workflow    string `json:"workflow"`
	AggregateID string `json:"aggregate_id"`
	Key         string `json:"key"`             // of the rerun
	State       string `json:"state,omitempty"` // a workflow.State, or "" if it had not started
	AddedAt     int64  `json:"added_at"`
}
