package settings

import "comanda/handlers/shop/source"

// tellOfOriginals names the sources that copy nothing to the targets. A shop that is also the gateway lists its records
// before each send, and that list may bring a record before the source does.
func tellOfOriginals(sources []source.Config, targets []TargetConfig) {
	var names []string
	for _, s := range sources {
		if s.CopiesNothing {
			names = append(names, s.Name)
		}
	}
	for _, t := range targets {
		if t.Dialect != nil {
			t.Dialect.CopyNothing = names
		}
	}
}
