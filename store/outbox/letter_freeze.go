package outbox

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/store/db"
)

// A ticket's letter is frozen with its first attempt. The trigger outbox_wire_is_frozen guards it from then on.

// frozen is what a ticket's row holds of its letter.
type frozen struct {
	token      string // of the claim that has the ticket; "" if none does
	key        string
	body, head []byte
	private    bool // its body is kept apart from the row
}

const (
	frozenColumns = `CASE status WHEN 'processing' THEN coalesce(claim_token, '') ELSE '' END, coalesce(wire_key, ''),
	coalesce(wire_body, apart.body), coalesce(wire_head, '{}'), apart.body IS NOT NULL OR ` + orderPrivate + ` <> ''`
	withLettersApart = `outbox LEFT JOIN private_letters AS apart ON apart.ticket_id = id`
	sqlFrozen        = `SELECT id, ` + frozenColumns + ` FROM ` + withLettersApart + ` WHERE ` + isAmong + ` ORDER BY id`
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
	Stale string `json:"stale"` // set by markStale, and gone with the next letter
}

// freezing is the letter that an attempt must send, and how much of it the ticket's row still lacks.
type freezing struct {
	ticket      int64
	letter      Request
	target, url string // as in Begin
	lacks       lack
	private     bool

	needsNewKey bool // nothing is frozen: the ticket's key must be retired first
}

type lack int

const (
	lacksNothing lack = iota
	lacksKey
	lacksLetter
)

// letterOf chooses the letter of an attempt: the frozen one, or b's if none was frozen for this address or the frozen one
// is stale. It only reads.
func (tx *Tx) letterOf(b Begin, row frozen, delivery DeliveryMode) (freezing, error) {
	fresh := freezing{ticket: b.Ticket, letter: b.Letter, target: b.Target, url: b.URL, lacks: lacksLetter, private: row.private}
	// The look-up of a presumed send fixes only the key: a vendor may refuse the facts for a letter once it has refunded.
	if b.Kind == "lookup" && row.key == "" {
		fresh.lacks = lacksKey
		return fresh, nil
	}
	fresh.letter.For = b.Address
	atMostKey := row.body == nil && string(row.head) == "{}"
	if b.Kind != "lookup" && (row.key == "" || atMostKey) { // no letter is frozen yet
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
	unchanged := freezing{ticket: b.Ticket, letter: was}
	isStale := head.Stale != ""
	if b.Kind == "lookup" || (was.For == b.Address && !isStale) {
		return unchanged, nil
	}

	inDoubt, err := tx.HasUnknown(b.Ticket)
	if err != nil {
		return freezing{}, err
	}
	hasNoNewLetter := fresh.letter.Key == ""
	// A doubt can have come since the retry, by a restore or by a change of the delivery mode.
	mayReplace := isStale && !hasNoNewLetter && (delivery == AtLeastOnce || !inDoubt)
	if mayReplace {
		// A service that has stored the key with the old body may refuse another body, or repeat its old response.
		fresh.needsNewKey = delivery == ExactlyOnce && !bytes.Equal(fresh.letter.Body, was.Body)
		fresh.letter.Key = was.Key
		return fresh, nil
	}
	if was.For == b.Address {
		return unchanged, nil
	}

	// The target has a new address. The letter keeps its key and body, unless it is surely unsent and a vendor's format
	// asks for a new one.
	l := &fresh.letter
	inOwnFormat := !was.Mapped && !l.Mapped
	if inDoubt || hasNoNewLetter || inOwnFormat {
		l.Key, l.Body, l.Restocks = was.Key, was.Body, was.Restocks
	}
	if inDoubt || hasNoNewLetter {
		l.PayloadHeader = was.PayloadHeader
	}
	if delivery == AtLeastOnce {
		l.Key = was.Key
	}
	return fresh, nil
}

// Each row of $1 is a ticket's key, its head, and the place and length of its body in a blob, since JSON can't hold the
// bodies. That blob's argument stands between the two halves.
const (
	setLetter = `(wire_key, wire_head, wire_body) = (SELECT value ->> 0, value ->> 1, CASE WHEN CAST(value ->> 3 AS INT) >= 0 THEN substr(`
	endLetter = `/*SQLite*/ /*PostgreSQL ::bytea*/, CAST(value ->> 2 AS INT), CAST(value ->> 3 AS INT)) END` + db.OfOwnRow
	sqlFreeze = `UPDATE outbox SET ` + setLetter + `$2` + endLetter
)

// freeze writes what the rows lack of their letters.
func (tx *Tx) freeze(all []freezing) error {
	rows := map[int64][]string{}
	bodies := []byte{0} // SQLite would take the part of an empty blob for NULL
	for _, f := range all {
		if f.lacks == lacksKey {
			if err := tx.changeAll(1, sqlTakeKey, f.ticket, f.letter.Key); err != nil {
				return err
			}
		}
		if f.lacks != lacksLetter {
			continue
		}
		body := f.letter.Body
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
		head := storedHead(f.letter, f.target, f.url)
		rows[f.ticket] = []string{f.letter.Key, head, strconv.Itoa(len(bodies) + 1), strconv.Itoa(length)}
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
