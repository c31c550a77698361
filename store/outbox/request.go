package outbox

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/store/db"
)

// Request is what is sent to a target, as it was frozen with the ticket's first attempt. It goes out unchanged at every
// attempt. It holds no credential.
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
	// IsUndo is not frozen either. It says that the request compensates a step of a workflow.
	IsUndo bool `json:"-"`
	// Traceparent is not frozen either. It is sent as that header, unless it is "" or the request has its own.
	Traceparent string `json:"-"`
}

// HasRequestData selects the tickets whose frozen request holds something of their payload. A private body stands elsewhere.
const HasRequestData = `(wire_body IS NOT NULL OR coalesce(wire_head, '') LIKE '%"payload_header":%')`

// ErasedHead is the column wire_head of a ticket whose request is erased. It keeps the address, and the mark that
// hasLostHeaders reads.
const ErasedHead = `json_set(CASE WHEN wire_head LIKE '%payload_header":%' THEN '{"lost_payload_header":true}' ELSE '{}' END,
	'$.for', coalesce(json_extract(wire_head, '$.for'), ''))`

// hasLostHeaders selects the tickets whose payload headers are erased, so that no lookup can ask the account of their send.
const hasLostHeaders = `coalesce(wire_head, '') LIKE '%"lost_payload_header":%'`

// Outgoing is a ticket as a target's client sees it, to make its request or to look it up.
type Outgoing struct {
	Work
	LedgerType string // the effect's name in the ledger
	CreatedAt  int64  // Unix milliseconds
	SaleRefs   string // the vendor's ids of its order, as a JSON object; "" if it names none
	Goods      string // the goods of a refund or a release as a JSON object, which the shop's layer adds; or ""
	Article    string // the article of a movement of stock with its names at the target, likewise
	Shop       string // see Tx.Shop
	Retired    int    // how many keys of this ticket were retired; each makes the next key another one
	Key        string // of its frozen request; "" before the first send
	FrozenFor  string // Request.For of that request
	WentOut    bool   // a send of it is in doubt, or its effect is in the ledger
	Receipt    string // the target's own id of the effect, if an answer to this key has named one
	Private    string // the members that were added to Payload and are personal data, as a JSON object; "" without any
	// StepOrderID is the member order_id, as JSON, in the payload of the step that this ticket undoes with the default payload. It
	// takes the place of the aggregate under that name. It is "" for any other ticket.
	StepOrderID string

	FrozenRestocks bool // Request.Restocks of its frozen request
	FrozenIsStale  bool // a person's retry has asked for a request by today's settings in its place
	TrimsResult    bool // the relay keeps a part of this step's result, which may therefore have up to workflow.MaxResponse bytes

	privatePayload string // of a step: it takes the place of the payload in its row
	wireHead       string // the column of that name; "" before the first send
}

