package e2e

import (
	"net"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func TestDemoRefusesATakenAddressBeforeItFillsItsFile(t *testing.T) {
	t.Parallel()
	taken := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer taken.Close()
	_, errs, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "demo", "--addr", taken.Addr().String())
	if code == 0 || strings.Contains(errs, "Making up") || !strings.Contains(errs, "can't listen on") {
		t.Errorf("the demo ends with %d, and prints %q", code, errs)
	}
}
