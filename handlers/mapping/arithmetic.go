package mapping

import (
	"fmt"

	"comanda/schema/money"
)

// arithmetic makes jq's function name(a; b) of an exact operation on two of the vendor's numbers. Its result is a text,
// which an order takes as it takes the vendor's own digits.
func arithmetic(name string, operation func(a, b money.Amount) money.Amount) func(any, []any) any {
	return func(_ any, args []any) any {
		var terms [2]money.Amount
		for i, v := range args {
			text, err := exact(v)
			if err != nil {
				return fmt.Errorf("a number of %s %w", name, err)
			}
			if terms[i], err = money.Parse(text); err != nil {
				return fmt.Errorf("%s needs plain decimal numbers, not %s", name, found(v))
			}
		}
		return operation(terms[0], terms[1]).String()
	}
}
