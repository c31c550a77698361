package settings

import (
	"slices"

	"comanda/handlers/settings/target"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// keepBooks are the vendors whose shops list an order's refunds, and offer to refund whatever that list leaves.
var keepBooks = []string{"woocommerce", "shopify"}

// shopBooks lists the sources whose shops are to learn of money that goes back by hand, each with the target that can tell
// them. It also tells the targets, which route such records by it.
func shopBooks(sources []source.Config, targets []TargetConfig) (all []shop.ShopBooks) {
	recorders := map[string]*target.Dialect{}
	for _, s := range sources {
		if !slices.Contains(keepBooks, s.Preset) {
			continue
		}
		books := shop.ShopBooks{Source: s.Name}
		i := slices.IndexFunc(targets, func(t TargetConfig) bool { return t.Records() && t.isShopOf(s, sources) })
		if i >= 0 {
			books.Recorder = targets[i].URL
			recorders[s.Name] = targets[i].Dialect
		}
		all = append(all, books)
	}
	for _, t := range targets {
		if t.Dialect != nil {
			t.Dialect.Recorders = recorders
		}
	}
	return all
}

// Records reports whether the target can have its shop record money that went back by hand.
func (t TargetConfig) Records() bool {
	return outbox.Family(t.Name) == outbox.LedgerRefund && t.Table().Record != ""
}

// isShopOf reports whether the target is a source's own shop. One without an address is, if it is its vendor's only source.
func (t TargetConfig) isShopOf(s source.Config, sources []source.Config) bool {
	if s.URL != "" {
		return slices.Contains(t.Shops, s.Name)
	}
	hasRival := slices.ContainsFunc(sources, func(other source.Config) bool { return other.Name != s.Name && other.Preset == s.Preset })
	return t.Table().Vendor == s.Preset && !hasRival
}
