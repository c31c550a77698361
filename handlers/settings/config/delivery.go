package config

import (
	"fmt"
	"slices"
	"strings"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

var (
	errKeyAge = translate.Errorf("a send in doubt is repeated however old its key is")
	errLookup = translate.Errorf("a send in doubt is repeated, and never looked up")
	errAny2xx = translate.Errorf("a 2xx response is done at once, unless it is a rejection")
	errFinal  = translate.Errorf("a rejection is final, whatever came before it")
)

// againstAtLeastOnce lists the settings that at-least-once delivery would ignore. They are refused, since each was written
// to prevent a duplicate or a false success.
var againstAtLeastOnce = []cautiousSetting{
	{"key-ttl", nil, errKeyAge},
	{"lookup-url", nil, errLookup},
	{"lookup-grace", nil, errLookup},
	{"lookup", nil, errLookup},
	{"follow-url", nil, errLookup},
	{"found", nil, errLookup},
	{"lookup-result", nil, errLookup},
	{"unknown-states", "review", errAny2xx},
	{"answer", nil, errAny2xx},
	{"success-words", nil, errAny2xx},
	{"accept", "json", errAny2xx},
	{"on-202", "pending", errAny2xx},
	{"pending-for", nil, errAny2xx},
	{"remembers-refusals", true, errFinal},
}

type cautiousSetting struct {
	key    string
	value  any // nil stands for any value
	reason error
}

func (s cautiousSetting) isIn(table map[string]any) bool {
	value := table[s.key]
	if s.value != nil {
		return value == s.value
	}
	return value != nil && value != ""
}

// needsExactlyOnce reports whether checkDelivery would refuse at-least-once in a table.
func needsExactlyOnce(merged map[string]any) bool {
	return slices.ContainsFunc(againstAtLeastOnce, func(s cautiousSetting) bool { return s.isIn(merged) })
}

// checkDelivery checks the key delivery against the rest of its table. own is the table as written, and merged includes
// its preset.
func (d *decoder) checkDelivery(path, name string, t Target, own, merged map[string]any) {
	if merged["delivery"] == nil {
		return
	}
	line := d.keyLines.line(at(path, "delivery"))
	if !t.Effect {
		d.problems.add(line, "%s: %s", name, translate.Errorf("only an [effect.NAME] has a delivery mode, since money and stock must never move twice: leave delivery out"))
		return
	}
	if merged["delivery"] == "" {
		d.problems.add(line, "%s: %s", name, translate.Errorf(`delivery must be "at-least-once" or "exactly-once", not %.50q`, ""))
	}
	if t.Config.Mode() != outbox.AtLeastOnce {
		return
	}
	for _, other := range againstAtLeastOnce {
		if !other.isIn(merged) {
			continue
		}
		setting := other.key
		if other.value != nil {
			setting += fmt.Sprintf(" = %#v", other.value)
		}
		why := translate.Errorf(`delivery = "at-least-once" can't stand beside %s in line %d, since %s: leave one of them out`,
			setting, d.keyLines.line(at(path, other.key)), other.reason)
		if own[other.key] == nil {
			why = translate.Errorf(`delivery = "at-least-once" can't stand beside %s, which the preset %s sets, since %s: leave delivery or the preset out`,
				setting, t.Config.Preset, other.reason)
		}
		d.problems.add(line, "%s: %s", name, why)
	}
}

// uselessForReads lists the settings of a request that has a body or can be in doubt.
var uselessForReads = strings.Fields(`lookup-url lookup follow-url found lookup-result remembers-refusals success-words amend`)

// checkRead checks a table whose method is GET.
func (d *decoder) checkRead(path, name string, t Target, table map[string]any) {
	if !t.Effect {
		d.problems.add(d.keyLines.line(at(path, "method")), "%s: only an [effect.NAME] can be a GET", name)
		return
	}
	for _, key := range uselessForReads {
		if isSet(table[key]) {
			d.problems.add(d.keyLines.line(at(path, key)), "%s: a GET has no body and is never in doubt: leave %s out", name, key)
		}
	}
}
