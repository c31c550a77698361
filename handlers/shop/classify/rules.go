package classify

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"comanda/handlers/shop/order"
)

// Rules classify by data alone. A nil *Rules is the built-in ones. They may be used by several goroutines.
type Rules struct {
	heads        map[string]string // labels by how a SKU begins, in upper case
	hyphens      int               // the most that one of them has
	patterns     []pattern         // the longest first
	normal, high int64
}

// pattern is a key with a *, cut at each of them.
type pattern struct {
	parts []string
	label string
}

var builtIn = New(Config{})

// New makes the rules of a table that Check found nothing wrong with.
func New(c Config) *Rules {
	r := &Rules{heads: map[string]string{}}
	r.normal, r.high = c.sizes()
	families := c.families()
	keys := slices.SortedFunc(maps.Keys(families), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	for _, key := range keys {
		upper := strings.ToUpper(key)
		if strings.Contains(key, "*") {
			r.patterns = append(r.patterns, pattern{strings.Split(upper, "*"), families[key]})
			continue
		}
		r.heads[upper] = families[key]
		r.hyphens = max(r.hyphens, strings.Count(upper, "-"))
	}
	return r
}

// Classify names an order's category and priority.
//
// Category: the one family of all its lines; "mixed" when lines are of several families, "other" when every line is of
// a family that the rules do not know, or there is none.
// Priority: "low", "normal" or "high", by the units of all lines together.
func (r *Rules) Classify(lines []order.Line) (category, priority string) {
	if r == nil {
		r = builtIn
	}
	var units int64
	category = other
	for i, l := range lines {
		units += l.Quantity // at most 1,000 lines of 1,000,000,000; a weight's decimals are left out
		f := r.family(l.SKU)
		switch {
		case i == 0:
			category = f
		case category != f:
			category = mixed
		}
	}
	return category, r.priority(units)
}

func (r *Rules) priority(units int64) string {
	switch {
	case units < r.normal:
		return "low"
	case units < r.high:
		return "normal"
	}
	return "high"
}

// family is the label of the first pattern that fits, or of the longest beginning that ends at a hyphen or with the SKU.
func (r *Rules) family(sku string) string {
	if len(r.patterns) > 0 {
		upper := strings.ToUpper(sku)
		for _, p := range r.patterns {
			if p.fits(upper) {
				return p.label
			}
		}
	}
	label, rest, more := other, sku, true
	for n := 0; n <= r.hyphens && more; n++ {
		_, rest, more = strings.Cut(rest, "-")
		head := sku
		if more {
			head = sku[:len(sku)-len(rest)-1]
		}
		if found := r.heads[strings.ToUpper(head)]; found != "" {
			label = found
		}
	}
	return label
}

// fits reports whether a SKU in upper case has the pattern's parts in their order, the first and the last at its ends.
func (p pattern) fits(sku string) bool {
	first, last := p.parts[0], p.parts[len(p.parts)-1]
	if len(sku) < len(first)+len(last) || !strings.HasPrefix(sku, first) || !strings.HasSuffix(sku, last) {
		return false
	}
	sku = sku[len(first) : len(sku)-len(last)]
	for _, part := range p.parts[1 : len(p.parts)-1] {
		_, after, found := strings.Cut(sku, part)
		if !found {
			return false
		}
		sku = after
	}
	return true
}
