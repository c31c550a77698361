//go:build integration

package released

import (
	"slices"
	"testing"

	"comanda/e2e/internal/shoptest"
)

// runFace asks a shop of its own, since a run needs settings.
func runFace(t *testing.T, exe string) []string {
	t.Helper()
	p := shoptest.OnFile(t, exe)
	s := newOldShop(t, p, &oldVendors{})
	s.settings = profitSettings + workflowSettings()
	s.open(oldGateway)
	s.post("/api/tickets", checkoutTicket("cart", false))
	s.awaitRun("cart", "completed", "")
	return slices.Concat(jsonFace(t, p, workflowJSON), exitFace(t, p, s.server, workflowExitCodes), pageFace(t, s.server, workflowBookmarks),
		metricFace(t, s.server))
}

var workflowJSON = []string{"runs list --db FILE", "runs show 1 --db FILE", "runs continue --restored --db FILE"}

var workflowExitCodes = []string{
	"runs list --waiting --db FILE", "runs list --state odd --db FILE", "runs show --key checkout:cart --db FILE", "runs show 99 --db FILE",
	"runs cancel 1 --db FILE", "runs continue 1 --db FILE", "runs refresh 1 --db FILE", "runs supply 1 charge --result {} --db FILE",
	"migrate --db FILE", "migrate --db new.db", "repair --db missing.db",
}

var workflowBookmarks = []string{
	"/runs", "/runs/1", "/cashiers", "/settings/printers", "/reports/losses", "/reports/stock", "/manual/workflows", "/manual/printer",
}
