package config

import (
	"cmp"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/settings/target"
	"comanda/store/outbox"
)

// Target is the table of one target, with its preset merged.
type Target struct {
	Name   string // refund; refund.stripe for one of several [[refund]]; NAME for [effect.NAME]
	Effect bool   // it is an [effect.NAME]
	Line   int
	Config target.Config
	// Flags are its settings, such as url. They are nil for a target with flags of its own, and stand in File.Settings then.
	Flags map[string]Setting
	// Inherited are the keys that it has from [effect-defaults], as they are written there. Config and Flags include them.
	Inherited map[string]any
	// FromApp are the keys that it has from [app]. They are nil for an effect that is not the application's.
	FromApp map[string]any

	urlEnvLine       int
	tokenEnvLine     int
	secretEnvLine    int
	NeedsExactlyOnce bool // it is an effect with a setting beside which at-least-once is refused
}

// isTarget reports whether a top-level key is the name of a target with flags.
func isTarget(key string, flags []Flag) bool {
	return slices.ContainsFunc(flags, func(f Flag) bool { return f.Name == key+"-key-ttl" })
}

// targetName is the form of a name that the file gives to a target.
var targetName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,39}$`)

// targets reads [refund] or its like, or several [[refund]].
func (d *decoder) targets(kind string, value any, flags []Flag, f *File) {
	list, several := value.([]any)
	switch {
	case !several:
		f.Targets = append(f.Targets, d.target(kind, kind, Target{Name: kind}, value, flags, f))
		return
	case len(list) == 1:
		f.Targets = append(f.Targets, d.target(item(kind, 0), kind, Target{Name: kind}, list[0], flags, f))
		return
	case kind != outbox.LedgerRefund:
		d.problems.add(d.keyLines.line(item(kind, 1)), "only [[refund]] may stand more than once: write one [%s]", kind)
		return
	}
	taken := map[string]int{}
	for i, one := range list {
		t := d.target(item(kind, i), kind, Target{Flags: map[string]Setting{}}, one, flags, f)
		name := cmp.Or(t.Config.Name, t.Config.Preset)
		if name == "" && len(t.Config.Serves) > 0 {
			name = t.Config.Serves[0]
		}
		if t.Name = kind + "." + name; !targetName.MatchString(name) || taken[t.Name] > 0 {
			d.problems.add(t.Line, `each of several [[refund]] needs a name of its own, in lower case: write name = "…"`)
		}
		taken[t.Name] = t.Line
		d.checkServes(t, taken)
		f.Targets = append(f.Targets, t)
	}
}

// checkServes refuses a gateway's name that an earlier table serves too.
func (d *decoder) checkServes(t Target, taken map[string]int) {
	serves := t.Config.Serves
	if len(serves) == 0 {
		serves = []string{"*"}
	}
	for _, name := range serves {
		if line := taken[name]; line > 0 && line != t.Line && !strings.HasPrefix(name, "!") {
			d.problems.add(t.Line, `the [[refund]] in line %d serves %q too: say by serves = ["…"] which payments each gives back`, line, name)
			return
		}
		taken[name] = t.Line
	}
}

// target reads one table into t. Keys that are flags go to t.Flags, or to the file's settings if that is nil.
func (d *decoder) target(path, kind string, t Target, value any, flags []Flag, f *File) Target {
	t.Line, t.Config.Zone = d.keyLines.line(path), d.zone
	own, ok := value.(map[string]any)
	if !ok {
		d.problems.add(t.Line, "write %s as a table, with a header such as [refund] or [effect.receipt]", cmp.Or(t.Name, kind))
		return t
	}
	table, err := target.Merged(kind, own)
	if err != nil {
		d.problems.add(d.keyLines.line(at(path, "preset")), "%s", err)
	}
	d.targetValues(path, kind, &t, own, table, flags, f)
	if kind != outbox.LedgerRefund && t.Config.ListURL+t.Config.List+t.Config.Listed != "" {
		d.problems.add(t.Line, "%s: only [refund] has a list of refunds: leave list-url, list and listed out", cmp.Or(t.Name, kind))
	}
	if t.Config.Verbatim && !t.Effect {
		d.problems.add(d.keyLines.line(at(path, "verbatim")), "%s: only an [effect.NAME] can be verbatim", cmp.Or(t.Name, kind))
	}
	if len(t.Config.PayloadHeaders) > 0 && !t.Effect {
		d.problems.add(d.keyLines.line(at(path, "payload-headers")), "%s: only an [effect.NAME] can have payload-headers", cmp.Or(t.Name, kind))
	}
	for _, key := range []string{"lookup-result", "remembers-refusals", "unknown-states", "reject-statuses", "token-env", "secret-env"} {
		if isSet(table[key]) && !t.Effect {
			d.problems.add(d.keyLines.line(at(path, key)), "%s: only an [effect.NAME] can have %s", cmp.Or(t.Name, kind), key)
		}
	}
	mayLookUp := t.Effect && t.Config.Mode() == outbox.ExactlyOnce
	if t.Config.LookupResult != "" && mayLookUp && !hasLookup(table) {
		d.problems.add(d.keyLines.line(at(path, "lookup-result")), "%s: lookup-result reads the response to a lookup: add lookup-url, or leave it out", t.Name)
	}
	if t.Config.Ordered && (!t.Effect || t.Name == outbox.Centre) {
		d.problems.add(d.keyLines.line(at(path, "ordered")), "%s: only an [effect.NAME] can be ordered", cmp.Or(t.Name, kind))
	}
	for _, key := range []string{"retry-base", "retry-budget", "retry-max"} {
		if table[key] != nil && (!t.Effect || t.Name == outbox.Centre) {
			d.problems.add(d.keyLines.line(at(path, key)), "%s: only an [effect.NAME] has a %s of its own: write it before the first table, where it counts for all targets", cmp.Or(t.Name, kind), key)
		}
	}
	if table["keep"] != nil && (!t.Effect || t.Name == outbox.Centre) {
		d.problems.add(d.keyLines.line(at(path, "keep")), "%s: only an [effect.NAME] has a keep: `comanda prune` sets the days of all others", cmp.Or(t.Name, kind))
	}
	for _, key := range []string{"keep", "retry-base", "retry-max"} { // Config can't tell an empty text from a missing key
		if table[key] == "" {
			d.problems.add(d.keyLines.line(at(path, key)), `%s: %s is empty: write a time such as "12h", or leave it out`, cmp.Or(t.Name, kind), key)
		}
	}
	d.checkURLEnv(path, cmp.Or(t.Name, kind), &t, own)
	t.tokenEnvLine = d.checkSecretVariable(path, cmp.Or(t.Name, kind), table, "token-env", &t.Config.TokenEnv, "token-file", "client-file")
	t.secretEnvLine = d.checkSecretVariable(path, cmp.Or(t.Name, kind), table, "secret-env", &t.Config.SecretEnv, "secret-file")
	if isSet(table["scope"]) && t.Config.ClientFile == "" {
		d.problems.add(d.keyLines.line(at(path, "scope")),
			"%s: scope is for the tokens of an OAuth client: add client-file and token-url, or leave it out", cmp.Or(t.Name, kind))
	}
	t.NeedsExactlyOnce = t.Effect && needsExactlyOnce(table)
	if t.Config.IsRead() {
		d.checkRead(path, cmp.Or(t.Name, kind), t, table)
	} else {
		d.checkDelivery(path, cmp.Or(t.Name, kind), t, own, table)
	}
	for _, p := range t.Config.Check() {
		d.problems.add(d.keyLines.line(at(path, p.Key)), "%s: %s", cmp.Or(t.Name, kind), p.Why)
	}
	return t
}

// targetValues decodes the keys of a table into t. own is the table as written, and table includes its preset.
func (d *decoder) targetValues(path, kind string, t *Target, own, table map[string]any, flags []Flag, f *File) {
	prefix, into := kind+"-", f.Settings
	if t.Flags != nil {
		prefix, into = "", t.Flags
	}
	keys := keysOf(reflect.TypeFor[target.Config]())
	known := targetKeys(kind, prefix, flags, keys)
	for _, key := range slices.Sorted(maps.Keys(table)) {
		name := prefix + cmp.Or(map[string]string{"key": "key-header"}[key], key)
		_, given := into[name]
		switch {
		case slices.Contains(keys, key):
			d.table(path, map[string]any{key: table[key]}, &t.Config)
		case reflect.TypeOf(table[key]).Kind() == reflect.Map && slices.Contains(target.Presets(kind), key):
			d.problems.add(d.keyLines.line(at(path, key)), "write [[%s]] with preset = %q, once for each gateway", kind, key)
		case key == "limit" && kind == outbox.LedgerRefund: // one for all gateways
			d.settings(at(path, key), "refund-limit", table[key], flags, f.Settings)
		case own[key] != nil:
			d.settings(at(path, key), name, table[key], known, into)
		case !given:
			d.settings(at(path, "preset"), name, table[key], known, into)
			into[name] = Setting{Value: into[name].Value, Line: into[name].Line, OfPreset: true}
		}
	}
}

func hasLookup(table map[string]any) bool {
	return isSet(table["lookup-url"]) || isSet(table["lookup"]) || isSet(table["follow-url"])
}

// isSet reports whether a key has a value that switches something on.
func isSet(value any) bool { return value != nil && value != "" && value != false }

// targetKeys are all keys of a table under a prefix: the flags of its kind, and more. An effect has those of stock.
func targetKeys(kind, prefix string, flags []Flag, more []string) (known []Flag) {
	if prefix == "" {
		kind = outbox.LedgerInventory
	}
	for _, f := range flags {
		if key, ok := strings.CutPrefix(f.Name, kind+"-"); ok {
			f.Name = prefix + key
			known = append(known, f)
		}
	}
	for _, key := range more {
		known = append(known, Flag{Name: prefix + key})
	}
	return known
}
