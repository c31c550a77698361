//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The tool is part of no test run, so nothing else would tell that the code has moved from under it.
func TestToolFitsTheTree(t *testing.T) {
	t.Chdir("../../..")
	for name := range strings.FieldsSeq(coreFiles) {
		if _, err := os.Stat(name); err != nil {
			t.Error(err)
		}
	}
	for pattern := range strings.FieldsSeq(testFiles) {
		if len(must(filepath.Glob(pattern+"_test.go"))) == 0 {
			t.Errorf("no test file is named %s", pattern)
		}
	}
	for name, place := range sqlPlaces {
		if !strings.Contains(string(must(os.ReadFile(name))), place) {
			t.Errorf("%s has no %q, so no mutant of SQL would act", name, place)
		}
	}
}
