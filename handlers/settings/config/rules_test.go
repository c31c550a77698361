package config

import (
	"strings"
	"testing"
)

func TestRules(t *testing.T) {
	const rule, effect = "[[rule]]\non = 'refund.done'\nticket = 'receipt'\n", "[effect.receipt]\n"
	if f, err := Read(write(t, rule+effect), flags); err != nil || len(f.Rules) != 1 {
		t.Errorf("%+v, %v", f, err)
	}
	for text, want := range map[string]string{
		rule:                         `line 3: rule: this file has no effect "receipt"`,
		rule + rule + effect:         "line 4: an earlier rule",
		rule + "when = 1\n" + effect: "line 4: there is no key when",
		"[[rule]]\n":                 "line 1: rule: on must be one of",
		"[rule]\n":                   "two pairs of brackets",
		"rule = [1]\n":               "a table of its own",
		strings.Replace(rule, "refund", "receipt", 1) + effect: "line 2: rule: on must be one of",
		strings.Replace(rule, "receipt", "issue_refund", 1):    "no effect",
	} {
		if _, err := Read(write(t, text), flags); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
