package outbox

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/store/outbox/form"
)

var effectName = regexp.MustCompile(`^[a-z][a-z0-9_-]*(\.[a-z0-9_-]+)*$`)

// longestEffectName is in bytes.
const longestEffectName = 64

// graphNames are the graph's names of the built-in nodes.
var graphNames = strings.Fields(`part-refund issue-refund inventory-sync inventory-release order-triage check-credit outbox outbox-relay`)

const unfitName = "an effect can't be called %.50q: take a name in lower case, of at most 64 letters, digits, dots, - and _, that no built-in one has"

// CheckNewEffectName refuses a name that neither a table [effect.NAME] nor a Go function may have.
func CheckNewEffectName(name string) error {
	if err := CheckEffectName(name); err != nil {
		return err
	}
	isWellFormed := effectName.MatchString(name) && len(name) <= longestEffectName
	isReserved := !IsOwnEffect(name) || form.GoesToRun(name) || slices.Contains(graphNames, name)
	if !isWellFormed || isReserved {
		return fmt.Errorf(unfitName, name)
	}
	return nil
}

// StepKeyPrefix returns the beginning that the keys of all steps of one run share. It takes the key of the run, or that of
// any of its steps.
func StepKeyPrefix(key string) string {
	if !IsStepKey(key) {
		return form.StepKeyPrefix(key)
	}
	parts := strings.SplitAfterN(key, ":", 3)
	return parts[0] + parts[1]
}
