package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts/ticketform"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
	"comanda/store/shop"
)

// postTicket is POST /api/tickets: 201 with a new ticket, 200 with the same one as it stands now, and 409 if its key
// belongs to another.
func (s *Service) postTicket(c echo.Context) error {
	asked, err := s.readTicket(c)
	if err != nil {
		return err
	}
	if c.QueryString() != "" {
		return problem.BadRequest("this route takes no query; POST /api/runs?wait=30s starts a run and waits for it")
	}
	stored, isNew, err := s.addTicket(c, asked, true)
	if isNew {
		return httpjson.Write(c, http.StatusCreated, stored)
	}
	return ok(c, stored, err)
}

// addTicket returns the ticket that has the key now, as the API shows it. Without needsRow, a new one may be left empty.
func (s *Service) addTicket(c echo.Context, asked outbox.NewTicket, needsRow bool) (stored any, isNew bool, err error) {
	if err := s.checkTicketLimits(c, asked); err != nil {
		return nil, false, err
	}
	asked.Traceparent = strings.Join(c.Request().Header.Values("Traceparent"), ",") // two of them are malformed
	isElsewhere, err := s.isServedElsewhere(c.Request().Context(), asked.EffectType)
	if err != nil {
		return nil, false, err
	}
	if err := s.checkTicket(asked, isElsewhere); err != nil {
		return s.refuseUnlessRepeat(c, asked, err)
	}
	t := ticketStory{History: []outbox.Attempt{}, Retired: []outbox.RetiredKey{}}
	start := runs.Start{Ticket: asked, Who: who(c), Check: func(tx *outbox.Tx) error { return shop.In(tx).RefuseForwarded(asked.AggregateID) }}
	if needsRow {
		start.Row = &t.Ticket
	}
	added, err := store.RunnerOf(s.DB).Start(c.Request().Context(), start)
	if added || err != nil {
		return t, added, err
	}
	var pruned bool
	var decided string
	err = s.DB.AcceptOptimistic(c.Request().Context(), []string{asked.Key, asked.AggregateID}, func(tx *outbox.Tx) (err error) {
		if decided, err = otherwiseDecided(tx, asked); err != nil || decided != "" {
			return err
		}
		t = ticketStory{History: []outbox.Attempt{}, Retired: []outbox.RetiredKey{}}
		added, err = shop.Operator(tx).PutTicket(&t.Ticket, asked, who(c))
		if err != nil {
			return err
		}
		if added {
			return nil
		}
		remains := t
		err = t.read(tx, t.ID)
		pruned = errors.Is(err, outbox.ErrNotFound) || (err == nil && t.Key != asked.Key) // another client may have reused the id
		if pruned {
			t = remains
			return nil
		}
		return err
	})
	switch {
	case errors.Is(err, shop.ErrUnpaid), errors.Is(err, shop.ErrAtTill), errors.Is(err, shop.ErrForwarded), errors.Is(err, shop.ErrReport):
		return s.refuseUnlessRepeat(c, asked, refusalProblem("done", err.Error()))
	case err != nil:
		return nil, false, err
	case decided != "":
		refusal := refusalProblem("done", "this order was decided as "+decided+", and an order is refunded or delivered, never both: see to it by hand")
		return s.refuseUnlessRepeat(c, asked, refusal)
	case added:
		return t, true, nil
	case pruned:
		return s.answerPruned(c, asked, t)
	case !outbox.SameTicket(asked, t.Ticket, s.DB.Now()):
		return nil, false, keyTaken(c, asked, t.Ticket, "has")
	}
	return t, false, nil
}

// refuseUnlessRepeat returns the ticket if it was taken before. The settings or its order may have changed since, and a
// refusal would tell its sender that it is not in the outbox.
func (s *Service) refuseUnlessRepeat(c echo.Context, asked outbox.NewTicket, refusal error) (stored any, isNew bool, err error) {
	if strings.ContainsRune(asked.Key, 0) { // no ticket has such a key, and PostgreSQL can't look for it
		return nil, false, refusal
	}
	var t ticketStory
	var repeat bool
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		holders, err := tx.Tickets(outbox.TicketFilter{Key: asked.Key, Brief: true})
		if err != nil {
			return err
		}
		if len(holders) == 0 {
			return nil
		}
		if err := t.read(tx, holders[0].ID); err != nil {
			return err
		}
		repeat = outbox.SameTicket(asked, t.Ticket, s.DB.Now())
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	if !repeat {
		return nil, false, refusal
	}
	return t, false, nil
}

// answerPruned answers the repeat of a ticket that was pruned. Its payload can't be compared, but the ledger has the
// aggregate and the effect of one that was done.
func (s *Service) answerPruned(c echo.Context, asked outbox.NewTicket, t ticketStory) (stored any, isNew bool, err error) {
	differs := t.AggregateID != asked.AggregateID || t.EffectType != cmp.Or(s.LedgerTypes[asked.EffectType], asked.EffectType)
	if t.Status == outbox.StatusDone && differs {
		return nil, false, keyTaken(c, asked, t.Ticket, "had")
	}
	t.AggregateID, t.EffectType = asked.AggregateID, asked.EffectType
	return struct {
		ticketStory
		Pruned bool `json:"pruned"`
	}{t, true}, false, nil
}

