package relay

import (
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

var gatewayTimeout = outbox.Reply{Evidence: outbox.Unknown, Status: 504, Detail: "504", Unreachable: true}

func (p *picky) mend() { p.set(func() { p.reply.Evidence = outbox.Happened }) }

func (p *picky) sendAtLeastOnceTo(address string) {
	relaytest.Write(p.T, p.db, func(tx *outbox.Tx) error {
		policy := outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "test", URL: address, Credential: "token", EffectPolicy: policy}}, "test")
		return err
	})
}

// startAt starts a relay of an application's at-least-once effect.
func (p *picky) startAt(address string) (stop func()) {
	p.sendAtLeastOnceTo(address)
	remote := relaytest.Remote(p.g)
	remote.Address, remote.Own, remote.Delivery, remote.Concurrency = address, true, outbox.AtLeastOnce, 4
	_, stop = startLoop(p.T, remoteRunner(p.T, p.db, remote, func(o *Options) { o.Backoff = nil }))
	return stop
}

func TestADayOfTimeoutsWithTwoRelaysThatRestart(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	resume := func(p *picky) {
		relaytest.Write(p.T, p.db, func(tx *outbox.Tx) error { return tx.ResumeTarget("test", "ana") })
	}
	for name, c := range map[string]struct {
		tickets int
		reply   outbox.Reply
		goOn    func(*picky) // after the service is mended
	}{
		"one 504, by itself":       {1, gatewayTimeout, func(*picky) { time.Sleep(time.Hour) }},
		"one timeout, resumed":     {1, timedOut, resume},
		"one 504, a new address":   {1, gatewayTimeout, func(p *picky) { p.startAt(relaytest.GatewayAddress + "/new") }},
		"seven 504s, resumed":      {7, gatewayTimeout, resume},
		"seven 504s, a new ticket": {7, gatewayTimeout, func(p *picky) { p.add(1, "good", atOnce); time.Sleep(time.Minute) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := &picky{T: t, db: relaytest.OpenRemote(t, "test"), g: relaytest.NewGateway(), reply: c.reply}
				defer p.db.Jobs().Listening()()
				p.g.Set(p.answer)
				stops := []func(){p.startAt(relaytest.GatewayAddress), p.startAt(relaytest.GatewayAddress)}
				p.add(c.tickets, "bad", atOnce)
				for i := range 6 {
					time.Sleep(4 * time.Hour)
					stops[i%2]()
					stops[i%2] = p.startAt(relaytest.GatewayAddress)
				}
				names, _ := p.sends()
				sends := map[string]int{}
				for _, name := range names {
					sends[name]++
				}
				for name, n := range sends {
					if n < 24 || n > 24+11 { // eleven sends come before the wait has reached an hour
						t.Errorf("%s was sent %d times", name, n)
					}
				}
				charged := p.number(`SELECT count(*) FROM outbox WHERE failures > 1 OR status = 'review'`)
				if len(sends) != c.tickets || charged > 0 {
					t.Errorf("%d tickets were sent, and %d were charged", len(sends), charged)
				}

				p.mend()
				c.goOn(p)
				time.Sleep(5 * time.Second)
				if got := relaytest.Counts(t, p.db); got.Done != int64(p.added) {
					t.Errorf("after the recovery: %+v", got)
				}
			})
		})
	}
}

func TestSlowWaitEndsWhileTheKeyIsTrusted(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	besidePicky(t, "504", gatewayTimeout, nil, func(p *picky) {
		p.add(1, "bad", atOnce)
		time.Sleep(12*time.Hour - 2*time.Minute)
		if names, _ := p.sends(); len(names) > 25 {
			p.Errorf("%d sends", len(names))
		}
		p.mend()
		time.Sleep(2 * time.Hour)
		if got := relaytest.Ticket(p.T, p.db, 1); got.Status != outbox.StatusDone {
			p.Errorf("it is %s: %s", got.Status, got.Detail)
		}
	})
}

func TestOutageBeforeATimeoutDoesNotLengthenItsWait(t *testing.T) {
	unavailable := gatewayTimeout
	unavailable.Status = 503
	besidePicky(t, "503", unavailable, nil, func(p *picky) {
		p.add(1, "bad", atOnce)
		time.Sleep(15 * time.Minute)
		p.set(func() { p.reply = gatewayTimeout })
		time.Sleep(time.Minute)
		p.mend()
		time.Sleep(time.Minute)
		if got := relaytest.Ticket(p.T, p.db, 1); got.Status != outbox.StatusDone {
			p.Errorf("it is %s", got.Status)
		}
	})
}

// A ticket that has been in doubt for half of the key's TTL goes to review. While the tried tickets wait, the others must not
// take their probes. The tickets of a 503 have no such wait, and so give the measure.
func TestADayOf504sNeedsNoMoreOperatorsThanAnOutage(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	inReview := map[int]int64{}
	for name, status := range map[string]int{"503": 503, "504": 504} {
		reply := gatewayTimeout
		reply.Status = status
		besidePicky(t, name, reply, nil, func(p *picky) {
			for range 24 * 6 {
				p.add(1, "bad", atOnce)
				time.Sleep(10 * time.Minute)
			}
			p.mend()
			time.Sleep(15 * time.Minute)
			c := relaytest.Counts(p.T, p.db)
			if c.Pending > 0 {
				p.Errorf("after the recovery: %+v", c)
			}
			inReview[status] = c.Review
		})
	}
	if inReview[504] > inReview[503] {
		t.Errorf("tickets in review, by status: %v", inReview)
	}
}
