//go:build integration

package released

import (
	"slices"
	"testing"

	"comanda/e2e/internal/shoptest"
)

// signalFace is what a program has for signals, child runs, reruns and trends.
func signalFace(t *testing.T, exe string) []string {
	t.Helper()
	s := newOldShop(t, shoptest.OnFile(t, exe), &oldVendors{})
	s.settings = signalSettings() + unlistedSettings
	s.open(oldGateway)
	s.startRun("parcel", "cancelled") // run 1, whose rerun has something to do
	s.awaitStates("cancelled", "running")
	s.run("runs", "cancel", "1")
	s.awaitRows(`SELECT id FROM runs_v WHERE ended_at IS NOT NULL`, "1")
	s.startRun("parcel", "paid")
	s.pay("paid", "first")
	s.awaitStates("paid", "completed")
	s.startRun("purchase", "unpaid")
	s.awaitRows(`SELECT status FROM run_steps_v WHERE run_key = 'unpaid' AND step = 'payment'`, "waiting")
	return slices.Concat(jsonFace(t, s.Proof, signalJSON),
		exitFace(t, s.Proof, s.server, signalExitCodes), pageFace(t, s.server, signalBookmarks))
}

// unlistedSettings use the keys that settingFace can't list. The server would not start if one of them were gone.
const unlistedSettings = `
[effect-defaults]
remembers-refusals = true

[workflow.notice]
deadline = '2h'
output = '.steps.survey'
on-end = 'survey'
step = [{ name = 'survey', effect = 'survey' }]
`

var signalJSON = []string{
	"runs show --key unpaid --db FILE", "runs signal --key unpaid payment --db FILE", "runs rerun 1 --db FILE",
	"runs start parcel --key paid --aggregate paid --wait --db FILE",
}

var signalExitCodes = []string{
	"runs start parcel --db FILE", "runs start odd --db FILE", "runs start parcel --input odd --db FILE",
	"runs start handover --wait --db FILE", "runs signal 99 payment --db FILE", "runs rerun 99 --db FILE", "runs end 1 --db FILE",
}

var signalBookmarks = []string{"/trends", "/manual/signals", "/manual/children", "/manual/recipes", "/manual/monitoring"}
