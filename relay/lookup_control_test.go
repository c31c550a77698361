package relay

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/relaytest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// changeAccount makes the gateway forget all that it has done.
func changeAccount(g *relaytest.Gateway) {
	g.Mu.Lock()
	defer g.Mu.Unlock()
	clear(g.Did)
}

func TestLaterSuccessVouchesForNoOtherAccount(t *testing.T) {
	for name, c := range map[string]struct {
		succeedsBefore, succeedsAfter, changesAccount bool
		want                                          string
	}{
		"the same account":                    {true, true, false, outbox.StatusDone},
		"another account":                     {true, false, true, outbox.StatusReview},
		"no earlier success":                  {false, false, false, outbox.StatusDone},
		"no earlier success, another account": {false, true, true, outbox.StatusReview},
	} {
		besidePicky(t, name, vague, func(r *config.Remote) { r.CanLookup, r.KeyTTL, r.LookupGrace = true, 0, time.Minute }, func(p *picky) {
			succeed := func() {
				p.add(1, "good", atOnce)
				synctest.Wait()
			}
			if c.succeedsBefore {
				succeed()
			}
			p.set(func() { p.reply.RetryAfter = 5 * time.Minute })
			p.add(1, "bad", atOnce)
			inDoubt := int64(p.added)
			synctest.Wait()
			p.mend()
			if c.succeedsAfter {
				succeed()
			}
			if c.changesAccount {
				changeAccount(p.g)
			}
			succeed()
			time.Sleep(6 * time.Minute)
			if got := relaytest.Ticket(p.T, p.db, inDoubt); got.Status != c.want {
				p.Errorf("it is %s, want %s: %s", got.Status, c.want, got.Detail)
			}
		})
	}
}

// What the lost database has sent came before the restore, though the order arrives again after later successes.
func TestSuccessAfterARestoreVouchesForNoOtherAccount(t *testing.T) {
	testrun.Slow(t, "restores a backup")
	for name, c := range map[string]struct {
		decide func(s *restoredShop, order string)
		want   string
	}{
		"a refund":           {(*restoredShop).refuse, "review, back 0.00"},
		"the other decision": {(*restoredShop).accept, goodsHeld},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRestoredShop(t, "refund")
			s.restore()
			s.refuse("later")
			s.drain()
			s.do(func(tx *outbox.Tx) error { // so that it does not wait for the catch-up
				m, err := shop.In(tx).Statement("later")
				if err == nil {
					_, err = shop.Operator(tx).Act(m.Returns[0].TicketID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
				}
				return err
			})
			s.drain()
			s.has("later", "done, back 1000.00")
			maps.DeleteFunc(s.g.Did, func(key string, _ int) bool { return key != "refund:later" })
			c.decide(s, "O")
			s.catchUp()
			s.drain()
			s.has("O", c.want)
		})
	}
}
