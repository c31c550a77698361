package relay

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// One claim gets past many held tickets, in fewer round trips than there are of them.
func TestHeldTicketsAreSkippedTogether(t *testing.T) {
	pgtest.Long(t)
	const held, free = 300, 4
	url := pgtest.URL(t)
	line, err := pglab.NewProxy(url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(line.Close)
	db := relaytest.OpenWithoutHeartbeat(t, line.URL())
	relaytest.Put(t, db, held+free)
	holder, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Close(context.Background()) }()
	holding, err := holder.Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := holding.Exec(t.Context(), `SELECT FROM outbox WHERE id <= $1 FOR UPDATE`, held); err != nil {
		t.Fatal(err)
	}

	var claim outbox.Claim
	sent := line.CountOf(func() {
		claim, err = db.Claim(t.Context(), outbox.ClaimRequest{Limit: relaytest.SetWorkers, Lease: time.Minute, Holder: "test"})
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(claim.Tickets) != free || len(db.SkippedTickets()) != held {
		t.Errorf("%d tickets are claimed and %d skipped", len(claim.Tickets), len(db.SkippedTickets()))
	}
	if sent.Trips >= held {
		t.Errorf("the claim took %d round trips", sent.Trips)
	}
}
