//go:build integration

package simulation

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// A judge that used the program's own arithmetic would agree with its faults.
func TestJudgeSharesNoCode(t *testing.T) {
	ours, _ := filepath.Glob("*.go")
	standIns, _ := filepath.Glob("../world/standin/*.go")
	if len(ours) == 0 || len(standIns) == 0 {
		t.Fatal("the files are not found")
	}
	for _, name := range append(ours, standIns...) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, imported := range file.Imports {
			path, isOurs := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), "comanda/")
			if isOurs && path != "e2e/world/standin" && !strings.HasPrefix(path, "e2e/simulation/internal/") && name+" "+path != "box_test.go handlers/app" {
				t.Errorf("%s imports %s", name, path)
			}
		}
	}
}
