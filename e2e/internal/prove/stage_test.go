package prove

import (
	"fmt"
	"strings"
	"testing"

	"comanda/e2e/internal/harness"
)

func TestChildGetsItsURLByEnvironment(t *testing.T) {
	var c harness.Command
	(&Proof{File: "postgres://shop:hush@db/shop"}).GiveDatabase(&c)
	if len(c.Args) > 0 || !strings.Contains(fmt.Sprint(c.Env), "hush") {
		t.Errorf("its arguments are %q", c.Args)
	}
}
