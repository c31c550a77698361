package articlelist

import (
	"context"
	"slices"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// The answers to a list whose ids contradict the shop's articles.
const (
	FollowIDs = "follow" // it is this shop's export, and its products have changed
	IgnoreIDs = "ignore" // it is another shop's
)

// vendorOf says whose ids a sheet has, or "" if no vendor would know them.
func vendorOf(c columns, header []string) string {
	switch {
	case c.has(vendorID) && spreadsheet.Key(header[c.of[vendorID][0]]) == "token":
		return till.Square
	case c.has(vendorID) && c.has(regularPrice):
		return till.WooCommerce
	case c.has(vendorID) || !c.has(handle):
		return ""
	case c.has(byWeight):
		return till.LoyverseHandle
	}
	return till.ShopifyHandle
}

// checkIDs refuses a vendor's id in two rows. A handle that several rows share names none of them.
func (l *List) checkIDs() {
	firsts := map[till.VendorID]*entry{}
	for i := range l.entries {
		e := &l.entries[i]
		id := e.id()
		first := firsts[id]
		switch {
		case !e.hasID:
		case first == nil:
			firsts[id] = e
		case id.IsHandle():
			first.hasID = false
			e.hasID = false
		default:
			e.addFaults(idTwice.With(id.ID, first.at))
			e.hasID = false
		}
	}
}

// knownIDs are the ids that the shop's articles have at the vendors of a list.
type knownIDs struct {
	imported map[till.VendorID]*knownArticle
	taught   map[till.VendorID][]*knownArticle // by the orders of sources
	sources  map[string][]string               // that have taught any, by vendor
}

// readIDs reads each page in a transaction of its own.
func (p *planner) readIDs(ctx context.Context, db *store.DB, vendors []string) error {
	p.ids = knownIDs{imported: map[till.VendorID]*knownArticle{}, taught: map[till.VendorID][]*knownArticle{}, sources: map[string][]string{}}
	for _, vendor := range vendors {
		last := stock.ArticleID{VendorID: till.VendorID{Vendor: vendor}}
		for more := true; more; {
			var page []stock.ArticleID
			err := db.View(ctx, func(tx *outbox.Tx) (err error) {
				page, err = stock.In(tx).ArticleIDsAfter(last, pageSize)
				return err
			})
			if err != nil {
				return err
			}
			for _, last = range page {
				p.ids.add(last, p.withSKU(last.SKU))
			}
			more = len(page) == pageSize
		}
	}
	return nil
}

func (k knownIDs) add(id stock.ArticleID, a *knownArticle) {
	switch {
	case a == nil: // it was set while the shop was read, so this plan is not written
	case id.Source == "":
		k.imported[id.VendorID] = a
	default:
		k.taught[id.VendorID] = append(k.taught[id.VendorID], a)
		if !slices.Contains(k.sources[id.Vendor], id.Source) {
			k.sources[id.Vendor] = append(k.sources[id.Vendor], id.Source)
		}
	}
}
