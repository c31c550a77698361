package changelog

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	dialect "comanda/handlers/settings/target"
	"comanda/schema/effect"
	"comanda/store"
	"comanda/store/outbox"
)

// target is a real gateway, warehouse or effect. It is gathered without reading a secret.
type target struct {
	name    string
	table   dialect.Config    // with its preset merged
	written map[string]any    // that table without its preset and [effect-defaults]
	flags   map[string]string // such as key-ttl, from its table, its preset or a variable

	isUnseen   bool // only the database knows it, since flags, a Go program or another file set it up
	isInGo     bool
	isFunction bool
}

func (f *facts) gatherTargets() (all []target) {
	for _, t := range f.file.Targets {
		all = append(all, target{name: t.Name, table: t.Config, written: f.writtenTable(t), flags: f.flagsOf(t)})
	}
	hasFamily := func(name string) bool {
		return slices.ContainsFunc(all, func(t target) bool { return outbox.Family(t.name) == outbox.Family(name) })
	}
	for _, name := range settings.StandardTargets() {
		if !hasFamily(name) {
			flags := f.flagsOf(config.Target{Name: name})
			all = append(all, target{name: name, flags: flags, isUnseen: flags["url"] == ""})
		}
	}
	all = slices.DeleteFunc(all, func(t target) bool {
		wasReal := slices.ContainsFunc(f.usage.Targets, func(used store.UsedTarget) bool { return used.Name == t.name })
		return !t.has("url") && t.table.URLEnv == "" && !wasReal
	})

	var unseen []target
	for _, used := range f.usage.Targets {
		if !hasFamily(used.Name) {
			unseen = append(unseen, unseenTarget(used))
		}
	}
	return append(all, unseen...)
}

func unseenTarget(used store.UsedTarget) target {
	t := target{name: used.Name, isUnseen: true, isFunction: used.Address == outbox.InCode}
	t.isInGo = t.isFunction || used.IsInLibrary
	if used.IsAtLeastOnce {
		t.table.Delivery = string(outbox.AtLeastOnce)
	}
	return t
}

// flagsOf weighs a target's settings as a start does: a variable wins over the file, and one of several tables over both.
func (f *facts) flagsOf(t config.Target) map[string]string {
	flags := map[string]string{}
	if !t.Effect {
		prefix := outbox.Family(t.Name) + "-"
		for name, setting := range f.file.Settings {
			if key, found := strings.CutPrefix(name, prefix); found {
				flags[key] = setting.Text()
			}
		}
		for name, value := range f.variables {
			if key, found := strings.CutPrefix(name, prefix); found {
				flags[key] = fmt.Sprint(value)
			}
		}
	}
	for key, setting := range t.Flags {
		flags[key] = setting.Text()
	}
	return flags
}

func (f *facts) writtenTable(t config.Target) map[string]any {
	if t.Effect {
		effects, _ := f.written["effect"].(map[string]any)
		for _, table := range config.EffectTables(effects) {
			if table.Name() == t.Name {
				written, _ := table.Value.(map[string]any)
				return written
			}
		}
		return nil
	}
	family := outbox.Family(t.Name)
	earlier := 0
	for _, other := range f.file.Targets {
		if outbox.Family(other.Name) == family && other.Line < t.Line {
			earlier++
		}
	}
	if tables := f.tables(family); earlier < len(tables) {
		return tables[earlier]
	}
	return nil
}

// targets makes a condition whose subjects are the targets that pass all tests.
func targets(tests ...func(target) bool) condition {
	return listed(func(f *facts) (names []string) {
		for _, t := range f.targets {
			if t.passes(tests) {
				names = append(names, t.name)
			}
		}
		return names
	})
}

func (t target) passes(tests []func(target) bool) bool {
	return !slices.ContainsFunc(tests, func(test func(target) bool) bool { return !test(t) })
}

func (t target) has(flag string) bool { return t.flags[flag] != "" }

func (t target) isUnseenService() bool { return t.isUnseen && !t.isFunction }

func (t target) isHTTP() bool        { return !t.isFunction }
func (t target) isGateway() bool     { return outbox.Family(t.name) == outbox.LedgerRefund }
func (t target) isOwnEffect() bool   { return outbox.IsOwnEffect(t.name) }
func (t target) isExactlyOnce() bool { return t.table.Mode() == outbox.ExactlyOnce }
func (t target) isSigned() bool      { return t.table.SecretFile != "" || t.table.SecretEnv != "" }

// isRepeated is true for an at-least-once effect that changes something.
func (t target) isRepeated() bool { return !t.isExactlyOnce() && !t.table.IsRead() }

// isPlainHTTP is true for a service about which no preset knows more than comanda does.
func (t target) isPlainHTTP() bool {
	hasVendorsPreset := t.table.Preset != "" && t.table.Preset != "rest"
	return !t.isFunction && t.name != outbox.Centre && !hasVendorsPreset
}

// readsBody is true if comanda's own rules judge the body of a 2xx, at least where an answer gives "as usual".
func (t target) readsBody() bool {
	isGeneric := t.isPlainHTTP() || t.table.Preset == "n8n"
	return isGeneric && t.flags["accept"] != "any"
}

func (t target) lacksKeyTTL() bool { return !t.has("key-ttl") && !t.table.RemembersRefusals }

func (t target) honoursKeys() bool {
	ttl, _ := time.ParseDuration(t.flags["key-ttl"]) // a wrong one is in facts.unread
	return ttl > 0 || t.table.RemembersRefusals
}

// isRepeatedInDoubt is true if a timeout can lead to another send, as it may for a target whose settings are not at hand.
func (t target) isRepeatedInDoubt() bool {
	return !t.isExactlyOnce() || t.honoursKeys() || t.hasLookup() || t.isUnseen
}

func (t target) retriesEachMinute() bool {
	longest, err := time.ParseDuration(t.table.RetryMax)
	return err == nil && longest <= time.Minute
}

func (t target) hasLookup() bool {
	return t.has("lookup-url") || t.table.Lookup != "" || t.table.FollowURL != ""
}

func (t target) holdsSecret() bool {
	hasCredential := t.has("token-file") || t.table.TokenEnv != "" || t.table.ClientFile != "" || t.isSigned()
	hasSecretAddress := t.mayHaveSecretAddress() && !t.isUnseen
	return t.isGateway() || hasCredential || hasSecretAddress
}

func (t target) mayHaveSecretAddress() bool {
	isHidden := t.table.URLEnv != "" || t.isUnseenService()
	return isHidden || effect.MayHoldSecret(nil, t.flags["url"], t.flags["lookup-url"])
}

// lacks makes a test for a target that has none of some flags.
func lacks(flags ...string) func(target) bool {
	return func(t target) bool { return !slices.ContainsFunc(flags, t.has) }
}

func hasPreset(names ...string) func(target) bool {
	return func(t target) bool { return slices.Contains(names, t.table.Preset) }
}

func not(test func(target) bool) func(target) bool {
	return func(t target) bool { return !test(t) }
}
