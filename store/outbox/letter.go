package outbox

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"

	"comanda/store/db"
)

// Request is the request to a target, as it was frozen with the ticket's first attempt. The same letter goes out at every
// try. It holds no credential.
type Request struct {
	Key  string `json:"-"` // the idempotency key in its form for the wire
	Body []byte `json:"-"`

	Method   string            `json:"method"`
	URL      string            `json:"url"` // without the query, which may hold a secret; stored as EncryptURL makes it
	Header   map[string]string `json:"header"`
	Mapped   bool              `json:"mapped,omitempty"`    // its body is in a vendor's own format
	Own      bool              `json:"own_place,omitempty"` // its path names the ticket's payment or article
	Restocks bool              `json:"restocks,omitempty"`  // it puts its goods back into stock through their order
	For      string            `json:"for"`                 // the target's address when it was frozen

	// Query has the parameters of the address that hold the ticket's values, escaped. The others are added at each send.
	Query string `json:"query,omitempty"`

	// PayloadHeader has the headers whose values are the payload's. They are sent as they are, while {key} in Header is filled in.
	PayloadHeader map[string]string `json:"payload_header,omitempty"`

	// Attempt is not frozen. The relay sets it for each send: 1, and one more for each try that has used up retry budget.
	Attempt int `json:"-"`
	// AggregateID is not frozen either. It is the ticket's, for a function.
	AggregateID string `json:"-"`
	// WantsResult is not frozen either. It asks for Reply.Result, which only a step of a workflow needs.
	WantsResult bool `json:"-"`
	// TrimsResult is not frozen either. It is as in Outgoing.
	TrimsResult bool `json:"-"`
	// IsUndo is not frozen either. It says that the letter compensates a step of a workflow.
	IsUndo bool `json:"-"`
	// Traceparent is not frozen either. It is sent as that header, unless it is "" or the letter has its own.
	Traceparent string `json:"-"`
}

// HasLetterData selects the tickets whose frozen letter holds something of their payload. A private body stands elsewhere.
const HasLetterData = `(wire_body IS NOT NULL OR coalesce(wire_head, '') LIKE '%"payload_header":%')`

// ErasedHead is the column wire_head of a ticket whose letter is erased. It keeps the address, and the mark that hasLostHeaders reads.
const ErasedHead = `json_set(CASE WHEN wire_head LIKE '%payload_header":%' THEN '{"lost_payload_header":true}' ELSE '{}' END,
	'$.for', coalesce(json_extract(wire_head, '$.for'), ''))`

// hasLostHeaders selects the tickets whose payload headers are erased, so that no lookup can ask the account of their send.
const hasLostHeaders = `coalesce(wire_head, '') LIKE '%"lost_payload_header":%'`

// Outgoing is a ticket as a target's client sees it, to make its letter or to look it up.
type Outgoing struct {
	Work
	LedgerType string // the effect's name in the ledger
	CreatedAt  int64  // Unix milliseconds
	SaleRefs   string // the vendor's ids of its order, as a JSON object; "" if it names none
	Goods      string // the goods of a refund or a release as a JSON object, which the shop's layer adds; or ""
	Article    string // the article of a movement of stock with its names at the target, likewise
	Shop       string // see Tx.Shop
	Retired    int    // how many keys of this ticket were retired; each makes the next key another one
	Key        string // of its frozen letter; "" before the first send
	FrozenFor  string // Letter.For of that letter
	WentOut    bool   // a send of it is in doubt, or its effect is in the ledger
	Receipt    string // the target's own id of the effect, if an answer to this key has named one
	Private    string // the members that were added to Payload and are personal data, as a JSON object; "" without any
	// StepOrderID is the member order_id, as JSON, in the payload of the step that this ticket undoes with the default payload. It
	// takes the place of the aggregate under that name. It is "" for any other ticket.
	StepOrderID string

	FrozenRestocks bool // Letter.Restocks of its frozen letter
	FrozenIsStale  bool // a person's retry has asked for a letter by today's settings in its place
	TrimsResult    bool // the relay keeps a part of this step's result, which may therefore have up to workflow.MaxResponse bytes

	privatePayload string // of a step: it takes the place of the payload in its row
	wireHead       string // the column of that name; "" before the first send
}

// StoredRequest returns the frozen letter without its key and body, and false if the ticket has none or has lost it to pruning.
func (o Outgoing) StoredRequest() (l Request, isStored bool) {
	err := json.Unmarshal([]byte(o.wireHead), &l)
	return l, err == nil && l.Method != ""
}

