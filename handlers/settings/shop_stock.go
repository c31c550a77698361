package settings

import (
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/shop/source"
	"comanda/schema/till"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// shopStocks says for each source which targets are the very shop that has taken the stock of its orders.
func shopStocks(sources []source.Config, targets []TargetConfig) (all []shop.ShopStock, err error) {
	for _, s := range sources {
		stock := shop.ShopStock{Source: s.Name, Vendor: s.Preset}
		for _, t := range targets {
			at := map[string]*string{outbox.LedgerInventory: &stock.Inventory, outbox.LedgerRelease: &stock.Release, outbox.LedgerRefund: &stock.Refund}[outbox.Family(t.Name)]
			if at == nil || (at == &stock.Refund && t.Table().Restocks == "") || slices.ContainsFunc(targets, t.deniesStock) {
				continue
			}
			own := t.ownSources(sources)
			if len(own) > 1 && t.Name == outbox.LedgerInventory && !t.hasLocations() {
				return nil, translate.Errorf("sources %s: comanda can't tell which is the shop of [inventory], so a sale might count twice: give each its own url, or write takes-stock = false into those whose sales that shop does not count", strings.Join(own, " and "))
			}
			if slices.Contains(own, s.Name) && (len(own) == 1 || s.URL != "") {
				*at = t.URL
			}
		}
		all = append(all, stock)
	}
	return all, nil
}

func isFalse(b *bool) bool { return b != nil && !*b }

// deniesStock reports whether another target is the same shop, and says that it takes no stock by itself.
func (t TargetConfig) deniesStock(other TargetConfig) bool {
	return isFalse(other.Table().TakesStock) && other.Table().Vendor == t.Table().Vendor && t.Dialect != nil && sameShop(other.Dialect.At.Base(), t.Dialect.At.Base())
}

// ownSources names the sources that take their own stock and may be the target's shop: those of its vendor at its address,
// or else those of its vendor without an address.
func (t TargetConfig) ownSources(sources []source.Config) (names []string) {
	var unplaced []string
	placed := false
	for _, s := range sources {
		if vendor := t.Table().Vendor; vendor == "" || vendor != s.Preset {
			continue
		}
		here := s.URL != "" && sameShop(s.URL, t.Dialect.At.Base())
		placed = placed || here
		switch {
		case isFalse(s.TakesStock) && !t.isOtherLocation(s, sources):
		case here:
			names = append(names, s.Name)
		case s.URL == "":
			unplaced = append(unplaced, s.Name)
		}
	}
	if placed {
		return names
	}
	return unplaced
}

// hasLocations reports whether several sources at the target's address are the locations of one shop. Square lists each
// location by itself, and takes each sale off the stock of the location that has made it.
func (t TargetConfig) hasLocations() bool { return t.Table().Vendor == till.Square }

// isOtherLocation reports whether a source reads another location of the target's shop. Its takes-stock = false then says
// only that the target's location does not count its sales. Its own location does, so they must not be taken again.
func (t TargetConfig) isOtherLocation(s source.Config, sources []source.Config) bool {
	if !t.hasLocations() {
		return false
	}
	location := s.With["location"]
	if location == "" { // the main location, which is the target's unless another source reads that
		return len(t.sourcesAt(sources)) > 1
	}
	return location != t.Table().With["location"]
}

// sourcesAt names the sources of the target's vendor at its address.
func (t TargetConfig) sourcesAt(sources []source.Config) (names []string) {
	vendor := t.Table().Vendor
	for _, s := range sources {
		if vendor != "" && vendor == s.Preset && sameShop(s.URL, t.Dialect.At.Base()) {
			names = append(names, s.Name)
		}
	}
	return names
}

// sameShop compares two addresses as people write them: with or without www, https and a last slash.
func sameShop(a, b string) bool {
	plain := func(address string) string {
		u, err := url.Parse(address)
		if err != nil {
			return address
		}
		host := strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(u.Host), ":443"), ":80")
		return strings.TrimPrefix(host, "www.") + strings.TrimRight(u.Path, "/")
	}
	return plain(a) == plain(b)
}
