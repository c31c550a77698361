package outboxtest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/outbox"
)

// Tx is the transaction of any layer, as far as the fixtures use it.
type Tx interface {
	InsertTickets(tickets ...outbox.NewTicket) (int, error)
	Ticket(id int64) (outbox.Ticket, error)
	SettleLocal(token string, tickets []outbox.Ticket, ledgerType string) (map[int64]outbox.Settled, error)
	RetryFor(token string, id, waitMS int64, reason outbox.Reason) (bool, error)
	BeginAttempt(b outbox.Begin) (outbox.Begun, error)
	Target(name string) (outbox.Target, error)
	MakeReal(addresses []outbox.TargetAddress, who string) ([]string, error)
}

// Outbox is the DB of any layer, as far as a relay uses it without a transaction.
type Outbox interface {
	File
	Claim(ctx context.Context, r outbox.ClaimRequest) (outbox.Claim, error)
	NewHolder(ctx context.Context, slots int) (*outbox.Holder, error)
	NewWatch(holder string) *outbox.Watch
}

// DB is the DB of the layer whose transaction is T.
type DB[T any] interface {
	Outbox
	Update(ctx context.Context, fn func(T) error) error
	View(ctx context.Context, fn func(T) error) error
}

// Update runs fn in a write transaction that must succeed.
func Update[T any](t testing.TB, db DB[T], fn func(T) error) {
	t.Helper()
	if err := db.Update(t.Context(), fn); err != nil {
		t.Fatalf("Update: %v", err)
	}
}

// View reads one thing in a transaction of its own.
func View[T, V any](t testing.TB, db DB[T], fn func(T) (V, error)) (one V) {
	t.Helper()
	err := db.View(t.Context(), func(tx T) (err error) {
		one, err = fn(tx)
		return err
	})
	if err != nil {
		t.Fatalf("View: %v", err)
	}
	return one
}

// Hold keeps the writer busy in a bubble, with a member of its own, until the returned function is called.
func Hold[T any](db DB[T]) (letGo func()) {
	gate := make(chan struct{})
	Later(context.Background(), db, func(T) error { <-gate; return nil })
	return func() { close(gate) }
}

// Later hands a write in, in a bubble, and returns where its answer arrives.
func Later[T any](ctx context.Context, db DB[T], fn func(T) error) chan error {
	answer := make(chan error, 1)
	go func() { answer <- db.Update(ctx, fn) }()
	synctest.Wait()
	return answer
}

// Put puts n tickets of one effect type into the outbox and returns their ids.
func Put[T Tx](t testing.TB, db DB[T], effect string, n int) []int64 {
	t.Helper()
	first := Number(t, db, `SELECT coalesce(max(id), 0) FROM outbox`)
	Update(t, db, func(tx T) error {
		for i := range n {
			order := fmt.Sprintf("ORD-%s-%d", effect, first+int64(i)+1)
			if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: effect, Payload: `{}`, Key: outbox.Key(effect, order)}); err != nil {
				return err
			}
		}
		return nil
	})
	ids := make([]int64, n)
	for i := range ids {
		ids[i] = first + int64(i) + 1
	}
	return ids
}

// TicketOf puts one ticket of an order into the outbox.
func TicketOf[T Tx](order string) func(T) error {
	return func(tx T) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: "test", Payload: "{}", Key: order})
		return err
	}
}