// Refs are the vendor's ids for a ticket: its order's, and over them those in its payload. None is "".
func (o Outgoing) Refs() map[string]string {
	var own struct{ Refs json.RawMessage }
	_ = json.Unmarshal([]byte(o.Payload), &own) // a payload need not name any
	refs := map[string]string{}
	for _, text := range [][]byte{[]byte(o.SaleRefs), own.Refs} {
		if len(text) == 0 {
			continue
		}
		var some map[string]any
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		_ = d.Decode(&some)
		for name, value := range some {
			switch value.(type) {
			case string, json.Number:
				if value != "" {
					refs[name] = fmt.Sprint(value)
				}
			}
		}
	}
	return refs
}

// LastReceipt is Outgoing.Receipt for ticket $1, by attempts_ticket_id.
const LastReceipt = `coalesce((SELECT receipt FROM attempts WHERE ` + UnderKey + ` AND +receipt <> '' ORDER BY ` + db.Sorted + `id DESC LIMIT 1), '')`

// For an EXISTS, PostgreSQL might hash the whole table.
const outgoingColumns = `created_at, ` + orderRefs + `, coalesce(wire_key, ''),
	coalesce(json_extract(wire_head, '$.for'), ''), coalesce((` + SQLShop + `), ''), (SELECT count(*) FROM retired_keys WHERE ticket_id = outbox.id),
	coalesce((SELECT receipt FROM attempts WHERE ticket_id = outbox.id AND +receipt <> ''
		AND seq > coalesce((SELECT max(seq) FROM retired_keys WHERE ticket_id = outbox.id), -1) ORDER BY ` + db.Sorted + `id DESC LIMIT 1), ''),
	coalesce((SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsUnknown + ` LIMIT 1), (SELECT 1 FROM ledger WHERE effect_key = idempotency_key), 0) = 1,
	json_extract(wire_head, '$.restocks') IS NOT NULL, json_extract(wire_head, '$.stale') IS NOT NULL, coalesce(wire_head, ''),
	` + orderPrivate + `, ` + PrivatePayload

const sqlOutgoing = `SELECT id, aggregate_id, payload, idempotency_key, ` + outgoingColumns + ` FROM outbox WHERE ` + isAmong + ` ORDER BY id`

// fields are the places of outgoingColumns.
func (o *Outgoing) fields() []any {
	return []any{&o.CreatedAt, &o.SaleRefs, &o.Key, &o.FrozenFor, &o.Shop, &o.Retired, &o.Receipt, &o.WentOut, &o.FrozenRestocks, &o.FrozenIsStale,
		&o.wireHead, &o.Private, &o.privatePayload}
}

// Outgoing is Outgoings for one ticket, or returns ErrNotFound.
func (tx *Tx) Outgoing(ticket int64, ledgerType string) (Outgoing, error) {
	all, err := tx.Outgoings([]int64{ticket})
	o, found := all[ticket]
	o.LedgerType = ledgerType
	if err != nil {
		return o, err
	}
	if !found {
		return o, ErrNotFound
	}
	return o, nil
}

// Outgoings reads tickets for their target's client, by id. The caller adds LedgerType.
func (tx *Tx) Outgoings(tickets []int64) (map[int64]Outgoing, error) {
	all, err := tx.readOutgoings(tickets)
	for id, o := range all {
		o.Payload = cmp.Or(o.privatePayload, WithPrivate(o.Payload, o.Private))
		all[id] = o
	}
	return all, err
}

func (tx *Tx) readOutgoings(tickets []int64) (map[int64]Outgoing, error) {
	if tx.claiming.hasRead(tickets) {
		return only(tickets, tx.claiming.outgoing), nil
	}
	return readByID(tx, sqlOutgoing, tickets, func(o *Outgoing) []any {
		return append([]any{&o.AggregateID, &o.Payload, &o.EffectKey}, o.fields()...)
	})
}

const sqlThaw = `UPDATE outbox SET wire_head = json_set(wire_head, '$.for', '') WHERE id = $1 AND wire_head IS NOT NULL AND NOT EXISTS (` + sqlWasSent + `)`

// Thaw has a letter that the target has never read made anew, so that mended settings count.
func Thaw(tx *Tx, ticket int64) error {
	_, err := tx.sql.Exec(sqlThaw, ticket)
	return err
}

const sqlMarkStale = `UPDATE outbox SET wire_head = json_set(wire_head, '$.stale', 'yes') WHERE id = $1 AND wire_head IS NOT NULL`

// markStale asks for a new letter in place of one that the target may have read. A person's act may come from a process
// without settings, so the relay makes that letter before the next send, and letterOf decides on its key.
func (tx *Tx) markStale(ticket int64) error {
	_, err := tx.sql.Exec(sqlMarkStale, ticket)
	return err
}
