//go:build integration

package simulation

import (
	"fmt"
	"slices"
)

// message is a ticket that another program has added by the API, for an effect of the shop's own.
type message struct {
	id   string
	sent bool
}

func (w *walk) addMessage() bool {
	m := &message{id: w.newID("MSG-")}
	w.messages = append(w.messages, m)
	w.must(w.box.post("/api/tickets", object{"aggregate_id": m.id, "effect_type": "message", "idempotency_key": "message:" + m.id, "payload": object{"text": "hello"}}))
	return true
}

func (w *walk) judgeMessage(id string) {
	i := slices.IndexFunc(w.messages, func(m *message) bool { return m.id == id })
	if i < 0 || w.messages[i].sent {
		w.breaks(doubled, "the message %s is sent under a second key", id)
		return
	}
	w.messages[i].sent = true
}

// seeToMessages has the staff settle each message in doubt. Then all must have been sent.
func (w *walk) seeToMessages() {
	for _, m := range w.messages {
		path := fmt.Sprintf("/api/tickets?order_id=%s&", m.id)
		tickets := items[ticket](w.box, path)
		for tries := 0; tries < 3 && slices.ContainsFunc(tickets, ticket.stopped); tries++ {
			w.countQuestion(unknownOutcome, true)
			w.box.post(fmt.Sprintf("/api/tickets/%d/resolve", tickets[0].ID), object{"happened": m.sent, "reason": "asked"})
			w.box.post(fmt.Sprintf("/api/tickets/%d/retry", tickets[0].ID), object{})
			w.rest()
			tickets = items[ticket](w.box, path)
		}
		switch {
		case !m.sent && len(tickets) == 0:
			w.giveUpRun(lostAcknowledged, "the message %s has no ticket, and was never sent", m.id)
		case !m.sent && tickets[0].Status == "done":
			w.giveUpRun(falselyDone, "the message %s was never sent", m.id)
		case len(tickets) > 0 && tickets[0].Status != "done":
			w.giveUpRun(neverEnds, "the staff can't finish %+v", tickets[0])
		}
	}
	w.messages = nil
}
