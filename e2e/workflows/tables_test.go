package workflows

import (
	"reflect"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"comanda/schema/workflow"
)

// tablesOf writes workflows as comanda.toml has them.
func tablesOf(all ...workflow.Definition) string {
	tables := map[string]any{}
	for _, d := range all {
		var steps []map[string]any
		for _, step := range d.Steps {
			steps = append(steps, keysOfTable(step))
		}
		table := keysOfTable(d)
		table["step"] = steps
		tables[d.Name] = table
	}
	text, err := toml.Marshal(map[string]any{"workflow": tables})
	if err != nil {
		panic(err)
	}
	return "\n" + strings.TrimPrefix(string(text), "[workflow]\n")
}

// keysOfTable has the fields of a struct that are set, by their names in TOML.
func keysOfTable(table any) map[string]any {
	keys := map[string]any{}
	value := reflect.ValueOf(table)
	for i := range value.NumField() {
		name := value.Type().Field(i).Tag.Get("toml")
		isKey := name != "" && name != "-"
		if isKey && !value.Field(i).IsZero() {
			keys[name] = value.Field(i).Interface()
		}
	}
	return keys
}
