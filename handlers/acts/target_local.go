package acts

import (
	"fmt"

	"comanda/store"
)

// CheckLocal returns a Problem for one gateway of several: its refunds would be simulated while the others are real.
func CheckLocal(target string) error {
	if family := store.Family(target); family != target {
		return Problem(fmt.Sprintf("one gateway can't be simulated beside real ones: pause %s, take its table out of the settings, or make all of %s local", target, family))
	}
	return nil
}
