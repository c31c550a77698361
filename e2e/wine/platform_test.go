//go:build integration && linux

package wine

import (
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func TestPlatformsOwnTestsPass(t *testing.T) {
	t.Parallel()
	for name, path := range map[string]string{"platform": "comanda/store/platform", "power": "comanda/handlers/ops/power"} {
		exe := e2etest.BuiltForWindows(t, name+".test.exe", "test", "-c", "-vet=off", path)
		said := start(t, newFolder(t, name), nil, exe, "-test.v").succeeds()
		mustContain(t, said, "--- PASS")
		if strings.Contains(said, "--- SKIP") {
			t.Errorf("a test was skipped:\n%s", said)
		}
	}
}
