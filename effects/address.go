package effects

import (
	"errors"
	"fmt"

	"comanda/effects/egress"
	"comanda/schema/translate"
)

// CheckAddress refuses an address that the HTTP client would refuse later; an empty one is accepted. The error names
// setting, and insecureFlag if plain http is the only fault.
func CheckAddress(setting, address, insecureFlag string, plainHTTP bool) error {
	if address == "" {
		return nil
	}
	err := egress.Check(address, plainHTTP)
	if errors.Is(err, egress.ErrPlain) {
		return translate.Errorf("%s %w: give an address with https, or %s if the way there is your own", setting, err, translate.Phrase(insecureFlag))
	}
	if err != nil {
		return fmt.Errorf("%s %w", setting, err)
	}
	return nil
}
