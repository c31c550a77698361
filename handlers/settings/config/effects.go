package config

import (
	"maps"
	"slices"
	"strings"

	"comanda/store/outbox"
)

// EffectTable is one table below [effect].
type EffectTable struct {
	Path  []string // its keys below effect: one for [effect."user.created"], and two for [effect.user.created]
	Value any
}

// Name is the effect's name, which both spellings share.
func (t EffectTable) Name() string { return strings.Join(t.Path, ".") }

// OwnerName is Name, or for a table such as [effect.mail.headers] the name of the effect whose key it may be.
func (t EffectTable) OwnerName() string {
	if last := len(t.Path) - 1; last > 0 && slices.Contains(tableKeys, t.Path[last]) {
		return strings.Join(t.Path[:last], ".")
	}
	return t.Name()
}

// EffectTables lists the effects in the decoded table [effect]. A table that holds nothing but tables is a part of their names.
func EffectTables(tables map[string]any, under ...string) (all []EffectTable) {
	for _, key := range slices.Sorted(maps.Keys(tables)) {
		path := append(slices.Clone(under), key)
		inner, _ := tables[key].(map[string]any)
		if len(inner) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(inner)), isValue) {
			all = append(all, EffectTables(inner, path...)...)
		} else {
			all = append(all, EffectTable{path, tables[key]})
		}
	}
	return all
}

func isValue(v any) bool {
	_, isTable := v.(map[string]any)
	return !isTable
}

// CheckEffectName refuses a name that neither a table [effect.NAME] nor a Go function may have.
func CheckEffectName(name string) error { return outbox.CheckNewEffectName(name) }

// effects reads the tables [effect.NAME], which may be nil, and adds the application's effects.
func (d *decoder) effects(value any, app application, defaults map[string]any, flags []Flag, f *File) {
	tables, ok := value.(map[string]any)
	if !ok && value != nil {
		d.problems.add(d.keyLines.line("effect"), "write each effect as a table with its name, such as [effect.receipt]")
	}
	seen := map[string]bool{}
	for _, table := range app.withTables(EffectTables(tables)) {
		name, path := table.Name(), at("effect", table.Path...)
		d.refuseInner(name, path, table.Value)
		t := d.effect(table, app, defaults, flags, f)
		switch err := CheckEffectName(name); {
		case err != nil:
			d.problems.add(t.Line, "%s", err)
		case isTarget(name, flags):
			d.problems.add(t.Line, "an effect can't be called %.50q: a built-in one has this name", name)
		case seen[name]:
			d.problems.add(t.Line, "the effect %s has two tables, with and without quotes: leave one of them out", name)
		default:
			seen[name], f.Targets = true, append(f.Targets, t)
		}
	}
}

// refuseInner takes out of an effect's table those that were meant as other effects, and says how to write them.
func (d *decoder) refuseInner(name, path string, value any) {
	table, _ := value.(map[string]any)
	maps.DeleteFunc(table, func(key string, v any) bool {
		inner, _ := v.(map[string]any)
		hasAddress := inner["url"] != nil || inner["url-env"] != nil
		meant := hasAddress && !slices.Contains([]string{"lookup", "with", "headers"}, key)
		if meant {
			d.problems.add(d.keyLines.line(at(path, key)), "beside the effect %s, this one needs quotes: write [effect.%q]", name, name+"."+key)
		}
		return meant
	})
}
