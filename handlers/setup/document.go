package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"comanda/handlers/config"
	"comanda/store"
)

// The kinds of tables besides the built-in targets, whose kind is their name.
const (
	Source = "source"
	Alert  = "alert"
	Effect = "effect"
)

const byteOrderMark = "\ufeff"

// table is one source, target or the alerts, as the file has it.
type table struct {
	kind, name string
	path       []string // "source", "#0" for the first [[source]]
	// values are its keys in one spelling, as package config joins them: token-file may be written token.file, or
	// refund-token-file above all tables. A table without values is not in the file.
	values map[string]string
}

// document is the decoded file.
type document map[string]any

func decode(text string) (d document, err error) {
	err = toml.Unmarshal([]byte(strings.TrimPrefix(text, byteOrderMark)), &d)
	return d, err
}

// tables lists the tables of a kind. The alerts and each built-in target have one at least.
func (d document) tables(kind string) (all []table) {
	list, _ := d[kind].([]any)
	for i := range list {
		t := d.table(kind, item(i))
		if kind == Source {
			t.name = t.values["name"]
		} else if len(list) > 1 {
			served, _, _ := strings.Cut(t.values["serves"], ",")
			t.name += "." + cmp.Or(t.values["name"], VendorOf(t.values["preset"]), served)
		}
		all = append(all, t)
	}
	switch {
	case kind == Effect:
		named, _ := d[kind].(map[string]any)
		for _, effect := range config.EffectTables(named) {
			t := d.table(append([]string{kind}, effect.Path...)...)
			t.name = effect.Name()
			all = append(all, t)
		}
	case kind != Source && all == nil:
		all = append(all, d.table(kind))
	}
	return all
}

// find returns a table by name. Without a name it is a further source or gateway.
func (d document) find(kind, name string) (table, error) {
	all := d.tables(kind)
	if name == "" && (kind == Source || (kind == store.LedgerRefund && len(all[0].values) > 0)) {
		t := d.table(kind, item(len(all)))
		t.name = ""
		return t, nil
	}
	if i := slices.IndexFunc(all, func(t table) bool { return t.name == name }); i >= 0 {
		return all[i], nil
	}
	return table{}, store.ErrNotFound
}

func item(n int) string { return "#" + strconv.Itoa(n) }

func (d document) table(path ...string) table {
	t := table{kind: path[0], name: path[0], path: path, values: map[string]string{}}
	own := d[t.kind]
	for _, key := range path[1:] {
		own = child(own, key)
	}
	keys, _ := own.(map[string]any)
	for key, value := range keys {
		t.flatten(key, value)
	}
	for key, value := range d {
		if rest, ok := strings.CutPrefix(key, t.kind+"-"); ok {
			t.flatten(rest, value)
		}
	}
	return t
}

func child(parent any, key string) any {
	list, _ := parent.([]any)
	for i, one := range list {
		if item(i) == key {
			return one
		}
	}
	named, _ := parent.(map[string]any)
	return named[key]
}

func (t table) flatten(key string, value any) {
	inner, isTable := value.(map[string]any)
	if !isTable {
		t.values[key] = plain(value)
	}
	for name, value := range inner {
		t.flatten(key+"-"+name, value)
	}
}

// flat is a dotted key as it stands in a table's values.
func flat(key string) string { return strings.ReplaceAll(key, ".", "-") }

// plain is a value as a form shows it.
func plain(value any) string {
	list, isList := value.([]any)
	switch {
	case value == nil:
		return ""
	case !isList:
		return fmt.Sprint(value)
	}
	var all []string
	for _, one := range list {
		all = append(all, plain(one))
	}
	return strings.Join(all, ", ")
}

func (t table) header() string {
	if len(t.path) > 1 && t.kind != Effect {
		return "[[" + t.kind + "]]"
	}
	keys := slices.Clone(t.path)
	for i, key := range keys {
		if strings.Contains(key, ".") {
			keys[i] = strconv.Quote(key)
		}
	}
	return "[" + strings.Join(keys, ".") + "]"
}