// StoredRequest returns the frozen request without its key and body, and false if the ticket has none or has lost it to pruning.
func (o Outgoing) StoredRequest() (r Request, isStored bool) {
	err := json.Unmarshal([]byte(o.wireHead), &r)
	return r, err == nil && r.Method != ""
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

// Thaw has the relay build a request anew if the target has never read it, so that corrected settings apply.
func Thaw(tx *Tx, ticket int64) error {
	_, err := tx.sql.Exec(sqlThaw, ticket)
	return err
}

const sqlMarkStale = `UPDATE outbox SET wire_head = json_set(wire_head, '$.stale', 'yes') WHERE id = $1 AND wire_head IS NOT NULL`

// markStale asks for a new request in place of one that the target may have read. A person's act may come from a process
// without settings, so the relay makes that request before the next send, and requestOf decides on its key.
func (tx *Tx) markStale(ticket int64) error {
	_, err := tx.sql.Exec(sqlMarkStale, ticket)
	return err
}

// A ticket's request is frozen with its first attempt. The trigger outbox_wire_is_frozen guards it from then on.

// frozen is what a ticket's row holds of its request.
type frozen struct {
	token      string // of the claim that has the ticket; "" if none does
	key        string
	body, head []byte
	private    bool // its body is kept apart from the row
}

const (
	frozenColumns = `CASE status WHEN 'processing' THEN coalesce(claim_token, '') ELSE '' END, coalesce(wire_key, ''),
	coalesce(wire_body, apart.body), coalesce(wire_head, '{}'), apart.body IS NOT NULL OR ` + orderPrivate + ` <> ''`
	withPrivateRequests = `outbox LEFT JOIN private_letters AS apart ON apart.ticket_id = id`
	sqlFrozen           = `SELECT id, ` + frozenColumns + ` FROM ` + withPrivateRequests + ` WHERE ` + isAmong + ` ORDER BY id`
)

func (f *frozen) fields() []any { return []any{&f.token, &f.key, &f.body, &f.head, &f.private} }

func (tx *Tx) readFrozen(tickets []int64) (map[int64]frozen, error) {
	if tx.claiming.hasRead(tickets) {
		return only(tickets, tx.claiming.frozen), nil
	}
	return readByID(tx, sqlFrozen, tickets, (*frozen).fields)
}

// frozenHead is the column wire_head.
type frozenHead struct {
	Request
	Stale string `json:"stale"` // set by markStale, and gone with the next request
}

// freezing is the request that an attempt must send, and how much of it the ticket's row still lacks.
type freezing struct {
	ticket      int64
	request     Request
	target, url string // as in Begin
	lacks       lack
	private     bool

	needsNewKey bool // nothing is frozen: the ticket's key must be retired first
}

type lack int

const (
	lacksNothing lack = iota
	lacksKey
	lacksRequest
)

// requestOf chooses the request of an attempt: the frozen one, or b's if none was frozen for this address or the frozen one
// is stale. It only reads.
func (tx *Tx) requestOf(b Begin, row frozen, delivery DeliveryMode) (freezing, error) {
	fresh := freezing{ticket: b.Ticket, request: b.Request, target: b.Target, url: b.URL, lacks: lacksRequest, private: row.private}
	// The look-up of a presumed send fixes only the key: a vendor may refuse the facts for a request once it has refunded.
	if b.Kind == "lookup" && row.key == "" {
		fresh.lacks = lacksKey
		return fresh, nil
	}
	fresh.request.For = b.Address
	atMostKey := row.body == nil && string(row.head) == "{}"
	if b.Kind != "lookup" && (row.key == "" || atMostKey) { // no request is frozen yet
		return fresh, nil
	}
	head := frozenHead{Request: Request{Key: row.key, Body: row.body}}
	if err := json.Unmarshal(row.head, &head); err != nil {
		return freezing{}, err
	}
	was := head.Request
	if was.For == b.Address {
		var err error
		was.URL, err = decryptURL(was.URL, b.URL)
		if err != nil {
			return freezing{}, fmt.Errorf("ticket %d: %w", b.Ticket, err)
		}
	}
	unchanged := freezing{ticket: b.Ticket, request: was}
	isStale := head.Stale != ""
	if b.Kind == "lookup" || (was.For == b.Address && !isStale) {
		return unchanged, nil
	}

	inDoubt, err := tx.HasUnknown(b.Ticket)
	if err != nil {
		return freezing{}, err
	}
	hasNoNewRequest := fresh.request.Key == ""
	// A doubt can have come since the retry, by a restore or by a change of the delivery mode.
	mayReplace := isStale && !hasNoNewRequest && (delivery == AtLeastOnce || !inDoubt)
	if mayReplace {
		// A service that has stored the key with the old body may refuse another body, or repeat its old response.
		fresh.needsNewKey = delivery == ExactlyOnce && !bytes.Equal(fresh.request.Body, was.Body)
		fresh.request.Key = was.Key
		return fresh, nil
	}
	if was.For == b.Address {
		return unchanged, nil
	}

	// The target has a new address. The request keeps its key and body, unless it is surely unsent and a vendor's format
	// asks for a new one.
	r := &fresh.request
	inOwnFormat := !was.Mapped && !r.Mapped
	if inDoubt || hasNoNewRequest || inOwnFormat {
		r.Key, r.Body, r.Restocks = was.Key, was.Body, was.Restocks
	}
	if inDoubt || hasNoNewRequest {
		r.PayloadHeader = was.PayloadHeader
	}
	if delivery == AtLeastOnce {
		r.Key = was.Key
	}
	return fresh, nil
}

// Each row of $1 is a ticket's key, its head, and the place and length of its body in a blob, since JSON can't hold the
// bodies. That blob's argument stands between the two halves.
const (
	setRequest = `(wire_key, wire_head, wire_body) = (SELECT value ->> 0, value ->> 1, CASE WHEN CAST(value ->> 3 AS INT) >= 0 THEN substr(`
	endRequest = `/*SQLite*/ /*PostgreSQL ::bytea*/, CAST(value ->> 2 AS INT), CAST(value ->> 3 AS INT)) END` + db.OfOwnRow
	sqlFreeze  = `UPDATE outbox SET ` + setRequest + `$2` + endRequest
)

// freeze writes what the rows lack of their requests.
func (tx *Tx) freeze(all []freezing) error {
	rows := map[int64][]string{}
	bodies := []byte{0} // SQLite would take the part of an empty blob for NULL
	for _, f := range all {
		if f.lacks == lacksKey {
			if err := tx.changeAll(1, sqlTakeKey, f.ticket, f.request.Key); err != nil {
				return err
			}
		}
		if f.lacks != lacksRequest {
			continue
		}
		body := f.request.Body
		if f.private {
			if err := tx.freezeApart(f.ticket, body); err != nil {
				return err
			}
			body = nil
		}
		length := len(body)
		if body == nil {
			length = -1
		}
		head := storedHead(f.request, f.target, f.url)
		rows[f.ticket] = []string{f.request.Key, head, strconv.Itoa(len(bodies) + 1), strconv.Itoa(length)}
		bodies = append(bodies, body...)
	}
	if len(rows) == 0 {
		return nil
	}
	if tx.claiming.isToMark(slices.Collect(maps.Keys(rows))) {
		return tx.markBy(sqlMarkAndFreeze, db.RowsByID(rows), bodies)
	}
	return tx.changeAll(len(rows), sqlFreeze, db.RowsByID(rows), bodies)
}

// A target may keep its first answer to a key, a refusal or a 500 too (https://docs.stripe.com/api/idempotent_requests).
// Such a ticket can only go on under a new key. That is safe if no request under the old key is still running (Spent),
// and none has had an effect, which a look-up or a person must say.

// UnderKey selects the attempts of ticket $1 under its present key.
const UnderKey = `ticket_id = $1 AND seq > coalesce((SELECT max(seq) FROM retired_keys WHERE ticket_id = $1), -1)`

// The attempt that decides whether a key is spent: its newest send that the target may have read, or a later finding that it
// has failed. A function keeps the ticket's own key.
const sqlSpent = `SELECT final = 1 OR outcome IS NOT DISTINCT FROM 'rejected' AND address <> '` + InCode + `' FROM attempts WHERE ` + UnderKey + ` AND NOT ` + IsPresumed + `
	AND (final = 1 OR kind = 'send' AND coalesce(outcome, '') NOT IN ('not sent', 'not yet', 'denied', 'no place')) ORDER BY id DESC LIMIT 1`

// Spent reports whether the target has answered a ticket's present key for good.
func (tx *Tx) Spent(ticket int64) (spent bool, err error) {
	_, err = tx.sql.Find(sqlSpent, []any{ticket}, &spent)
	return spent, err
}

const (
	sqlRetireKey = `INSERT INTO retired_keys (ticket_id, wire_key, wire_body, retired_at, seq)
	SELECT id, wire_key, wire_body, $2, $3 FROM outbox WHERE id = $1 AND wire_key IS NOT NULL`
	sqlUnfreeze = `UPDATE outbox SET wire_key = NULL, wire_body = NULL, wire_head = NULL WHERE id = $1`
)

// RetireKey puts a ticket's request aside, so that its next send freezes another.
func RetireKey(tx *Tx, ticket int64) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlRetireKey, ticket, tx.now, seq); err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlUnfreeze, ticket)
	return err
}

