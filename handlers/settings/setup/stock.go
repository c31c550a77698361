package setup

import (
	"context"
	"slices"
	"strings"

	"comanda/handlers/settings/target"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
)

// Who keeps the stock is one answer and two tables: [inventory] and [release] name the shop, or neither is there.

var stockKinds = []string{outbox.LedgerInventory, outbox.LedgerRelease}

// Stock says who keeps the stock by the file, and who could.
type Stock struct {
	Shops     []StockShop
	Keeper    string // the name of one of Shops, or ""
	Warehouse string // the host of a keeper that is none of Shops, or ""
}

// StockShop is a source whose vendor can keep the stock.
type StockShop struct {
	Name, Preset  string // Preset is that of its [inventory]
	HasKey        bool   // without one, only the form of each table can connect it
	NeedsLocation bool
	Location      string
}

// StockAnswer names the source that is to keep the stock.
type StockAnswer struct {
	Shop, Location string
	Untested       bool
}

// Stock reads the file as it is now. The error is a *Refusal.
func (e *Editor) Stock() (s Stock, err error) {
	_, doc, err := e.read()
	if err != nil {
		return s, err
	}
	inventory := doc.table(outbox.LedgerInventory)
	for _, t := range doc.tables(Source) {
		shop, keeps := stockShop(t)
		if !keeps {
			continue
		}
		if inventory.isAt(t) && s.Keeper == "" {
			s.Keeper = t.name
			shop.Location = inventory.values[flat("with.location")]
		}
		s.Shops = append(s.Shops, shop)
	}
	if s.Keeper == "" {
		s.Warehouse = e.entry(inventory).Host
	}
	return s, nil
}

// KeepsStock reports whether the vendor of a source's preset can keep the stock.
func KeepsStock(preset string) bool { return presetOf(outbox.LedgerInventory, preset) != "" }

// presetOf is the preset of a kind that has the name of another preset, or "".
func presetOf(kind, other string) string {
	name := source.PresetName(other)
	if !slices.Contains(Presets(kind), name) {
		return ""
	}
	return name
}

func stockShop(t table) (shop StockShop, keeps bool) {
	shop = StockShop{Name: t.name, Preset: presetOf(outbox.LedgerInventory, t.values["preset"]), HasKey: t.lends()}
	preset, _ := target.Merged(outbox.LedgerInventory, map[string]any{"preset": shop.Preset}) // it is one of the list, or none
	needs, _ := preset["needs"].([]any)
	shop.NeedsLocation = slices.Contains(needs, any("location"))
	return shop, shop.Preset != ""
}

// isAt reports whether a target's table has the vendor and the address of a source.
func (t table) isAt(shop table) bool {
	sameVendor := source.PresetName(t.values["preset"]) == source.PresetName(shop.values["preset"])
	return sameVendor && strings.TrimRight(t.values["url"], "/") == strings.TrimRight(shop.values["url"], "/")
}

// KeepStockAt gives both tables the address and the key of a source. The error is a *Refusal or outbox.ErrNotFound.
func (e *Editor) KeepStockAt(ctx context.Context, a StockAnswer) (Result, error) {
	if err := e.refuseGivenStock(); err != nil {
		return Result{}, err
	}
	return e.change(ctx, func(text string, doc document) (*draft, error) {
		from, err := doc.find(Source, a.Shop)
		if err != nil {
			return nil, err
		}
		shop, keeps := stockShop(from)
		if !keeps || !shop.HasKey {
			return nil, outbox.ErrNotFound
		}
		location := ""
		if shop.NeedsLocation {
			location = strings.TrimSpace(a.Location)
			if why := e.fault(&Form{}, Field{Type: typeText, Required: true}, location); why != nil {
				why.Key = "with.location"
				return nil, why
			}
		}
		whole := &draft{after: text, untested: a.Untested}
		for _, kind := range stockKinds {
			d, err := stockTable(whole.after, kind, from, location)
			if err != nil {
				return nil, err
			}
			whole.include(d)
		}
		if whole.after == text {
			return nil, nil
		}
		return whole, nil
	})
}

// stockTable drafts one of the two tables. One that is at the shop already keeps its settings. Any other is written anew,
// so that nothing of the former warehouse goes to the shop.
func stockTable(text, kind string, shop table, location string) (*draft, error) {
	doc, err := decode(text)
	if err != nil {
		return nil, ErrByHand
	}
	d := &draft{table: doc.table(kind), after: text}
	if !d.table.isAt(shop) {
		if d.after, err = d.table.remove(text); err != nil {
			return nil, err
		}
		d.table = document{}.table(kind)
		d.set("preset", presetOf(kind, shop.values["preset"]))
		for _, key := range append([]string{"url"}, keyFiles...) {
			d.set(key, shop.values[key])
		}
		if shop.values["insecure-http"] == "true" {
			d.set("insecure-http", true)
		}
	}
	if location != "" {
		d.set("with.location", location)
	}
	if d.assignments == nil {
		return d, nil
	}
	d.after, err = d.table.edit(d.after, d.assignments)
	return d, err
}

// include adds the draft of a further table, which was made from this one's text. The first changed table is the one tested.
func (d *draft) include(next *draft) {
	if next.after == d.after {
		return
	}
	if d.parts == nil {
		d.table, d.assignments, d.removes = next.table, next.assignments, next.removes
	}
	d.parts = append(d.parts, next)
	d.after = next.after
}

// KeepStockHere removes both tables. A start refuses a file that lacks a target which was real, so letGo must make them
// local in the database. It is called only once the file is known to take the change.
func (e *Editor) KeepStockHere(ctx context.Context, letGo func() error) (Result, error) {
	if err := e.refuseGivenStock(); err != nil {
		return Result{}, err
	}
	return e.change(ctx, func(text string, doc document) (*draft, error) {
		whole := &draft{after: text, prepare: letGo}
		for _, kind := range stockKinds {
			d := &draft{table: doc.table(kind), removes: true}
			after, err := d.table.remove(whole.after)
			if err != nil {
				return nil, err
			}
			d.after = after
			whole.include(d)
		}
		if whole.after == text {
			return nil, nil
		}
		return whole, nil
	})
}

// refuseGivenStock refuses an answer while a flag or a variable says where stock moves.
func (e *Editor) refuseGivenStock() error {
	for _, kind := range stockKinds {
		for _, key := range []string{"-url", "-token-file", "-lookup-url"} {
			if by := e.opt.Overrides[kind+key].By; by != "" {
				return &Refusal{Code: "given", Says: []string{by}}
			}
		}
	}
	return nil
}
