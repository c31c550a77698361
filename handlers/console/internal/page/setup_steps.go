package page

import "slices"

// SetUpSteps are the owner's steps after the account, in their order. No step is noted as done: what is left follows from the shop
// as it is, so a kill, a second browser or a change under Settings can't make the list wrong.
var SetUpSteps = []string{"articles", "shop", "gateway", "stock", "limit", "trial", "backups", "alerts"}

// StepPath leads to a step if that is left, and otherwise to the next one that is.
func StepPath(step string) string { return "/welcome/" + step }

// stepAfter is where a step leads that is left for later.
func stepAfter(step string) string {
	if i := slices.Index(SetUpSteps, step) + 1; i < len(SetUpSteps) {
		return StepPath(SetUpSteps[i])
	}
	return "/"
}
