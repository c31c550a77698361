//go:build integration

package released

import (
	"slices"
	"testing"

	"comanda/e2e/internal/shoptest"
)

// appFace is what a program has for an application's table and for limited tokens.
func appFace(t *testing.T, exe string) []string {
	t.Helper()
	s := newOldShop(t, shoptest.OnFile(t, exe), &oldVendors{})
	s.settings = appSettings()
	s.createAppFile("skipped")
	s.open(oldGateway)
	return slices.Concat(metricFace(t, s.server), pageFace(t, s.server, appBookmarks),
		jsonFace(t, s.Proof, appJSON), exitFace(t, s.Proof, s.server, appExitCodes))
}

var appJSON = []string{
	"app-db status --db FILE", "app-db start --rows new --db FILE", "app-db detach --db FILE",
	"token add app --tickets checkout --signals payment --db FILE", "token list --db FILE",
}

var appExitCodes = []string{
	"app-db status --db FILE", "app-db status --db missing.db", "app-db start --db FILE", "app-db start --rows odd --db FILE",
	"app-db start --rows all --db FILE", "app-db detach --db FILE", "token add both --role view --tickets checkout --db FILE",
}

var appBookmarks = []string{"/manual/payment", "/manual/reference-access", "/manual/reference-app-db", "/manual/reference-presets"}
