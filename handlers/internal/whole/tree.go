package whole

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// tree is a decoded settings file.
type tree = map[string]any

func decode(text []byte) (tree, error) {
	t := tree{}
	text = bytes.ReplaceAll(bytes.TrimPrefix(text, []byte("\ufeff")), []byte("\r\n"), []byte("\n"))
	err := toml.Unmarshal(bytes.ReplaceAll(text, []byte("\r"), []byte("\n")), &t)
	delete(t, "managed")
	return t, err
}

func encode(t tree) ([]byte, error) {
	text, err := toml.Marshal(t)
	return append([]byte("managed = true\n"), text...), err
}

// rewrite gives each value to change under its flag's name, such as refund-url for url in [refund]. nil removes the key.
func rewrite(t tree, prefix string, change func(name string, value any) any) {
	for _, key := range slices.Sorted(maps.Keys(t)) {
		if tables := tablesIn(t[key]); tables != nil {
			for _, table := range tables {
				rewrite(table, prefix+key+"-", change)
			}
		} else if t[key] = change(prefix+key, t[key]); t[key] == nil {
			delete(t, key)
		}
	}
}

func tablesIn(value any) (tables []tree) {
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	for _, one := range list {
		if table, ok := one.(tree); ok {
			tables = append(tables, table)
		}
	}
	return tables
}

// set writes a flag into the one table of its kind, where the console's forms look for it, or else at the top.
func set(t tree, kinds []string, name string, value any) {
	for _, kind := range kinds {
		key, ok := strings.CutPrefix(name, kind+"-")
		if ok && t[kind] == nil {
			t[kind] = tree{}
		}
		if tables := tablesIn(t[kind]); ok && len(tables) == 1 {
			tables[0][key] = value
			return
		}
	}
	t[name] = value
}
