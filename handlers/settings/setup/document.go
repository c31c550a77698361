package setup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/settings/config"
	"comanda/handlers/settings/tomldoc"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
)

// The kinds of tables besides the built-in targets, whose kind is their name.
const (
	Source = "source"
	Alert  = "alert"
	Effect = "effect"
)

// table is one source, target or the alerts, as the file has it.
type table struct {
	kind, name string
	path       []string // "source", "#0" for the first [[source]]
	// values are its keys in one spelling, see tomldoc.Name. A table without values is not in the file.
	values map[string]string
	// defaults are the values of [effect-defaults], if it is an effect.
	defaults map[string]string
}

// withDefaults returns the table's values, and all that it may inherit.
func (t table) withDefaults() map[string]string {
	all := map[string]string{}
	maps.Copy(all, t.defaults)
	maps.Copy(all, t.values)
	return all
}

// document is the decoded file, seen as the tables that have a form.
type document tomldoc.Document

func decode(text string) (document, error) {
	d, err := tomldoc.DecodeForEdit([]byte(text))
	return document(d), err
}

// tables lists the tables of a kind. The alerts and each built-in target have one at least.
func (d document) tables(kind string) (all []table) {
	list, _ := d[kind].([]any)
	for i := range list {
		t := d.table(kind, tomldoc.Item(i))
		if kind == Source {
			t.name = t.values["name"]
		} else if len(list) > 1 {
			served, _, _ := strings.Cut(t.values["serves"], ",")
			t.name += "." + cmp.Or(t.values["name"], source.PresetName(t.values["preset"]), served)
		}
		all = append(all, t)
	}
	switch {
	case kind == Effect:
		named, _ := d[kind].(map[string]any)
		app, _ := d["app"].(map[string]any)
		ofApp, _ := app["effects"].([]any)
		for _, effect := range config.EffectTables(named) {
			if slices.Contains(ofApp, any(effect.OwnerName())) { // a form could send the secrets of [app] to another address
				continue
			}
			t := d.table(append([]string{kind}, effect.Path...)...)
			t.name = effect.Name()
			t.defaults = d.table("effect-defaults").values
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
	if name == "" && (kind == Source || (kind == outbox.LedgerRefund && len(all[0].values) > 0)) {
		t := d.table(kind, tomldoc.Item(len(all)))
		t.name = ""
		return t, nil
	}
	if i := slices.IndexFunc(all, func(t table) bool { return t.name == name }); i >= 0 {
		return all[i], nil
	}
	return table{}, outbox.ErrNotFound
}

func (d document) table(path ...string) table {
	t := table{kind: path[0], name: path[0], path: path, values: map[string]string{}}
	for key, value := range tomldoc.Document(d).Values(path...) {
		t.values[key] = plain(value)
	}
	return t
}

// flat is a dotted key as it stands in a table's values.
func flat(key string) string { return tomldoc.Name(strings.Split(key, ".")...) }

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
