package outbox

// The members of Difference.Known for tickets and reruns; runs.KnownRun is another. They hold no payload and no sentence, since a customer who is forgotten
// later must leave nothing here. Times are Unix milliseconds.

// KnownTicket is how a ticket stood in the replaced file. An unfinished run is known by the ticket that started it.
type KnownTicket struct {
	EffectType  string    `json:"effect_type"`
	AggregateID string    `json:"aggregate_id"`
	Status      string    `json:"status"`
	ByHand      bool      `json:"by_hand,omitempty"`     // it was done, by an operator's word
	Rejected    bool      `json:"rejected,omitempty"`    // it is a step that its service has rejected
	Unsent      bool      `json:"unsent,omitempty"`      // it is a step that was discarded, and had not happened
	HTTPStatus  int       `json:"http_status,omitempty"` // of a rejection
	Cause       CauseCode `json:"cause,omitempty"`
	EndedAt     int64     `json:"ended_at,omitempty"`
}

// KnownUnread is why a part of the replaced file could not be compared.
type KnownUnread struct {
	Error string `json:"error"`
}

// KnownAct is a line of the replaced file's operator log. Of a customer it has only the id, by which forgetting finds it.
type KnownAct struct {
	Line       int64      `json:"line"` // its id there
	At         int64      `json:"at"`
	Who        string     `json:"who"`
	Action     string     `json:"action"`
	Code       ActionCode `json:"code,omitempty"`
	Subject    string     `json:"subject,omitempty"`     // it names a ticket or a run by its key
	CustomerID string     `json:"customer_id,omitempty"` // in place of Subject
	Detail     string     `json:"detail,omitempty"`      // only of an act on the shop's own set-up, articles or totals
	Args       Args       `json:"args,omitempty"`        // of that detail

	AtTill *KnownTillAct `json:"at_till,omitempty"` // in place of all but At and Who, for a row of the till's journal
}

// KnownTillAct is an act on a drawer, or a delivery.
type KnownTillAct struct {
	Kind     string `json:"kind"` // float, in, out, closing or delivery
	Till     string `json:"till"`
	Amount   string `json:"amount"`
	Currency string `json:"currency"`
}

// KnownErased is a row of the restored file that was erased in the replaced one.
type KnownErased struct {
	Row string `json:"row"`          // order, ticket, delivery, refusal or account
	ID  string `json:"id,omitempty"` // an order's id, a ticket's key or a number; an account has none
}

// KnownRerun is a rerun that only the replaced file has.
type KnownRerun struct {
	Workflow    string `json:"workflow"`
	AggregateID string `json:"aggregate_id"`
	Key         string `json:"key"`             // of the rerun
	State       string `json:"state,omitempty"` // a workflow.State, or "" if it had not started
	AddedAt     int64  `json:"added_at"`
}
