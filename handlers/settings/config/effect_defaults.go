package config

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/settings/target"
	"comanda/handlers/settings/tomldoc"
	"comanda/store/outbox"
)

const defaultsTable = "effect-defaults"

// neverDefaults are the keys that say which effect a table is, and those that are for refunds and stock.
var neverDefaults = strings.Fields(`url url-env path paths preset name about vendor needs written-for api-version api-ends
	serves takes-stock restocks record article-url also-url list-url list listed keyless fails-within`)

// tableKeys are the keys of an effect whose values are tables.
var tableKeys = []string{"headers", "payload-headers", "with"}

// alternatives are the keys that do one job. An effect that sets one of a pair inherits neither.
var alternatives = [][2]string{{"key", "key-header"}, {"token-file", "client-file"}, {"token-file", "token-env"},
	{"token-env", "client-file"}, {"secret-file", "secret-env"}, {"send", "verbatim"}}

// undoneWord matches the states that are a success for an undo, and a failure for its step.
var undoneWord = regexp.MustCompile(`(?i)\b(cancell?ed|voided)\b`)

// effectDefaults checks [effect-defaults] by itself, so that a wrong value is found even if no effect inherits it.
func (d *decoder) effectDefaults(value any, flags []Flag, f *File) map[string]any {
	if value == nil {
		return nil
	}
	defaults, isTable := value.(map[string]any)
	if !isTable {
		d.problems.add(d.keyLines.line(defaultsTable), "write one table [effect-defaults], with the settings that all effects share")
		return nil
	}
	lineOf := func(key string) int { return d.keyLines.line(at(defaultsTable, key)) }
	for key, value := range defaults {
		isStrayTable := !isValue(value) && !slices.Contains(tableKeys, key)
		if isStrayTable || slices.Contains(neverDefaults, key) {
			d.problems.add(lineOf(key), "%.50s can't stand in [effect-defaults]: write it in the table of each effect that needs it", key)
			delete(defaults, key)
		}
	}
	t := Target{Flags: map[string]Setting{}}
	d.targetValues(defaultsTable, "effect", &t, defaults, defaults, flags, f)
	if t.Config.Encode == "form" { // it needs send, which each effect may have for itself
		t.Config.Encode = ""
	}
	for _, p := range t.Config.Check() {
		d.problems.add(lineOf(p.Key), "%s: %s", defaultsTable, p.Why)
	}
	if undoneWord.MatchString(fmt.Sprint(defaults["success-words"])) {
		f.Warnings = append(f.Warnings, "success-words in [effect-defaults] makes a cancelled or voided charge count as done: give such a word only to the effect of an undo")
	}
	f.EffectDefaults = t.Flags
	if t.Config.SecretFile != "" {
		f.EffectDefaults["secret-file"] = Setting{Value: t.Config.SecretFile, Line: lineOf("secret-file")}
	}
	return defaults
}

// effect reads one [effect.NAME] as if the keys that it has from [app] and from the defaults stood in its table.
func (d *decoder) effect(table EffectTable, app application, defaults map[string]any, flags []Flag, f *File) Target {
	path := at("effect", table.Path...)
	t := Target{Name: table.Name(), Effect: true, Flags: map[string]Setting{}}
	own, isTable := table.Value.(map[string]any)
	reported := map[int]bool{} // the lines of shared keys that have a problem already
	take := func(keys map[string]any, lineOf func(key string) int) {
		for key, value := range keys {
			line := lineOf(key)
			own[key] = value
			d.keyLines[at(path, key)] = line
			reported[line] = slices.ContainsFunc(d.problems.List, func(p Problem) bool { return p.Line == line })
		}
	}
	if isTable && slices.Contains(app.effects, t.Name) {
		if d.keyLines[path] == 0 {
			d.keyLines[path] = d.keyLines.line(at(appTable, "effects"))
		}
		t.FromApp = app.expansion(t.Name, own)
		take(t.FromApp, func(key string) int { return d.keyLines.line(at(appTable, key)) })
		defaults = maps.Clone(defaults)
		maps.DeleteFunc(defaults, func(key string, _ any) bool { return !slices.Contains(keysForApp, key) })
		if own["concurrency"] == nil && defaults["concurrency"] == nil {
			own["concurrency"], t.FromApp["concurrency"] = appConcurrency, appConcurrency
		}
	}
	if isTable {
		t.Inherited = inherited(defaults, own)
	}
	take(t.Inherited, func(key string) int { return d.keyLines.line(at(defaultsTable, key)) })
	earlier := d.problems.List
	d.problems.List = nil
	t = d.target(path, "effect", t, table.Value, flags, f)
	if t.FromApp != nil {
		d.checkOverrides(path, t.Name, own)
	}
	// A value with a fault may be a secret in the wrong place, so `config check` must not show it.
	hasFault := func(key string, _ any) bool {
		line := d.keyLines.line(at(path, key))
		return slices.ContainsFunc(d.problems.List, func(p Problem) bool { return p.Line == line })
	}
	maps.DeleteFunc(t.FromApp, hasFault)
	maps.DeleteFunc(t.Inherited, hasFault)
	added := slices.DeleteFunc(d.problems.List, func(p Problem) bool { return reported[p.Line] })
	d.problems.List = append(earlier, added...)
	return t
}

// inherited returns the defaults that apply to an effect. Its preset goes before them, since a preset knows its service.
func inherited(defaults, own map[string]any) map[string]any {
	if len(defaults) == 0 {
		return nil
	}
	written, _ := target.Merged("effect", own) // decoder.target reports an unknown preset
	taken := maps.Clone(defaults)
	sets := maps.Clone(written)
	for _, leaf := range tomldoc.Leaves(written) { // token.file is token-file
		sets[tomldoc.Name(leaf.Keys...)] = leaf.Value
	}
	for key := range sets {
		delete(taken, key)
	}
	for _, pair := range alternatives {
		if isSet(sets[pair[0]]) || isSet(sets[pair[1]]) {
			delete(taken, pair[0])
			delete(taken, pair[1])
		}
	}
	// A default must never switch off what an effect has set to prevent a duplicate.
	if needsExactlyOnce(sets) {
		delete(taken, "delivery")
	}

	effective := maps.Clone(sets)
	maps.Copy(effective, taken)
	if strings.EqualFold(fmt.Sprint(effective["method"]), http.MethodGet) {
		for _, key := range append([]string{"send"}, uselessForReads...) {
			delete(taken, key)
		}
	}
	if !isSet(effective["client-file"]) {
		delete(taken, "scope")
	}
	if effective["delivery"] == string(outbox.AtLeastOnce) {
		for _, refused := range againstAtLeastOnce {
			if refused.isIn(taken) {
				delete(taken, refused.key)
			}
		}
	}
	if !hasLookup(effective) {
		delete(taken, "lookup-result")
	}
	if remembersNoKeys(effective) {
		delete(taken, "remembers-refusals")
	}
	return taken
}

func remembersNoKeys(table map[string]any) bool {
	ttl, err := time.ParseDuration(fmt.Sprint(table["key-ttl"]))
	if err != nil {
		return false
	}
	return ttl == 0
}