// otherwiseDecided is the decision on a ticket's order if the ticket would contradict it, or "".
func otherwiseDecided(tx *outbox.Tx, t outbox.NewTicket) (string, error) {
	o, _, err := shop.In(tx).Order(t.AggregateID)
	against := map[string]string{outbox.LedgerRefund: outbox.TicketInventorySync, outbox.LedgerInventory: outbox.TicketIssueRefund}
	if against[o.Decision] != t.EffectType {
		return "", err
	}
	sale, atTill, tillErr := journal.In(tx).TillEntry(t.AggregateID)
	if tillErr != nil {
		return "", tillErr
	}
	if atTill && sale.OrderID == t.AggregateID {
		return "", shop.ErrAtTill
	}
	return o.Decision, err
}

// ticketFields are the columns of the outbox that a program fills.
var ticketFields = []string{"aggregate_id", "effect_type", "idempotency_key", "payload"}

// readTicket reads a new ticket. Its payload is JSON, or in a string the text of JSON, as the API shows it.
func (s *Service) readTicket(c echo.Context) (t outbox.NewTicket, err error) {
	body, err := httpjson.Read(c.Request())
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
	if !slices.Equal(slices.Sorted(maps.Keys(fields)), ticketFields) {
		return t, problem.BadRequest("give exactly these fields: " + strings.Join(ticketFields, ", ") + "; not_before is optional")
	}
	if _, isText := fields["payload"].(string); !isText {
		var raw struct{ Payload json.RawMessage }
		var compact bytes.Buffer
		_ = json.Unmarshal(body, &raw) // a failure leaves the payload empty, which is refused
		_ = json.Compact(&compact, raw.Payload)
		fields["payload"] = compact.String()
		if s.isVerbatim(fmt.Sprint(fields["effect_type"])) {
			fields["payload"] = string(raw.Payload)
		}
	}
	for i, into := range []*string{&t.AggregateID, &t.EffectType, &t.Key, &t.Payload} {
		if *into, _ = fields[ticketFields[i]].(string); *into == "" {
			return t, problem.BadRequest(fmt.Sprintf("%q must be a string that is not empty", ticketFields[i]))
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
	at, err = ticketform.ParseNotBefore(text)
	if err != nil {
		return at, problem.BadRequest(err.Error())
	}
	return at, nil
}

func (s *Service) isVerbatim(effectType string) bool {
	return s.Verbatim != nil && s.Verbatim(effectType)
}

// typesToOffer lists the own effects, or the built-in ones if there are no others.
func (s *Service) typesToOffer() []string {
	all := slices.Sorted(maps.Keys(s.LedgerTypes))
	own := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !outbox.IsOwnEffect(name) })
	if len(own) == 0 {
		return all
	}
	return own
}

// isServedElsewhere reports whether a type that this server lacks is one of a Go program on the same database, or an effect of other
// settings. The application may still add those tickets while a deploy is rolled back.
func (s *Service) isServedElsewhere(ctx context.Context, effectType string) (bool, error) {
	_, isKnown := s.LedgerTypes[effectType]
	isPossible := outbox.CheckNewEffectName(effectType) == nil
	if isKnown || !isPossible {
		return false, nil
	}
	var target outbox.Target
	err := s.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		target, err = tx.Target(effectType)
		return err
	})
	isMissingEffect := len(outbox.MissingAddresses([]outbox.Target{target}, nil)) > 0
	return target.InLibrary() || isMissingEffect, err
}

// checkTicket refuses a ticket that could only go to review.
func (s *Service) checkTicket(t outbox.NewTicket, isElsewhere bool) error {
	if t.EffectType == outbox.TicketPartRefund {
		return problem.BadRequest("a part refund is weighed against its order: POST /api/orders/{id}/refunds")
	}
	if err := outbox.CheckEffectName(t.EffectType); err != nil {
		return problem.BadRequest(err.Error())
	}
	effect := ticketform.Effect{LedgerType: s.LedgerTypes[t.EffectType], Verbatim: s.isVerbatim(t.EffectType), CheckPayload: s.CheckPayload}
	_, isKnown := s.LedgerTypes[t.EffectType]
	if isElsewhere {
		effect = ticketform.Effect{LedgerType: t.EffectType, Verbatim: true}
	} else if !isKnown && !form.GoesToRun(t.EffectType) {
		return problem.BadRequest(fmt.Sprintf("there is no effect_type %.50q: take one of %s, or add an [effect.NAME] to the settings",
			t.EffectType, strings.Join(s.typesToOffer(), ", ")))
	}
	if err := ticketform.Check(t, effect); err != nil {
		return problem.BadRequest(err.Error())
	}
	return nil
}
