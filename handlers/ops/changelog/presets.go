package changelog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Presets once had versions, and settings may still name one, as in "shopify@1". Today every name means the newest.

// lastSchemaWithVersions is that of the last release in which a preset's plain name meant its version 1.
const lastSchemaWithVersions = 104

// presetBelow makes a condition whose subjects are the tables of a kind that mean an earlier version of a preset. A subject
// names the changed keys that its table sets itself, since they were written for that version.
func presetBelow(kind, preset string, version int, changedKeys ...string) condition {
	return listed(func(f *facts) (subjects []string) {
		for _, table := range f.tables(kind) {
			written, _ := table["preset"].(string)
			name, digits, hasVersion := strings.Cut(written, "@")
			meant, _ := strconv.Atoi(cmp.Or(digits, "1")) // any other text names no preset
			meansNewest := !hasVersion && f.Schema > lastSchemaWithVersions
			if name != preset || meant >= version || meansNewest {
				continue
			}

			tableName, _ := table["name"].(string)
			subject := strings.TrimSpace(fmt.Sprintf("[%s] %s", kind, tableName))
			own := slices.DeleteFunc(slices.Clone(changedKeys), func(key string) bool { return table[key] == nil })
			if len(own) > 0 {
				subject += " with your own " + strings.Join(own, " and ")
			}
			subjects = append(subjects, subject)
		}
		return subjects
	})
}
