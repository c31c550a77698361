package changelog

import (
	"maps"
	"slices"
	"strings"

	"comanda/schema/jq"
)

// localTimeKeys lists the keys whose expressions use jq's local time. It searches the file as it is written, since this release
// refuses such a key without a zone. A Go program's workflows are in the database.
func (f *facts) localTimeKeys() []string {
	keys := keysWithLocalTime("", f.written)
	for _, d := range f.usage.Workflows {
		isListed := slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(key, "workflow."+d.Name+".") })
		if !isListed && d.UsesLocalTime() {
			keys = append(keys, "workflow."+d.Name)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (f *facts) lacksZone() bool { return f.written["zone"] == nil }

func keysWithLocalTime(key string, value any) (keys []string) {
	switch value := value.(type) {
	case string:
		if jq.UsesLocalTime(value) {
			return []string{key}
		}
	case []any:
		for _, item := range value {
			keys = append(keys, keysWithLocalTime(key, item)...)
		}
	case map[string]any:
		for _, inner := range slices.Sorted(maps.Keys(value)) {
			keys = append(keys, keysWithLocalTime(strings.TrimPrefix(key+"."+inner, "."), value[inner])...)
		}
	}
	return keys
}
