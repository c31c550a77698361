package workflows

import (
	"testing"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// An at-least-once effect repeats any other send in doubt. Here the lost database may have freed the stock.
func TestRollbackDoesNotRepeatAPresumedSend(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	sc := restoredBeforeCharge(t, setup{others: atLeastOnce}, func(*scene) {})
	sc.act(cancel)
	sc.got("")
	sc.waits("rolling_back", workflow.WaitsInDoubt, "charge")
}
