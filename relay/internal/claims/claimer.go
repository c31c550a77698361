package claims

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"comanda/relay/config"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Claimer makes a process's claims, and knows which of their tokens are in use.
type Claimer struct {
	Opt    *config.Settings
	Watch  *outbox.Watch
	Calls  calls
	Closed atomic.Bool // no new pass or request may begin

	extraStopWait atomic.Int64 // see ExtraStopWait
}

// New returns the Claimer of opt.Holder.
func New(opt *config.Settings) *Claimer {
	return &Claimer{Opt: opt, Watch: opt.DB.NewWatch(opt.Holder.ID)}
}

// VoidEvery is how often a busy drain or lane searches for void leases. The claims in between free none.
const VoidEvery = time.Second

// FreeAndClaim frees void leases and claims tickets in one transaction.
func (c *Claimer) FreeAndClaim(ctx context.Context, want outbox.ClaimRequest) (claim outbox.Claim, err error) {
	err = c.WithVoidLeases(ctx, func(void []outbox.VoidLease) (_ outbox.Claim, err error) {
		want.Void = void
		claim, err = c.Opt.DB.ClaimPlainly(want)
		if errors.Is(err, db.ErrNotPlain) {
			claim, err = c.Opt.DB.Claim(ctx, want)
		}
		return claim, err
	})
	return claim, err
}

// WithVoidLeases finds the void leases for a claim that frees them.
func (c *Claimer) WithVoidLeases(ctx context.Context, makeClaim func([]outbox.VoidLease) (outbox.Claim, error)) error {
	void, err := c.Watch.Void(ctx)
	if err != nil {
		return err
	}
	void = slices.DeleteFunc(void, c.Calls.holds)
	freed := false
	defer func() { c.Watch.Done(void, freed) }() // also after an error: a dead holder's lock must be given back
	claim, err := makeClaim(void)
	freed = err == nil
	if claim.Freed > 0 {
		c.Opt.Log.Info("leases freed", "tickets", claim.Freed, "parked", claim.Parked)
	}
	return err
}

// NewRequest asks for up to limit tickets under a new token. The token counts as in use from before its claim is
// committed until the caller drops it from Watch.
func (c *Claimer) NewRequest(limit int) outbox.ClaimRequest {
	token := outbox.NewToken()
	c.Watch.Take(token)
	return outbox.ClaimRequest{Limit: limit, Token: token, Lease: c.Opt.Lease, Holder: c.Opt.Holder.ID, TargetOf: c.Opt.TargetOf(),
		Scope: c.Opt.LocalScope(), RetryPolicy: c.Opt.WriteRetryPolicy(), OnWriteFailure: c.logWriteFailure}
}
