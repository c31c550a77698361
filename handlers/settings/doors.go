package settings

import (
	"context"
	"errors"
	"os"

	"comanda/store"
)

// DoorWarnings tells of the ways in which a stranger's order could cause a real refund. disk is how the database is opened.
func (c ServeConfig) DoorWarnings(ctx context.Context, disk store.Options) (all []string) {
	if len(Gateways(c.Remote.Targets)) == 0 {
		return nil
	}
	cashier := c.Webhooks.Unsigned() && c.hasCashier(ctx)
	if cashier {
		peek(ctx, c.DB, disk, c.Webhooks.CloseIfSetUp)
	}
	if c.Webhooks.RefundUnsigned && c.Webhooks.Unsigned() {
		all = append(all, "webhook-unsigned-refunds is send: any caller that reaches /webhooks/orders can cause a real refund; give webhook-secret-file")
	}
	if c.Webhooks.Unsigned() && cashier {
		all = append(all, "refunds are REAL, and a cashier can cause one by an order to /webhooks/orders, which asks for no signature; give webhook-secret-file")
	}
	if len(c.Webhooks.AllowOrigins) == 0 { // no token sends orders then
		return all
	}
	names, known := tokensThatRefund(ctx, c.DB, disk)
	if !known {
		return append(all, "refunds are REAL, and a till's token that was made without --hold-refunds can cause them: `comanda doctor` names such tokens")
	}
	for _, name := range names {
		all = append(all, "token "+name+": "+store.TokenRefundsAdvice)
	}
	return all
}

// tokensThatRefund asks the file, unless that would take a connection or an upgrade.
func tokensThatRefund(ctx context.Context, path string, disk store.Options) (names []string, known bool) {
	if store.IsURL(path) {
		return nil, false
	}
	if _, err := os.Stat(path); err != nil {
		return nil, true
	}
	known = peek(ctx, path, disk, func(tx *store.Tx) (err error) {
		names, err = tx.TokensThatRefund()
		return err
	})
	return names, known
}

// peek reads a database, unless it is missing or would have to be upgraded first.
func peek(ctx context.Context, path string, disk store.Options, read func(*store.Tx) error) bool {
	if plan, err := store.PlanUpgrade(ctx, path, disk); err != nil || plan.From != plan.To {
		return false
	}
	disk.MustExist = true
	db, err := store.Open(ctx, path, disk)
	return err == nil && errors.Join(db.View(ctx, read), db.Close()) == nil
}
