package outbox

import (
	"bytes"
	"encoding/json"
	"fmt"

	"comanda/store/internal/engine"
)

// Letter is the request to a target, as it was frozen with the ticket's first attempt. The same letter goes out at every
// try. It holds no credential.
type Letter struct {
	Key  string `json:"-"` // the idempotency key in its form for the wire
	Body []byte `json:"-"`

	Method   string            `json:"method"`
	URL      string            `json:"url"` // without the query, which may hold a secret
	Header   map[string]string `json:"header"`
	Mapped   bool              `json:"mapped,omitempty"`    // its body is in a vendor's own format
	Own      bool              `json:"own_place,omitempty"` // its path names the ticket's payment or article
	Restocks bool              `json:"restocks,omitempty"`  // it is a refund that puts its goods back into stock
	For      string            `json:"for"`                 // the target's address when it was frozen

	// PayloadHeader has the headers whose values are the payload's. They are sent as they are, while {key} in Header is filled in.
	PayloadHeader map[string]string `json:"payload_header,omitempty"`
}

// HasLetterData selects the tickets whose frozen letter holds something of their payload. A private body stands elsewhere.
const HasLetterData = `(wire_body IS NOT NULL OR coalesce(wire_head, '') LIKE '%"payload_header":%')`

// Outgoing is a ticket as a target's client sees it, to make its letter or to look it up.
type Outgoing struct {
	Work
	LedgerType string // the effect's name in the ledger
	CreatedAt  int64  // Unix milliseconds
	SaleRefs   string // the vendor's ids of its order, as a JSON object; "" if it names none
	Goods      string // the goods of a refund or a release as a JSON object, which the shop's layer adds; or ""
	Shop       string // see Tx.Shop
	Retired    int    // how many keys of this ticket were retired; each makes the next key another one
	Key        string // of its frozen letter; "" before the first send
	FrozenFor  string // Letter.For of that letter
	WentOut    bool   // a send of it is in doubt, or its effect is in the ledger
	Receipt    string // the target's own id of the effect, if an answer to this key has named one
	Private    string // the members that were added to Payload and are personal data, as a JSON object; "" without any
}

// Refs are the vendor's ids for a ticket: its order's, and over them those in its payload. None is "".
func (o Outgoing) Refs() map[string]string {
	var own struct{ Refs json.RawMessage }
	_ = json.Unmarshal([]byte(o.Payload), &own) // a payload need not name any
	refs := map[string]string{}
	for _, text := range [][]byte{[]byte(o.SaleRefs), own.Refs} {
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
const LastReceipt = `coalesce((SELECT receipt FROM attempts WHERE ` + UnderKey + ` AND +receipt <> '' ORDER BY ` + engine.Sorted + `id DESC LIMIT 1), '')`

const sqlOutgoing = `SELECT aggregate_id, payload, idempotency_key, created_at, ` + orderRefs + `, coalesce(wire_key, ''),
	coalesce(json_extract(wire_head, '$.for'), ''), coalesce((` + SQLShop + `), ''), (SELECT count(*) FROM retired_keys WHERE ticket_id = $1),
	` + LastReceipt + `, EXISTS (` + sqlHasUnknown + `) OR EXISTS (SELECT 1 FROM ledger WHERE effect_key = idempotency_key),
	` + orderPrivate + ` FROM outbox WHERE id = $1`

// Outgoing reads a ticket for its target's client, or returns ErrNotFound.
func (tx *Tx) Outgoing(ticket int64, ledgerType string) (Outgoing, error) {
	o := Outgoing{LedgerType: ledgerType}
	found, err := tx.sql.Find(tx.db.orders.Fill(sqlOutgoing), []any{ticket}, &o.OrderID, &o.Payload, &o.EffectKey, &o.CreatedAt, &o.SaleRefs, &o.Key, &o.FrozenFor, &o.Shop, &o.Retired, &o.Receipt, &o.WentOut, &o.Private)
	o.Payload = withPrivate(o.Payload, o.Private)
	if err != nil {
		return o, err
	}
	if !found {
		return o, ErrNotFound
	}
	return o, nil
}

const (
	sqlFrozen = `SELECT coalesce(wire_key, ''), coalesce(wire_body, apart.body), coalesce(wire_head, '{}'), apart.body IS NOT NULL OR ` + orderPrivate + ` <> ''
	FROM outbox LEFT JOIN private_letters AS apart ON apart.ticket_id = id WHERE id = $1 AND status = 'processing' AND claim_token = $2`
	// The trigger outbox_wire_is_frozen guards the letter from then on.
	sqlFreeze = `UPDATE outbox SET wire_key = $2, wire_body = $3, wire_head = $4 WHERE id = $1`
)

// freeze returns the letter that a claimed ticket must send: the frozen one, or b's if none was frozen for this address.
// ours is false if the claim has lost the ticket.
func (tx *Tx) freeze(b Begin) (l Letter, ours bool, err error) {
	var was Letter
	var head []byte
	var private bool
	ours, err = tx.sql.Find(tx.db.orders.Fill(sqlFrozen), []any{b.Ticket, b.Token}, &was.Key, &was.Body, &head, &private)
	if err != nil {
		return Letter{}, false, err
	}
	if !ours {
		return Letter{}, false, nil
	}
	l = b.Letter
	if b.Kind == "lookup" {
		if was.Key != "" {
			err = json.Unmarshal(head, &was)
			return was, true, err
		}
		// The look-up of a presumed send fixes only the key: a vendor may refuse the facts for a letter once it has refunded.
		n, err := tx.sql.Exec(sqlTakeKey, b.Ticket, l.Key)
		return l, n > 0, err
	}
	atMostKey := was.Body == nil && string(head) == "{}"
	if was.Key == "" || atMostKey { // no letter is frozen yet
		return tx.writeLetter(b, l, private)
	}
	if err := json.Unmarshal(head, &was); err != nil {
		return was, true, err
	}
	if was.For == b.Address {
		return was, true, nil
	}
	// The target has a new address. The letter keeps its key and body, unless it is surely unsent and a vendor's format
	// asks for a new one.
	inDoubt, err := tx.HasUnknown(b.Ticket)
	if err != nil {
		return l, true, err
	}
	hasNoNewLetter := l.Key == ""
	inOwnFormat := !was.Mapped && !l.Mapped
	if inDoubt || hasNoNewLetter || inOwnFormat {
		l.Key, l.Body, l.Restocks = was.Key, was.Body, was.Restocks
	}
	if inDoubt || hasNoNewLetter {
		l.PayloadHeader = was.PayloadHeader
	}
	return tx.writeLetter(b, l, private)
}

// writeLetter freezes l for b's address, and returns as freeze does. A private body is kept apart from the ticket's row.
func (tx *Tx) writeLetter(b Begin, l Letter, private bool) (frozen Letter, ours bool, err error) {
	l.For = b.Address
	head, _ := json.Marshal(l) // texts always can be
	body := l.Body
	if private {
		if err := tx.freezeApart(b.Ticket, l.Body); err != nil {
			return l, true, err
		}
		body = nil
	}
	n, err := tx.sql.Exec(sqlFreeze, b.Ticket, l.Key, body, string(head))
	return l, n > 0, err
}

const sqlThaw = `UPDATE outbox SET wire_head = json_set(wire_head, '$.for', '') WHERE id = $1 AND wire_head IS NOT NULL AND NOT EXISTS (` + sqlWasSent + `)`

// Thaw has a letter that the target has never read made anew, so that mended settings count.
func Thaw(tx *Tx, ticket int64) error {
	_, err := tx.sql.Exec(sqlThaw, ticket)
	return err
}
