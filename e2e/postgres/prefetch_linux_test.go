//go:build integration

package postgres

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

const newsletterSettings = `[effect.mail]
url      = "%s"
delivery = "at-least-once"
rate     = "0"
verbatim = true
`

// newsletter is an application whose mail service is quick enough for a prefetch.
type newsletter struct {
	*application
	added int

	mailMu    sync.Mutex
	byPayload map[string]int // requests
}

func newNewsletter(t *testing.T, url string) *newsletter {
	n := &newsletter{byPayload: map[string]int{}, application: &application{
		trade:    &trade{Proof: shoptest.OnURL(t, e2etest.BuiltProgram(t), url), t: t},
		settings: filepath.Join(t.TempDir(), "comanda.toml"),
	}}
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil { // its sender was killed
			return
		}
		time.Sleep(time.Millisecond)
		n.mailMu.Lock()
		defer n.mailMu.Unlock()
		n.byPayload[string(body)]++
	}))
	t.Cleanup(service.Close)
	e2etest.WriteText(t, n.settings, fmt.Sprintf(newsletterSettings, service.URL))
	n.start(url)
	return n
}

func (n *newsletter) count(condition string) (tickets int) {
	must(fmt.Sscan(n.ask(`SELECT count(*) FROM outbox WHERE `+condition), &tickets))(n.t)
	return tickets
}

func (n *newsletter) addMails() {
	const mails = 500
	n.ask(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT 'reader' || i, 'mail', '{"n":' || i || '}', 'mail:' || i FROM generate_series(%d, %d) AS i`, n.added+1, n.added+mails))
	n.added += mails
}

// claimedAndUnsent compares the database with what the service has received.
func (n *newsletter) claimedAndUnsent() (tickets int) {
	payloads := n.ask(`SELECT coalesce(string_agg(payload, ' '), '') FROM outbox WHERE status = 'processing'`)
	n.mailMu.Lock()
	defer n.mailMu.Unlock()
	for payload := range strings.FieldsSeq(payloads) {
		if n.byPayload[payload] == 0 {
			tickets++
		}
	}
	return tickets
}

// freezeInPrefetch stops the server's process while it holds several times as many unsent tickets as it has workers.
func (n *newsletter) freezeInPrefetch() {
	n.await("a long prefetch queue", func() bool {
		if n.count(`status = 'pending'`) == 0 {
			n.addMails()
		}
		n.server.Halt()
		waiting := n.claimedAndUnsent()
		if waiting < 32 {
			n.server.Resume()
			return false
		}
		n.t.Logf("%d tickets are claimed and unsent", waiting)
		return true
	})
}

// endsWithEveryMail allows one repeat of each.
func (n *newsletter) endsWithEveryMail() {
	n.await("the last mail", func() bool { return n.count(`status IN ('pending', 'processing')`) == 0 })
	done := n.count(`status = 'done'`)
	n.mailMu.Lock()
	defer n.mailMu.Unlock()
	if done != n.added || len(n.byPayload) != n.added {
		n.t.Errorf("of %d mails, %d are done and %d have arrived", n.added, done, len(n.byPayload))
	}
	repeats := 0
	for i := range n.added {
		requests := n.byPayload[fmt.Sprintf(`{"n":%d}`, i+1)]
		if requests == 0 || requests > 2 {
			n.t.Fatalf("mail %d has arrived %d times", i+1, requests)
		}
		repeats += requests - 1
	}
	n.t.Logf("%d of %d mails were repeated", repeats, n.added)
}

// Prefetched tickets outlive a failover, with or without their relay, and none needs an operator.
func TestPrefetchOutlivesAFailover(t *testing.T) {
	for name, relayDies := range map[string]bool{"the relay is killed": true, "the relay goes on": false} {
		t.Run(name, func(t *testing.T) {
			primary := serverToBreak(t)
			standby := pgtest.Standby(t, primary, pglab.Sync)
			n := newNewsletter(t, primary.URL(standby))
			n.freezeInPrefetch()
			primary.Kill()
			n.do(standby.Promote(t.Context()))
			if relayDies {
				n.server.Kill()
				n.start(n.File)
			} else {
				n.server.Resume()
			}
			n.endsWithEveryMail()
		})
	}
}
