package ticket_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// The other tests import the driver by their fixtures, so they would not miss it.
func TestBringsTheDriver(t *testing.T) {
	out := must(exec.Command("go", "list", "-deps", ".").Output())
	if !slices.Contains(strings.Fields(string(out)), "modernc.org/sqlite") {
		t.Error(`a program that imports only this package has no driver "sqlite"`)
	}
}
