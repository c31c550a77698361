package relaytest

import (
	"context"
	"testing"
	"time"

	"comanda/relay/config"
	"comanda/store"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// SetWorkers is the concurrency of the tests of sets.
const SetWorkers = 8

// These tests are of the plain claim, which only PostgreSQL has. Its requests are compared with those of package effects
// by TestBothClaimsWriteTheSameRows in handlers/app.
// verbatimGateway makes the requests that a verbatim template gives in a shop without a name.
type verbatimGateway struct{ *Gateway }

func (g verbatimGateway) Request(ctx context.Context, o outbox.Outgoing) (outbox.Request, error) {
	request, err := g.Gateway.Request(ctx, o)
	request.Body = []byte(o.Payload)
	request.Mapped = true
	return request, err
}

// Plain is a database behind a proxy, and a target that honours no keys. So any ticket in doubt goes to review.
type Plain struct {
	*testing.T
	URL     string
	Proxy   *pglab.Proxy
	DB      *store.DB
	Gateway *Gateway
	Remote  config.Remote
}

// NewPlain skips the test unless it may use PostgreSQL.
func NewPlain(t *testing.T) *Plain {
	pgtest.Long(t)
	t.Parallel()
	s := &Plain{T: t, URL: pgtest.URL(t) + "&sslmode=disable", Gateway: NewGateway()}
	s.Proxy = pgtest.Proxy(t, s.URL)
	s.DB = OpenWithoutHeartbeat(t, s.Proxy.URL())
	MarkReal(t, s.DB, "test")
	s.Ask(`UPDATE shop SET name = ''; UPDATE targets SET proven_url = url;
		CREATE TABLE claimed_by (ticket_id bigint, is_begun_by_claim boolean);
		CREATE FUNCTION note_claim() RETURNS trigger LANGUAGE plpgsql AS
			$$ BEGIN INSERT INTO claimed_by VALUES (NEW.ticket_id, current_query() LIKE '%first_wire_key%'); RETURN NULL; END $$;
		CREATE TRIGGER note_claim AFTER INSERT ON attempts FOR EACH ROW WHEN (NEW.kind = 'send') EXECUTE FUNCTION note_claim()`)
	// A first claim leaves the row of clock as plain work needs it.
	if _, err := s.DB.Claim(t.Context(), outbox.ClaimRequest{Limit: 1, Lease: time.Minute, Holder: "test"}); err != nil {
		t.Fatal(err)
	}
	s.Remote = Remote(s.Gateway)
	s.Remote.Client = verbatimGateway{s.Gateway}
	s.Remote.Template = &outbox.Request{Mapped: true}
	s.Remote.KeyTTL = 0
	s.Remote.Concurrency = SetWorkers
	return s
}

func (s *Plain) Ask(text string) string {
	s.Helper()
	answer, err := pglab.Ask(s.Context(), s.URL, text)
	if err != nil {
		s.Fatalf("%s: %v", text, err)
	}
	return answer
}
