package handlers

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/labstack/echo/v4"

	"comanda/handlers/order"
	"comanda/handlers/strictjson"
	"comanda/store"
)

// postTicket is POST /api/tickets: 201 with a new ticket, 200 with the same one as it stands now, and 409 if its key
// belongs to another.
func (s *Server) postTicket(c echo.Context) error {
	asked, err := s.readTicket(c)
	if err != nil {
		return err
	}
	if err := s.checkTicket(asked); err != nil {
		return err
	}
	var t ticketStory
	var added bool
	var decided string
	err = s.opt.DB.Accept(c.Request().Context(), func(tx *store.Tx) (err error) {
		if decided, err = otherwiseDecided(tx, asked); err != nil || decided != "" {
			return err
		}
		if t.Ticket, added, err = tx.AddTicket(asked, who(c)); err == nil {
			err = t.read(tx, t.ID)
		}
		return err
	})
	switch {
	case errors.Is(err, store.ErrUnpaid), errors.Is(err, store.ErrAtTill), errors.Is(err, store.ErrForwarded), errors.Is(err, store.ErrReport):
		return refusalProblem("done", err.Error())
	case err != nil:
		return err
	case decided != "":
		return refusalProblem("done", "this order was decided as "+decided+", and an order is refunded or delivered, never both: see to it by hand")
	case added:
		return writeJSON(c, http.StatusCreated, t)
	case !sameTicket(asked, t.Ticket) || !sameTime(asked, t.Ticket, s.opt.DB.Now()):
		return refusalProblem(t.Status, fmt.Sprintf("ticket %d has this key and other content: a new ticket needs a key of its own", t.ID))
	}
	return ok(c, t, nil)
}

// otherwiseDecided is the decision on a ticket's order if the ticket would contradict it, or "".
func otherwiseDecided(tx *store.Tx, t store.NewTicket) (string, error) {
	o, _, err := tx.Order(t.OrderID)
	against := map[string]string{store.LedgerRefund: store.TicketInventorySync, store.LedgerInventory: store.TicketIssueRefund}
	if against[o.Decision] != t.EffectType {
		return "", err
	}
	if sale, atTill, err := tx.TillEntry(t.OrderID); err != nil || atTill && sale.OrderID == t.OrderID {
		return "", cmp.Or(err, store.ErrAtTill)
	}
	return o.Decision, err
}

// ticketFields are the columns of the outbox that a program fills.
var ticketFields = []string{"aggregate_id", "effect_type", "idempotency_key", "payload"}

// readTicket reads a new ticket. Its payload is JSON, or in a string the text of JSON, as the API shows it.
func (s *Server) readTicket(c echo.Context) (t store.NewTicket, err error) {
	body, err := readJSON(c.Request())
	if err != nil {
		return t, err
	}
	fields, err := readObject(body, append(ticketFields, "not_before")...)
	if err != nil {
		return t, err
	}
	if t.NotBefore, err = readNotBefore(fields["not_before"]); err != nil {
		return t, err
	}
	delete(fields, "not_before")
	if !slices.Equal(slices.Sorted(maps.Keys(fields)), ticketFields) || c.QueryString() != "" {
		return t, badRequest("give exactly these fields, and no query: " + strings.Join(ticketFields, ", ") + "; not_before is optional")
	}
	if _, isText := fields["payload"].(string); !isText {
		var raw struct{ Payload json.RawMessage }
		var compact bytes.Buffer
		_ = json.Unmarshal(body, &raw) // a failure leaves the payload empty, which is refused
		_ = json.Compact(&compact, raw.Payload)
		if fields["payload"] = compact.String(); s.isVerbatim(fmt.Sprint(fields["effect_type"])) {
			fields["payload"] = string(raw.Payload)
		}
	}
	for i, into := range []*string{&t.OrderID, &t.EffectType, &t.Key, &t.Payload} {
		if *into, _ = fields[ticketFields[i]].(string); *into == "" {
			return t, badRequest(fmt.Sprintf("%q must be a string that is not empty", ticketFields[i]))
		}
	}
	return t, nil
}

// readNotBefore reads the time that a ticket waits for; without one it is zero.
func readNotBefore(value any) (at time.Time, err error) {
	if value == nil {
		return at, nil
	}
	text, _ := value.(string)
	if at, err = time.Parse(time.RFC3339, strings.ToUpper(text)); err != nil {
		return at, badRequest(`not_before must be a time with its zone, such as "2030-01-31T09:00:00-06:00"`)
	}
	if _, err := (store.NewTicket{NotBefore: at}).NotBeforeMS(); err != nil {
		return at, badRequest(err.Error())
	}
	return at, nil
}

