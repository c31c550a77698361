package e2e

import (
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// CONTRIBUTING.md gives every package exactly one part. With -v the test prints the lines of each part.
func TestEveryPackageHasAPart(t *testing.T) {
	parts := listedParts(t)
	lines := map[string]int{}
	for _, file := range treeFiles(t, ".go") {
		if strings.Contains(file, "/testdata/") {
			continue
		}
		part := partOf(parts, strings.TrimPrefix(file, "../"))
		if part == "" {
			t.Fatalf("add the package of %s to a part in CONTRIBUTING.md", file)
		}
		if !strings.HasSuffix(file, "_test.go") {
			lines[part] += strings.Count(e2etest.ReadText(t, file), "\n")
		}
	}
	for _, part := range slices.Sorted(maps.Keys(lines)) {
		t.Logf("%s: %d lines", part, lines[part])
	}
}

// listedParts maps each path in the table of parts to its part.
func listedParts(t *testing.T) map[string]string {
	row := regexp.MustCompile(`(?m)^\| ([^|]+) \| [^|]+ \| [\d,]+ \| (.+) \|$`)
	parts := map[string]string{}
	for _, cells := range row.FindAllStringSubmatch(e2etest.ReadText(t, "../.github/CONTRIBUTING.md"), -1) {
		for _, quoted := range strings.Split(cells[2], ", ") {
			listed := strings.Trim(quoted, "`")
			if parts[listed] != "" {
				t.Errorf("CONTRIBUTING.md lists %s twice", listed)
			}
			_, err := os.Stat("../" + listed)
			if err != nil {
				t.Errorf("CONTRIBUTING.md lists a path that is gone: %v", err)
			}
			parts[listed] = cells[1]
		}
	}
	return parts
}

// partOf returns the part of the longest listed path that contains file, or "".
func partOf(parts map[string]string, file string) string {
	for prefix := file; prefix != "."; prefix = path.Dir(prefix) {
		// These folders mix several parts, so a new package below them gets none by default.
		isMixed := slices.Contains([]string{"schema", "store"}, prefix)
		if isMixed && prefix != path.Dir(file) {
			return ""
		}
		if parts[prefix] != "" {
			return parts[prefix]
		}
	}
	return ""
}
