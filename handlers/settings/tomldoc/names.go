package tomldoc

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Name is the flag that a row of keys stands for. So url in [refund], refund.url and refund-url are one setting.
func Name(keys ...string) string { return strings.Join(keys, "-") }

// Item is the key that stands in a path for the n-th of several [[tables]], from 0.
func Item(n int) string { return "#" + strconv.Itoa(n) }

// IsItem reports whether a key of a path is an Item.
func IsItem(key string) bool { return strings.HasPrefix(key, "#") }

// Leaf is a value that is no table, with the keys that lead to it.
type Leaf struct {
	Keys  []string
	Value any
}

// Leaves lists what a table and the tables within it hold, by key. Any other value is its own leaf, without keys.
func Leaves(value any) (all []Leaf) {
	table, isTable := value.(map[string]any)
	if !isTable {
		return []Leaf{{Value: value}}
	}
	for _, key := range slices.Sorted(maps.Keys(table)) {
		for _, leaf := range Leaves(table[key]) {
			leaf.Keys = slices.Insert(leaf.Keys, 0, key)
			all = append(all, leaf)
		}
	}
	return all
}

// Values returns the settings of the table at a path, by their Name within it. They include those that stand above all
// tables: refund-url is url for the path refund.
func (d Document) Values(path ...string) map[string]any {
	values := map[string]any{}
	for _, leaf := range Leaves(d.table(path)) {
		values[Name(leaf.Keys...)] = leaf.Value
	}
	for key, value := range d {
		rest, ours := strings.CutPrefix(key, path[0]+"-")
		if !ours {
			continue
		}
		for _, leaf := range Leaves(value) {
			values[Name(slices.Insert(leaf.Keys, 0, rest)...)] = leaf.Value
		}
	}
	return values
}

// table is nil if a path leads to no table.
func (d Document) table(path []string) map[string]any {
	value := d[path[0]]
	for _, key := range path[1:] {
		value = child(value, key)
	}
	table, _ := value.(map[string]any)
	return table
}

func child(parent any, key string) any {
	list, _ := parent.([]any)
	for i, one := range list {
		if Item(i) == key {
			return one
		}
	}
	table, _ := parent.(map[string]any)
	return table[key]
}

// Rewrite replaces each value, also those in [[tables]], by what change returns for its Name. nil removes the key.
func (d Document) Rewrite(change func(name string, value any) any) { rewrite(d, nil, change) }

func rewrite(table map[string]any, under []string, change func(name string, value any) any) {
	for _, key := range slices.Sorted(maps.Keys(table)) {
		keys := append(slices.Clone(under), key)
		inner := tablesIn(table[key])
		for _, one := range inner {
			rewrite(one, keys, change)
		}
		if len(inner) > 0 {
			continue
		}
		table[key] = change(Name(keys...), table[key])
		if table[key] == nil {
			delete(table, key)
		}
	}
}

// Set writes a flag into the one table of its kind, where the console's forms look for it, or else at the top.
func (d Document) Set(kinds []string, name string, value any) {
	for _, kind := range kinds {
		key, ofKind := strings.CutPrefix(name, kind+"-")
		if !ofKind {
			continue
		}
		if d[kind] == nil {
			d[kind] = map[string]any{}
		}
		if tables := tablesIn(d[kind]); len(tables) == 1 {
			tables[0][key] = value
			return
		}
	}
	d[name] = value
}

// tablesIn returns a table, or several [[tables]], or nothing for another value.
func tablesIn(value any) (tables []map[string]any) {
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	for _, one := range list {
		if table, isTable := one.(map[string]any); isTable {
			tables = append(tables, table)
		}
	}
	return tables
}