func (s *Server) isVerbatim(effectType string) bool {
	return s.opt.Verbatim != nil && s.opt.Verbatim(effectType)
}

// checkTicket refuses a ticket that could only go to review.
func (s *Server) checkTicket(t store.NewTicket) error {
	if t.EffectType == store.TicketPartRefund {
		return badRequest("a part refund is weighed against its order: POST /api/orders/{id}/refunds")
	}
	if err := store.CheckEffectName(t.EffectType); err != nil {
		return badRequest(err.Error())
	}
	if _, known := s.opt.LedgerTypes[t.EffectType]; !known {
		return badRequest(fmt.Sprintf("there is no effect_type %.50q: take one of %s, or add an [effect.NAME] to the settings",
			t.EffectType, strings.Join(slices.Sorted(maps.Keys(s.opt.LedgerTypes)), ", ")))
	}
	if fault := order.CheckID("aggregate_id", t.OrderID); fault != "" {
		return badRequest(fault)
	}
	switch _, err := strictjson.Object([]byte(t.Payload)); {
	case s.isVerbatim(t.EffectType) && !json.Valid([]byte(t.Payload)):
		return badRequest(`a payload in a string is read as the text of JSON, and this is none: to send a string, write "\"hello\""`)
	case err == nil, s.isVerbatim(t.EffectType):
	case store.IsOwnEffect(t.EffectType):
		return badRequest("payload must be one JSON object in which no key stands twice, unless the effect's table has verbatim = true")
	default:
		return badRequest("payload must be one JSON object in which no key stands twice")
	}
	if s.opt.CheckPayload != nil {
		if err := s.opt.CheckPayload(t.EffectType, t.Payload); err != nil {
			return badRequest(fmt.Sprintf("this is no payload for %s: %.200s", t.EffectType, err))
		}
	}
	return s.checkKey(t)
}

// longestKey is in bytes. It leaves room for the longest order id and SKU.
const longestKey = 1000

// checkKey refuses a key by which an effect would be lost or doubled: that of a later ticket of another effect, which would
// count as on the rail already, and a second key for an order's refund.
func (s *Server) checkKey(t store.NewTicket) error {
	prefix, _, _ := strings.Cut(t.Key, ":")
	switch refundKey := store.Key(store.LedgerRefund, t.OrderID); {
	case len(t.Key) > longestKey || strings.TrimSpace(t.Key) == "" || strings.ContainsFunc(t.Key, unicode.IsControl):
		return badRequest(fmt.Sprintf("idempotency_key must be visible text of at most %d bytes", longestKey))
	case strings.ContainsRune(t.Key+t.OrderID, unicode.ReplacementChar): // every half of a surrogate pair is read as this
		return badRequest("aggregate_id and idempotency_key must be valid Unicode, without half of a surrogate pair")
	case t.EffectType == store.TicketIssueRefund && t.Key != refundKey:
		return badRequest(fmt.Sprintf("an order is refunded once: the idempotency_key of this refund must be %q", refundKey))
	case prefix != s.opt.LedgerTypes[t.EffectType] && slices.Contains([]string{store.LedgerRefund, store.LedgerPartRefund, store.LedgerInventory, store.LedgerRelease}, prefix):
		return badRequest(fmt.Sprintf("keys that begin with %q are another effect's: begin this one with %q", prefix+":", s.opt.LedgerTypes[t.EffectType]+":"))
	}
	return nil
}

// sameTime takes any time for that of a ticket whose own has come, since a person may have sent it early.
func sameTime(asked store.NewTicket, t store.Ticket, now time.Time) bool {
	at, _ := asked.NotBeforeMS() // readNotBefore has checked it
	return at == t.NotBefore || t.NotBefore > 0 && t.NotBefore <= now.UnixMilli()
}

// sameTicket ignores white space and the order of a payload's members. Numbers must have the same digits.
func sameTicket(asked store.NewTicket, t store.Ticket) bool {
	value := func(text string) (v any) {
		d := json.NewDecoder(strings.NewReader(text))
		if d.UseNumber(); !json.Valid([]byte(text)) || d.Decode(&v) != nil {
			return []byte(text) // equal to no JSON value
		}
		return v
	}
	a, b := value(asked.Payload), value(t.Payload)
	return asked.OrderID == t.AggregateID && asked.EffectType == t.EffectType && reflect.DeepEqual(a, b)
}
