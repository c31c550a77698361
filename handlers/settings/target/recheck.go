package target

import (
	"time"

	"comanda/schema/translate"
)

// usualFailsWithin is how long the refunds of a gateway are checked again whose table does not say.
const usualFailsWithin = 30 * 24 * time.Hour

// CanFailFor reads fails-within.
func (c Config) CanFailFor() (time.Duration, error) {
	if c.FailsWithin == "" {
		return usualFailsWithin, nil
	}
	d, err := time.ParseDuration(c.FailsWithin)
	if err != nil {
		return 0, errFailsWithin(c.FailsWithin)
	}
	if d < 0 || d > 8760*time.Hour {
		return 0, errFailsWithin(c.FailsWithin)
	}
	return d, nil
}

func errFailsWithin(given string) error {
	return translate.Errorf(`fails-within must be a time between "0s" and "8760h", not %q`, given)
}

// Knows reports whether the payment with these ids is this gateway's, and whether they are enough to ask for it.
func (d *Dialect) Knows(refs map[string]string) bool {
	for _, name := range d.Config.NeedsRefs {
		if refs[name] == "" {
			return false
		}
	}
	return Route(d.family, refs["gateway"]) == d.index
}