// RetiredKey is a key under which a ticket's attempts before Seq went out.
type RetiredKey struct {
	TicketID  int64  `json:"ticket_id"`
	WireKey   string `json:"wire_key"`
	RetiredAt int64  `json:"retired_at"`
	Seq       int64  `json:"seq"`
}

const sqlRetiredKeys = `SELECT ticket_id, wire_key, retired_at, seq FROM retired_keys WHERE ticket_id = $1 ORDER BY seq`

// RetiredKeys lists a ticket's earlier keys, oldest first.
func (tx *Tx) RetiredKeys(ticket int64) ([]RetiredKey, error) {
	return db.Collect(tx.sql, sqlRetiredKeys, []any{ticket}, func(scan func(...any) error, k *RetiredKey) error {
		return scan(&k.TicketID, &k.WireKey, &k.RetiredAt, &k.Seq)
	})
}

const sqlRetiredReceipt = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND +receipt = $2 AND seq < (SELECT max(seq) FROM retired_keys WHERE ticket_id = $1)`

// OfRetiredKey reports whether a receipt was given for an earlier key of a ticket.
func (tx *Tx) OfRetiredKey(ticket int64, receipt string) (bool, error) {
	if receipt == "" {
		return false, nil
	}
	return tx.sql.Find(sqlRetiredReceipt, []any{ticket, receipt}, new(int64))
}
