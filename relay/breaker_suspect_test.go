package relay

import (
	"fmt"
	"testing"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/relaytest"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

func ownService(r *config.Remote) { r.Own = true }

// addFailingAggregate adds n failing tickets that share an aggregate.
func (p *picky) addFailingAggregate(n int) {
	var tickets []outbox.NewTicket
	for range n {
		p.added++
		tickets = append(tickets, outbox.NewTicket{AggregateID: "large", EffectType: "test", Payload: "{}", Key: fmt.Sprint("test:bad", p.added)})
	}
	relaytest.Write(p.T, p.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(tickets...)
		return err
	})
}

func (p *picky) wantNewTicketDone(within time.Duration) {
	p.Helper()
	p.add(1, "good", atOnce)
	time.Sleep(within)
	status := relaytest.Ticket(p.T, p.db, int64(p.added)).Status
	if status != outbox.StatusDone {
		p.Fatalf("ticket %d of another aggregate is %s after %v", p.added, status, within)
	}
}

func TestOneAggregateHoldsUpNoOther(t *testing.T) {
	unavailable := outbox.Reply{Evidence: outbox.Unknown, Status: 503, Unreachable: true}
	for name, reply := range map[string]outbox.Reply{"429": tooMany, "503": unavailable} {
		besidePicky(t, name, reply, ownService, func(p *picky) {
			p.addFailingAggregate(20)
			time.Sleep(20*time.Second + time.Second/3)
			for range 4 {
				p.wantNewTicketDone(200 * time.Millisecond)
			}
		})
	}

	throttled := tooMany
	throttled.RetryAfter = time.Minute
	besidePicky(t, "Retry-After holds all only until another has succeeded", throttled, ownService, func(p *picky) {
		p.addFailingAggregate(20)
		time.Sleep(time.Second)
		p.g.Forget()
		p.add(1, "good", atOnce)
		time.Sleep(50 * time.Second)
		early, _ := p.sends()
		if len(early) > 0 {
			p.Errorf("%v were sent during the first Retry-After", early)
		}
		time.Sleep(75 * time.Second)
		backoffEnds := time.Now().Add(300 * time.Millisecond) // after the breaker has closed
		storetest.Exec(p.T, p.db.Path(), fmt.Sprintf(`UPDATE outbox SET due_at = %d WHERE id = 1`, backoffEnds.UnixMilli()))
		p.g.Forget()
		for range 4 {
			p.wantNewTicketDone(200 * time.Millisecond)
		}
		sent, _ := p.sends()
		if len(sent) > 4 {
			p.Errorf("%v were sent during the failing aggregate's own Retry-After", sent)
		}

		// Once that aggregate has recovered, its next 429 may be the whole service's.
		p.set(func() { p.reply = outbox.Reply{Evidence: outbox.Happened} })
		time.Sleep(10 * time.Minute)
		p.set(func() { p.reply = throttled })
		p.addFailingAggregate(1)
		time.Sleep(time.Second)
		if target(p.T, p.db).HoldUntil <= time.Now().UnixMilli() {
			p.Error("a later Retry-After does not hold the target")
		}
	})

	besidePicky(t, "one ticket's Retry-After holds all only once", throttled, ownService, func(p *picky) {
		p.addFailingAggregate(1)
		time.Sleep(time.Second)
		p.wantNewTicketDone(90 * time.Second)
		for range 20 {
			p.wantNewTicketDone(10 * time.Second)
		}
	})

	besidePicky(t, "an outage keeps the breaker open", unavailable, ownService, func(p *picky) {
		p.addFailingAggregate(20)
		time.Sleep(20*time.Second + time.Second/3)
		p.g.Forget()
		p.add(50, "bad", atOnce)
		time.Sleep(time.Second)
		sent, _ := p.sends()
		const workersAndOneProbe = 5
		if len(sent) > workersAndOneProbe {
			p.Errorf("%v were sent within a second", sent)
		}
	})
}
