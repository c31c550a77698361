package target

import (
	"fmt"
	"strings"

	"comanda/store/outbox"
)

// routed is the dialect with the addresses that paths gives for a ticket. They are all below the target's base.
func (d *Dialect) routed(o outbox.Outgoing) (*Dialect, error) {
	if d.formulas["paths"] == nil {
		return d, nil
	}
	t, err := d.ticket(o)
	if err != nil {
		return d, err
	}
	result, err := d.run("paths", t.fields, t)
	if err != nil || result == nil {
		return d, err
	}
	paths, isObject := result.(map[string]any)
	if !isObject {
		return d, fmt.Errorf(`paths gave no object: give null, or one such as { send: "/orders/{order}/refund" }`)
	}
	own := *d
	addresses := map[string]*string{"send": &own.At.Send, "ask": &own.At.Ask, "lookup": &own.At.Lookup, "follow": &own.At.Follow, "list": &own.At.List}
	for name, path := range paths {
		address := addresses[name]
		if address == nil || !strings.HasPrefix(text(path), "/") || dots.MatchString(text(path)) {
			return d, fmt.Errorf("paths gave %.40q as %.20s: give send, ask, lookup, follow or list, each a path that begins with /", text(path), name)
		}
		*address = d.At.base + d.Config.withValues(text(path))
	}
	return &own, nil
}
