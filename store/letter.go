package store

import "time"

// Letter is the request to a target: the body and the key as they were frozen with the ticket's first attempt. The same
// letter goes out at every try.
type Letter struct {
	Key  string // the idempotency key in its form for the wire
	Body []byte
}

// Outgoing is a ticket as a target's client sees it, to make its letter or to look it up.
type Outgoing struct {
	Work
	LedgerType string // the effect's name in the ledger
	Shop       string // see Tx.Shop
	Retired    int    // how many keys of this ticket were retired; each makes the next key another one
	Key        string // of its frozen letter; "" before the first send
	Receipt    string // the target's own id of the effect, if an answer to this key has named one
}

// A ticket has few retired keys, and its attempts are found by attempts_ticket_id.
const sqlOutgoing = `SELECT aggregate_id, payload, idempotency_key, coalesce(wire_key, ''), coalesce((` + sqlShop + `), ''),
	(SELECT count(*) FROM retired_keys WHERE ticket_id = $1),
	coalesce((SELECT receipt FROM attempts WHERE ` + underKey + ` AND receipt <> '' ORDER BY id DESC LIMIT 1), '')
	FROM outbox WHERE id = $1`

// Outgoing reads a ticket for its target's client, or returns ErrNotFound.
func (tx *Tx) Outgoing(ticket int64, ledgerType string) (Outgoing, error) {
	o := Outgoing{LedgerType: ledgerType}
	found, err := tx.find(sqlOutgoing, []any{ticket}, &o.OrderID, &o.Payload, &o.EffectKey, &o.Key, &o.Shop, &o.Retired, &o.Receipt)
	if err == nil && !found {
		err = ErrNotFound
	}
	return o, err
}

// Evidence is one send's finding about whether the effect happened. The relay weighs it with the findings of earlier
// sends.
type Evidence string

// The kinds of evidence.
const (
	NotSent  Evidence = "not sent" // no byte of the letter left: nothing happened
	Happened Evidence = "done"     // the target says that it did it
	Accepted Evidence = "pending"  // it has taken the letter and has not finished
	Failed   Evidence = "failed"   // it has made a record of the effect, and that has failed
	Doubtful Evidence = "unclear"  // its answer needs a person, and another send would get the same
	NotYet   Evidence = "not yet"  // 425, 429: the target has not read the letter
	Rejected Evidence = "rejected" // it says that it will not do this
	Denied   Evidence = "denied"   // 401, 403: it does not let us in
	NoPlace  Evidence = "no place" // 404, 405: there is nothing at this address
	Unknown  Evidence = "unknown"  // bytes left, and the outcome is unknown
)

// Reply is the outcome of one send.
type Reply struct {
	Evidence    Evidence
	Status      int           // the HTTP status; 0 when no answer came
	Receipt     string        // the target's own id of the effect
	Detail      string        // one sentence, without secrets, for the story of the ticket
	RetryAfter  time.Duration // how long the target asks to wait, at most 24 h; 0 when it does not
	Unreachable bool          // it counts towards the target being offline
	Replayed    bool          // the answer is marked as one that the target had stored for this key
	Final       bool          // the target has answered this key for good: a refusal, or a stored answer
}

// Knowledge is the finding of a look-up: whether the target knows a key.
type Knowledge string

// The answers to a lookup.
const (
	Found        Knowledge = "found"         // it did it
	FoundPending Knowledge = "pending"       // it has it, and has not finished
	FoundFailed  Knowledge = "failed"        // it has it, and it has failed
	Absent       Knowledge = "absent"        // it says that it never did
	CouldNotAsk  Knowledge = "could not ask" // no answer that means anything: asked again later
	Unclear      Knowledge = "unclear"       // an answer that is neither
)

// Finding is the outcome of one lookup.
type Finding struct {
	Knowledge   Knowledge
	Status      int
	Receipt     string
	Detail      string
	RetryAfter  time.Duration
	Unreachable bool
}
