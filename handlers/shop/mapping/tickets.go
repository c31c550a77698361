package mapping

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"comanda/handlers/text/stray"
	"comanda/schema/jq"
)

// maxTickets is how many tickets one delivery may give. They are added in one transaction.
const maxTickets = 100

// Ticket is the argument of one call of ticket. Only the kinds of its members are checked.
type Ticket struct {
	EffectType  string
	Key         string
	AggregateID string
	Payload     string // JSON text
	NotBefore   string // may be ""
}

// ticketMark is the only member of the object that ticket returns. It is not UTF-8, so no body can hold such an object.
const ticketMark = "\xffticket"

// compileTicketMap is compile for the map of a source with tickets, which has none of the functions for orders.
func compileTicketMap(name, source string) (*expression, error) {
	if source == "" {
		return nil, nil
	}
	ticket := func(_ any, args []any) any { return map[string]any{ticketMark: args[0]} }
	functions := []gojq.CompilerOption{gojq.WithFunction("skip", 1, 1, skip), gojq.WithFunction("ticket", 1, 1, ticket)}
	code, err := jq.Compile(source, variables, slices.Concat(arithmetic, functions)...)
	if err != nil {
		return nil, cmp.Or(syntaxError(name, source, err), meaningError(name, source, err))
	}
	return &expression{name, code}, nil
}

var errStrayInTicket = errors.New("it holds bytes that are not UTF-8, and they would change a ticket: have the sender send UTF-8")

// Tickets maps a delivery of a source with tickets. It returns at least one ticket, or else the reason why the delivery is skipped.
// An error is for people: the delivery is set aside with its text.
func (m *Mapping) Tickets(ctx context.Context, d Delivery) (tickets []Ticket, skipped string, err error) {
	if !m.hasStrayBytes(d) {
		return m.ticketsOfUTF8(ctx, d)
	}
	tickets, skipped, err = m.ticketsOfUTF8(ctx, d.rewritten(stray.AsLetters))
	if err != nil {
		return nil, "", err
	}
	others, _, err := m.ticketsOfUTF8(ctx, d.rewritten(stray.Without))
	if err != nil {
		return nil, "", err
	}
	if !slices.Equal(tickets, others) {
		return nil, "", errStrayInTicket
	}
	return tickets, skipped, nil
}

func (m *Mapping) ticketsOfUTF8(ctx context.Context, d Delivery) (tickets []Ticket, skipped string, err error) {
	in, err := m.input(d)
	if err != nil {
		return nil, "", err
	}
	bounds := jq.Bounds{Results: maxTickets, Time: maxTime, Memory: maxMemory, Output: maxOutput}
	results, err := m.mapped.code.Run(ctx, bounds, in.body, in.values...)
	halt, isHalt := errors.AsType[*gojq.HaltError](err)
	if isHalt {
		skipped, err = skipReason(halt, len(results))
		return nil, skipped, err
	}
	switch {
	case errors.Is(err, jq.ErrResults):
		return nil, "", fmt.Errorf("map gave more than %d tickets: take a batch apart with each", maxTickets)
	case err != nil:
		return nil, "", m.mapped.failure(err, maxTickets)
	case len(results) == 0: // it is no skip, since a signal would vanish without a word
		return nil, "", errors.New(`map gave no result, as a select or .[] does that finds nothing: ` +
			`write skip("why") for an event that needs no ticket`)
	}
	for _, result := range results {
		t, err := readTicket(result)
		if err != nil {
			return nil, "", err
		}
		if slices.ContainsFunc(tickets, func(earlier Ticket) bool { return earlier.Key == t.Key }) {
			return nil, "", errors.New("map gave two tickets with the same idempotency_key: each needs a key of its own")
		}
		tickets = append(tickets, t)
	}
	return tickets, "", nil
}

// skipReason reads the halt that has ended a map after so many results.
func skipReason(halt *gojq.HaltError, results int) (string, error) {
	v, isSkip := halt.Value().(*verdict)
	if !isSkip {
		return "", errors.New(`map ended with halt: use skip("why") or error("why")`)
	}
	if results > 0 {
		return "", errors.New("map gave a ticket and then skip, which is about the whole message: take a batch apart with each")
	}
	return v.why, nil
}

var ticketMembers = []string{"effect_type", "idempotency_key", "aggregate_id", "payload", "not_before"}

// readTicket reads one result of a map.
func readTicket(result any) (Ticket, error) {
	marked, _ := result.(map[string]any)
	argument, isTicket := marked[ticketMark]
	if !isTicket || len(marked) > 1 {
		return Ticket{}, fmt.Errorf(`map gave %s: it must give ticket({…}), skip("why") or error("why")`, found(result))
	}
	members, isObject := argument.(map[string]any)
	if !isObject {
		return Ticket{}, fmt.Errorf("ticket needs an object, not %s", found(argument))
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if !slices.Contains(ticketMembers, name) {
			return Ticket{}, fmt.Errorf("a ticket has no member %s: its members are %s", named(name), strings.Join(ticketMembers, ", "))
		}
	}
	var t Ticket
	var faults [5]error
	t.EffectType, faults[0] = ticketText(members, "effect_type")
	t.Key, faults[1] = ticketText(members, "idempotency_key")
	t.AggregateID, faults[2] = ticketText(members, "aggregate_id")
	t.Payload, faults[3] = ticketPayload(members["payload"])
	if members["not_before"] != nil {
		t.NotBefore, faults[4] = ticketText(members, "not_before")
	}
	return t, cmp.Or(faults[:]...)
}

// ticketText also takes a number of the body, as its digits.
func ticketText(members map[string]any, name string) (string, error) {
	text, err := exact(members[name])
	if err != nil {
		return "", fmt.Errorf("a ticket's %s %w", name, err)
	}
	if text == "" {
		return "", fmt.Errorf("a ticket's %s is empty", name)
	}
	return text, nil
}

func ticketPayload(payload any) (string, error) {
	if payload == nil {
		return "", errors.New("a ticket's payload is missing or null")
	}
	if hasInexactNumber(payload) {
		return "", errors.New("a ticket's payload has a number that jq calculated, which may have lost digits: " +
			"hand over the sender's own number, or use plus, minus, times or share")
	}
	return string(encode(payload)), nil
}

// hasInexactNumber finds a float that has a fraction, or is too large to hold every whole number. It may be an amount of money.
func hasInexactNumber(v any) bool {
	switch v := v.(type) {
	case float64:
		return v != math.Trunc(v) || math.Abs(v) > 1<<53
	case []any:
		return slices.ContainsFunc(v, hasInexactNumber)
	case map[string]any:
		for _, member := range v {
			if hasInexactNumber(member) {
				return true
			}
		}
	}
	return false
}
