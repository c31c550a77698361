package mapping

import (
	"slices"

	"comanda/handlers/shop/order"
)

// addLine adds a line to the sale, or sums it with the one of its SKU, whose refs count. index has the places by SKU.
func (s *Sale) addLine(index map[string]int, line order.Line, refs map[string]string) error {
	at, isKnown := index[line.SKU]
	if !isKnown {
		index[line.SKU] = len(s.Order.Lines)
		s.Order.Lines, s.LineRefs = append(s.Order.Lines, line), append(s.LineRefs, refs)
		return nil
	}
	s.Order.Lines[at].Sold = s.Order.Lines[at].Sold.Plus(line.Sold)
	return s.Order.Lines[at].Add(line)
}

// GivenLine is a line as the mapping gave it, before those of one SKU were summed.
type GivenLine struct {
	order.Line
	Alias string // another SKU under which the article may be known
	Refs  map[string]string
}

// HasAliases reports whether KeepSKUs may change anything.
func (s *Sale) HasAliases() bool {
	return slices.ContainsFunc(s.Given, func(l GivenLine) bool { return l.Alias != "" })
}

// KeepSKUs gives each article its alias, if an earlier version of the order knows it only so. A mapping can thus name
// articles anew without making its old orders differ.
func (s *Sale) KeepSKUs(earlier []order.Line) {
	known := make(map[string]bool, len(earlier))
	for _, l := range earlier {
		known[l.SKU] = true
	}
	o, index, renamed := *s.Order, map[string]int{}, false
	o.Lines = nil
	kept := Sale{Order: &o}
	for _, l := range s.Given {
		if l.Alias != "" && known[l.Alias] && !known[l.SKU] {
			l.SKU, renamed = l.Alias, true
		}
		if kept.addLine(index, l.Line, l.Refs) != nil {
			return
		}
	}
	if renamed {
		s.Order.Lines, s.LineRefs = o.Lines, kept.LineRefs
	}
}

// aliasOf reads a line's alias; "" if it has none that could be a SKU.
func aliasOf(line any) string {
	fields, _ := line.(map[string]any)
	if fields["alias"] == nil {
		return ""
	}
	alias, _ := ownID("alias", fields["alias"], order.Sender{})
	return alias
}
