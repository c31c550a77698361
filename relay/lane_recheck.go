package relay

import (
	"context"

	"comanda/relay/recheck"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// gateways returns the targets of refunds, for the checks of refunds that can still fail.
func (r *Runner) gateways() (all []recheck.Gateway) {
	for _, l := range r.lanes {
		if outbox.Family(l.remote.Name) == outbox.LedgerRefund {
			all = append(all, l.asGateway())
		}
	}
	return all
}

func (l *lane) asGateway() recheck.Gateway {
	remote := l.remote
	g := recheck.Gateway{
		Name: remote.Name, Rate: remote.Rate, FailsWithin: remote.FailsWithin, PendingFor: remote.PendingFor,
		CanLookup: remote.CanLookup, CanFollow: remote.CanFollow, Knows: remote.Knows,
		Lookup:  func(ctx context.Context, o outbox.Outgoing) outbox.Finding { return l.lookup(ctx, o).Finding },
		Tickets: func(tx *outbox.Tx) (outbox.Outlook, error) { return tx.Outlook(l.scope(), l.r.targetOf) },
		IsBusy:  func() bool { return len(l.workers) > 0 || l.pace.next() > 0 },
		Redact:  l.veil,
		Log:     l.log,
	}
	if remote.canList() {
		g.List = func(ctx context.Context, o outbox.Outgoing) shop.Listing {
			ctx, cancel := context.WithTimeout(ctx, remote.Timeout)
			defer cancel()
			return remote.Client.(Lister).List(ctx, o)
		}
	}
	return g
}
