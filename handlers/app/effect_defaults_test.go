package app_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"comanda/handlers/app"
	"comanda/handlers/settings/config"
)

type checkedSettings struct {
	Targets []struct {
		Name  string
		Notes []string
	}
	Problems []config.Problem
	Warnings []string
}

// checkDefaults runs `config check` on two effects. The defaults begin in line 2, and own ends the table of the last effect.
func checkDefaults(r *rig, defaults, own string) (checked checkedSettings) {
	r.Helper()
	r.write("shop.toml", "[effect-defaults]\n"+defaults+"\n[effect.a]\nurl = 'https://a.example'\n[effect.b]\nurl = 'https://b.example'\n"+own)
	var out bytes.Buffer
	r.env.Stdout = &out
	app.Main(r.Context(), []string{"config", "check", "--json", "--db", r.db}, r.env)
	if err := json.Unmarshal(out.Bytes(), &checked); err != nil {
		r.Fatal(err, out.String())
	}
	return checked
}

func TestEffectInheritsDefaults(t *testing.T) {
	const atLeastOnce = "delivery = 'at-least-once'\n"
	r := newRig(t)
	for _, c := range []struct{ defaults, own, want, wantNot string }{
		{"key-ttl = '2h'", "", "within 1h0m0s", "12h"},
		{"rate = '5/s'\ntimeout = '3s'", "rate = '0'", "timeout = 3s", "rate"},
		{"key-ttl = '2h'", "preset = 'n8n'", "answer: a person", "key-ttl"},
		{"key-ttl = '2h'\nremembers-refusals = true", atLeastOnce, "delivery at-least-once", "from"},
		{atLeastOnce + "key-ttl = '2h'", "", "delivery at-least-once", "key-ttl"},
		{atLeastOnce + "lookup-result = '.body'", "lookup-url = '/{key}'", "lookup-result = .body", "at-least-once"},
		{"lookup-result = '.body'\nremembers-refusals = true", "key-ttl = '0s'", "at-most-once", "from"},
		{"verbatim = true\nkey = 'X-A'\npending-for = '1h'", "send = '.'\nkey-header = 'X-B'\npending.for = '2h'", "at-most-once", "from"},
		{"lookup-url = '/hidden/{key}'\nheaders = { X-A = 'hidden' }", "", "a lookup", "hidden"},
	} {
		checked := checkDefaults(r, c.defaults, c.own)
		notes := strings.Join(checked.Targets[len(checked.Targets)-1].Notes, "\n")
		if len(checked.Problems) > 0 || !strings.Contains(notes, c.want) || strings.Contains(notes, c.wantNot) {
			t.Errorf("%+v gives %+v", c, checked)
		}
	}
}

func TestWrongEffectSettingIsReportedOnce(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct{ defaults, own, want string }{
		{"url = 'https://c.example'", "", "line 2: url can't stand"},
		{"timeuot = '3s'", "", "line 2: there is no key timeuot"},
		{"timeout = '1ms'", "", "line 2: timeout must be between"},
		{"token-file = 'absent'", "", "line 2: token-file"},
		{"secret-file = 'absent'", "", "line 2: secret-file"},
		{"keep = ''", "", "line 2: a: keep is empty"},
		{"unknown-states = 'yes'", "", "line 2: effect-defaults: unknown-states must be"},
		{"lookup-result = '.['", "", "line 2: effect-defaults: lookup-result"},
		{"", "lookup-result = '.'", "line 7: b: lookup-result reads"},
		{"", "lookup-result = '.'\ndelivery = 'at-least-once'", "beside lookup-result in line 7"},
		{"", "remembers-refusals = true\ndelivery = 'at-least-once'", "beside remembers-refusals = true"},
		{"", "remembers-refusals = true\nkey-ttl = '0s'", "key-ttl is 0"},
		{"", "[refund]\nurl = 'https://c.example'\nunknown-states = 'done'", "line 9: refund: only an [effect.NAME]"},
	} {
		problems := checkDefaults(r, c.defaults, c.own).Problems
		if len(problems) != 1 || !strings.Contains(problems[0].String(), c.want) {
			t.Errorf("%+v gives %v", c, problems)
		}
	}
}

func TestSharedWordOfAnUndoIsWarnedOf(t *testing.T) {
	warnings := checkDefaults(newRig(t), "success-words = ['paid', 'canceled']", "").Warnings
	if !strings.Contains(strings.Join(warnings, "\n"), "only to the effect of an undo") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestDefaultKeyTTLLeavesAPresetWithoutKeysAlone(t *testing.T) {
	for preset, want := range map[string]string{"graphql": "at-most-once", "n8n": "at-most-once", "rest": "exactly-once"} {
		checked := checkDefaults(newRig(t), "key-ttl = '24h'", "preset = '"+preset+"'")
		notes := checked.Targets[len(checked.Targets)-1].Notes
		if !strings.Contains(strings.Join(notes, "; "), "delivery "+want) {
			t.Errorf("%s has the notes %q", preset, notes)
		}
	}
}