// SQLFillDone puts $1 tickets in that are done.
const SQLFillDone = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, attempts, created_at, processed_at, seq)
	WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
	SELECT 'OLD-' || i, 'issue_refund', '{}', 'old:' || i, 'done', 1, 1, 2, i FROM n`

// Ticket reads a ticket that must exist.
func Ticket[T Tx](t testing.TB, db DB[T], id int64) outbox.Ticket {
	t.Helper()
	return View(t, db, func(tx T) (outbox.Ticket, error) { return tx.Ticket(id) })
}

// IDs are those of some tickets.
func IDs(tickets []outbox.Ticket) []int64 {
	ids := []int64{}
	for _, t := range tickets {
		ids = append(ids, t.ID)
	}
	return ids
}

// WantIDs compares tickets by their ids.
func WantIDs(t testing.TB, what string, got []outbox.Ticket, want ...int64) {
	t.Helper()
	if ids := IDs(got); !slices.Equal(ids, want) {
		t.Errorf("%s: got tickets %v, want %v", what, ids, want)
	}
}

// Claim claims for a holder that has no lock file. It fills in r's zero fields.
func Claim(t testing.TB, db Outbox, r outbox.ClaimRequest) outbox.Claim {
	t.Helper()
	if r.Limit == 0 {
		r.Limit = 100
	}
	if r.Lease == 0 {
		r.Lease = time.Minute
	}
	if r.Holder == "" {
		r.Holder = "tester"
	}
	c, err := db.Claim(t.Context(), r)
	if err != nil {
		t.Fatalf("Claim: %v", err)
	}
	return c
}

// StartAndClaim makes the steps of a relay from its start to its first claim.
func StartAndClaim(t *testing.T, db Outbox) outbox.Claim {
	t.Helper()
	h, err := db.NewHolder(t.Context(), 1)
	NoError(t, err)
	t.Cleanup(func() { _ = h.Close() })
	return Claim(t, db, outbox.ClaimRequest{Holder: h.ID, Void: LookForVoid(t, db.NewWatch(h.ID)), Limit: 1000})
}

// Void is the lease of a claim whose holder died while it carried some tickets out.
func Void(c outbox.Claim, holder string, begun ...int64) []outbox.VoidLease {
	return []outbox.VoidLease{{Token: c.Token, Holder: holder, Dead: true, Begun: begun}}
}

// LookForVoid returns the void leases that a watch finds.
func LookForVoid(t *testing.T, w *outbox.Watch) []outbox.VoidLease {
	t.Helper()
	v, err := w.Void(t.Context())
	if err != nil {
		t.Fatalf("Void: %v", err)
	}
	return v
}

// TakeOver frees void leases and claims their tickets.
func TakeOver(t *testing.T, db Outbox, w *outbox.Watch, v []outbox.VoidLease) outbox.Claim {
	t.Helper()
	c := Claim(t, db, outbox.ClaimRequest{Void: v})
	w.Done(v, true)
	return c
}

// Settle carries out a local effect and settles its ticket.
func Settle[T Tx](tx T, token string, t outbox.Ticket) (outbox.Settled, error) {
	settled, err := tx.SettleLocal(token, []outbox.Ticket{t}, outbox.LedgerRefund)
	return settled[t.ID], err
}

// SettleAll settles tickets in one transaction and returns how each ended.
func SettleAll[T Tx](t testing.TB, db DB[T], c outbox.Claim, tickets ...outbox.Ticket) (ends []outbox.Settled) {
	t.Helper()
	Update(t, db, func(tx T) error {
		ends = nil
		for _, one := range tickets {
			end, err := Settle(tx, c.Token, one)
			if err != nil {
				return err
			}
			ends = append(ends, end)
		}
		return nil
	})
	return ends
}

// WantEnds compares the results of SettleAll.
func WantEnds(t *testing.T, what string, got []outbox.Settled, want ...outbox.Settled) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// WaitAll claims the due tickets and has each wait for so long.
func WaitAll[T Tx](t *testing.T, db DB[T], d time.Duration) {
	t.Helper()
	c := Claim(t, db, outbox.ClaimRequest{})
	Update(t, db, func(tx T) error {
		for _, id := range IDs(c.Tickets) {
			ok, err := tx.RetryFor(c.Token, id, d.Milliseconds(), outbox.Plainly("later"))
			if err != nil {
				return fmt.Errorf("retry %d: %w", id, err)
			}
			if !ok {
				return fmt.Errorf("retry %d: the claim has lost it", id)
			}
		}
		return nil
	})
}

// WantWrongIndexes compares the findings of an IndexCheck.
func WantWrongIndexes(t *testing.T, c interface {
	WrongIndexes(context.Context) ([]string, error)
}, want ...string) {
	t.Helper()
	got, err := c.WrongIndexes(t.Context())
	NoError(t, err)
	if !slices.Equal(got, want) {
		t.Fatalf("wrong indexes %v, want %v", got, want)
	}
}

// Gate is the address of the gateway. Nothing is sent to it.
const Gate = "https://gateway.example/refunds"

// TargetOf is ClaimRequest.TargetOf for the built-in effects.
var TargetOf = map[string]string{
	outbox.TicketIssueRefund: outbox.LedgerRefund, outbox.TicketInventorySync: outbox.LedgerInventory, outbox.TicketInventoryRelease: outbox.LedgerRelease,
}

// MarkRefund makes the target of refunds real, at Gate.
func MarkRefund[T Tx](t *testing.T, db DB[T]) {
	t.Helper()
	Update(t, db, func(tx T) error {
		missing, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: Gate, Credential: "old"}}, "test")
		if len(missing) > 0 {
			return fmt.Errorf("missing %v", missing)
		}
		return err
	})
}

// ScopeOf is the scope of a target at its address in the file; without a name, that of the local effects.
func ScopeOf[T Tx](t testing.TB, db DB[T], name string) outbox.Scope {
	t.Helper()
	if name == "" {
		return outbox.LocalEffects()
	}
	return outbox.RealTarget(name, View(t, db, func(tx T) (outbox.Target, error) { return tx.Target(name) }).Address)
}

// Sending puts a refund into the hands of a worker, and returns its claim and its first send.
func Sending[T Tx](t *testing.T, db DB[T]) (outbox.Claim, outbox.Begin) {
	t.Helper()
	MarkRefund(t, db)
	Put(t, db, outbox.TicketIssueRefund, 1)
	c := Claim(t, db, outbox.ClaimRequest{Limit: 1, Scope: ScopeOf(t, db, outbox.LedgerRefund), TargetOf: TargetOf})
	return c, outbox.Begin{Ticket: c.Tickets[0].ID, Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: Gate,
		Request: outbox.Request{Key: "k", Body: []byte("first")}}
}

// Begin writes the row of an attempt.
func Begin[T Tx](t *testing.T, db DB[T], b outbox.Begin) (begun outbox.Begun) {
	t.Helper()
	Update(t, db, func(tx T) (err error) { begun, err = tx.BeginAttempt(b); return err })
	return begun
}
