package settings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Modes tells where each of the named targets' effects go: "lab", to the lab's table, or "real", to an address.
func Modes(names []string, targets []TargetConfig) map[string]string {
	modes := map[string]string{}
	for _, name := range names {
		modes[name] = "lab"
	}
	for _, t := range targets {
		modes[t.Name], modes[outbox.Family(t.Name)] = "real", "real"
		if t.Name == outbox.LedgerInventory { // see withImplied
			modes[outbox.LedgerRelease] = "real"
		}
	}
	return modes
}

// withImplied adds the targets that are real with these: the family of a gateway, and the release of stock that was really taken.
func withImplied(targets []outbox.TargetAddress) (all []outbox.TargetAddress) {
	given := map[string]bool{}
	for _, t := range targets {
		given[t.Name] = true
		all = append(all, t)
		if family := outbox.Family(t.Name); !given[family] {
			given[family] = true
			all = append(all, outbox.TargetAddress{Name: family, URL: outbox.SeveralGateways})
		}
	}
	if given[outbox.LedgerInventory] && !given[outbox.LedgerRelease] {
		all = append(all, outbox.TargetAddress{Name: outbox.LedgerRelease})
	}
	return all
}

// refuseMissing is the error of a start that lacks the addresses of the shop's real targets.
func refuseMissing(missing []string) error {
	switch {
	case len(missing) == 0:
		return nil
	case !outbox.MovesOrder(missing[0]):
		return Usage(translate.Errorf(
			"this file sends its %[1]s effects out for real, and nothing may simulate them: give their table with its url in the settings",
			missing[0]))
	}
	return Usage(translate.Errorf(
		"this file sends its %[1]s effects out for real, and nothing may simulate them: give --%[1]s-url or its table in the settings",
		missing[0]))
}

// LogNameInKeys writes the name in the idempotency keys into the log, where it outlives a lost file.
func LogNameInKeys(ctx context.Context, db *store.DB, log *slog.Logger) {
	var name string
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		name, err = tx.Shop()
		return err
	})
	if err != nil {
		log.Warn("the name in this database's idempotency keys can't be read: run `comanda doctor`", "error", err)
		return
	}
	log.Info("the name in this database's idempotency keys", "name", cmp.Or(name, "none"))
}

// CheckReal returns the error with which MakeReal would refuse these targets. It writes nothing.
func (c RemoteConfig) CheckReal(tx *outbox.Tx) error {
	if may, err := tx.MayLackSettings(); may || err != nil {
		return err
	}
	missing, err := c.Missing(tx)
	return cmp.Or(err, refuseMissing(slices.DeleteFunc(missing, outbox.IsOwnEffect)))
}

// Missing names the file's real targets for which these settings have no address.
func (c RemoteConfig) Missing(tx *outbox.Tx) ([]string, error) {
	var given []outbox.TargetAddress
	for _, t := range c.Targets {
		given = append(given, outbox.TargetAddress{Name: t.Name, URL: t.URL})
	}
	for _, name := range c.InGo {
		given = append(given, outbox.TargetAddress{Name: name, URL: outbox.InCode})
	}
	known, err := tx.Targets()
	return outbox.MissingAddresses(known, withImplied(given)), err
}

// MakeReal records the real targets, as the relay has assembled them, and their shops. A target that once was real is never
// simulated: if one of the shop's is missing, the error is a *UsageError.
func (c RemoteConfig) MakeReal(tx *outbox.Tx, targets []outbox.TargetAddress) error {
	gateway, err := tx.Target(outbox.LedgerRefund)
	if err != nil {
		return err
	}
	missing, err := tx.MakeReal(withImplied(targets), "start")
	if err != nil {
		return fmt.Errorf("mark the targets: %w", err)
	}
	if len(missing) > 0 {
		return refuseMissing(missing)
	}
	hasGateway := slices.ContainsFunc(targets, func(t outbox.TargetAddress) bool { return outbox.Family(t.Name) == outbox.LedgerRefund })
	if hasGateway && !gateway.Real() {
		if err := shop.In(tx).HoldRefundsWithoutLimit(); err != nil {
			return err
		}
	}
	if lacks, err := tx.LacksSettings(); err != nil || (lacks && len(c.ShopStocks) == 0) {
		return err
	}
	if err := shop.In(tx).SetShopBooks(c.ShopBooks); err != nil {
		return err
	}
	return shop.In(tx).SetShopStocks(c.ShopStocks)
}

// NoteSenders records that there is a source in comanda's own format, beside which no refund is simulated.
func (c ServeConfig) NoteSenders(tx *outbox.Tx) error {
	if name := c.firstSender(); name != "" {
		return shop.In(tx).NoteSender(name)
	}
	return nil
}

// firstSender is the name of the first source in comanda's own format, or "".
func (c ServeConfig) firstSender() string {
	for _, s := range c.Sources {
		if s.Map == "" {
			return s.Name
		}
	}
	for _, sender := range c.Webhooks.Senders {
		if sender.Name != "" {
			return sender.Name
		}
	}
	return ""
}

// IsLesson reports whether a new database would simulate refunds under these settings. See outbox.Tx.SimulatesRefunds.
func (c ServeConfig) IsLesson() bool {
	hasSource := len(c.Sources) > 0 || c.firstSender() != ""
	return !hasSource && !c.Remote.HasShop()
}

// HasShop reports whether these settings have a shop's target or a rule.
func (c RemoteConfig) HasShop() bool {
	return len(c.Rules) > 0 || slices.ContainsFunc(c.Targets, func(t TargetConfig) bool { return !outbox.IsOwnEffect(t.Name) })
}

// SetRules makes the settings' rules those of the file. It follows MakeReal. After the commit, call warn to log the rules that
// were removed.
func (c RemoteConfig) SetRules(tx *outbox.Tx) (warn func(log *slog.Logger), err error) {
	lacks, err := outbox.StartedWithoutSettings(tx, len(c.Targets)+len(c.InGo) > 0)
	if err != nil {
		return nil, err
	}
	if lacks && len(c.Rules) == 0 { // the file keeps its own meanwhile
		return func(*slog.Logger) {}, nil
	}
	removed, err := shop.In(tx).SetRules(c.Rules, "start")
	if err != nil {
		return nil, fmt.Errorf("keep the rules: %w", err)
	}
	return func(log *slog.Logger) {
		for _, r := range removed {
			log.Warn("a rule is no longer in the settings, and ends for every process of this file", "on", r.On, "ticket", r.Ticket)
		}
	}, nil
}

// NameShop gives the file the name of --shop, if there is one. The error is a *UsageError if the file must keep another.
func (c RemoteConfig) NameShop(tx *outbox.Tx) error {
	name := c.Shop
	switch c.Shop {
	case "":
		return nil
	case "none":
		name = ""
	}
	err := shop.In(tx).NameShop(name, "start")
	if errors.Is(err, shop.ErrShopNamed) {
		return Usage(fmt.Errorf("--shop %s: %w, and must keep it: leave --shop out", c.Shop, err))
	}
	return err
}
