package acts

import (
	"fmt"

	"comanda/store/outbox"
)

// CheckLocal returns a Problem for one gateway of several: its refunds would be simulated while the others are real.
func CheckLocal(target string) error {
	if outbox.Family(target) != target {
		return Problem(fmt.Sprintf("one gateway can't be simulated beside real ones: pause %s, or remove its table from the settings", target))
	}
	return nil
}
