package prove

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"comanda/e2e/internal/harness"
)

const (
	twinEvents  = 10_000
	twinClients = 64
	TwinWant    = "200 accepted + 200 duplicate"
)

// proveTwoServers sends every event to two servers at once. Each has its relay.
func proveTwoServers(ctx context.Context, p *Proof) (err error) {
	p.say("b.servers", "Events", Thousands(twinEvents), "Clients", twinClients)
	var servers [2]*harness.Child
	for i := range servers {
		if servers[i], err = p.Serve(""); err != nil {
			return err
		}
	}
	if err := p.Client.Credit(ctx, servers[0].URL, "CUS-8", "50000.00"); err != nil {
		return err
	}
	began := time.Now()
	answers, err := p.sendToBoth(ctx, servers)
	if err != nil {
		return err
	}
	p.judgeTwins(answers, time.Since(began))
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.events", "SELECT count(*) FROM events;", fmt.Sprint(twinEvents))
	p.measure(ctx, "measure.decisions", "SELECT decision, count(*) FROM orders GROUP BY decision ORDER BY 1;", fmt.Sprintf("inventory | %d\nrefund | %[1]d", twinEvents/2))
	p.measure(ctx, "measure.by-state", sqlByStatus, fmt.Sprint("done | ", twinEvents))
	p.measure(ctx, "measure.effects-orders", "SELECT count(*), count(DISTINCT order_id) FROM external_effects_log;", fmt.Sprintf("%d | %[1]d", twinEvents))
	return p.EndAll(ctx, servers[:]...)
}

// sendToBoth returns the two answers to each event. Every second customer has credit.
func (p *Proof) sendToBoth(ctx context.Context, servers [2]*harness.Child) ([][2]harness.Answer, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	answers := make([][2]harness.Answer, twinEvents)
	var clients sync.WaitGroup
	for first := range twinClients {
		clients.Go(func() {
			for n := first; n < twinEvents && ctx.Err() == nil; n += twinClients {
				body := harness.OrderBody(fmt.Sprint("EVT-", n), fmt.Sprint("ORD-", n), fmt.Sprint("CUS-", 7+n%2), "1.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1})
				var pair sync.WaitGroup
				for i, s := range servers {
					pair.Go(func() {
						var err error
						if answers[n][i], err = p.orderPatiently(ctx, s, body); err != nil {
							fail(err)
						}
					})
				}
				pair.Wait()
			}
		})
	}
	clients.Wait()
	return answers, context.Cause(ctx)
}

// orderPatiently repeats an order while the server answers 503, as a shop does.
func (p *Proof) orderPatiently(ctx context.Context, s *harness.Child, body string) (harness.Answer, error) {
	for giveUp := time.Now().Add(harness.Patience); ; time.Sleep(10 * killingPause) {
		a, err := p.Client.Order(ctx, s.URL, body)
		if err != nil || a.Code != http.StatusServiceUnavailable {
			return a, err
		}
		if time.Now().After(giveUp) {
			return a, fmt.Errorf("send an order: expected 200, found %s", a)
		}
	}
}

// judgeTwins checks that one server accepted each event, and that the other named the same tickets.
func (p *Proof) judgeTwins(answers [][2]harness.Answer, took time.Duration) {
	var accepted [2]int
	lines := make([]string, len(answers))
	for n, pair := range answers {
		var said []string
		for i, a := range pair {
			said = append(said, fmt.Sprint(a.Code, " ", a.Body.Status))
			if a.Body.Status == "accepted" {
				accepted[i]++
			}
		}
		slices.Sort(said)
		lines[n] = strings.Join(said, " + ")
		if !slices.Equal(pair[0].Body.Tickets, pair[1].Body.Tickets) {
			lines[n] += ", tickets ≠"
		}
	}
	p.expect(p.text("b.shares", "First", Thousands(accepted[0]), "Second", Thousands(accepted[1]), "Took", short(took)),
		tally(lines), fmt.Sprintf("%d × %s", len(answers), TwinWant))
}
