package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func appFlags() []Flag {
	all := []Flag{{Name: "app-db"}}
	for _, key := range strings.Fields("url timeout concurrency key-ttl accept lookup-url lookup-grace") {
		all = append(all, Flag{Name: "inventory-" + key})
	}
	return all
}

const appHead = "[app]\nurl = \"http://127.0.0.1:9/comanda\"\nsecret-env = \"APP_SECRET\"\n"

func TestAppExpandsIntoEffects(t *testing.T) {
	f, err := Read(write(t, appHead+`effects = ["stock.reserve", "mail.send"]
timeout = "5s"
headers = { X-Shop = "centro" }

[effect.mail.send]
url-env = "MAIL_APP"
secret-file = "mail.secret"
timeout = "9s"
headers = { X-Team = "mail" }

[effect.other]
url = "https://other.example/"

[effect-defaults]
concurrency = 3
lookup-url = "https://other.example/{key}"
`), appFlags())
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"stock.reserve": "true 5s 3 true APP_SECRET false 2 false",
		"mail.send":     "true 9s 3 false  true 3 false",
		"other":         "false <nil> 3 true  false 0 true",
	} {
		e := f.Targets[slices.IndexFunc(f.Targets, func(e Target) bool { return e.Name == name })]
		got := fmt.Sprintln(strings.Contains(e.Config.Send, `function: "`+name+`"`), e.Flags["timeout"].Text(), e.Flags["concurrency"].Text(),
			e.Flags["url"].Value != nil, e.Config.SecretEnv, e.Config.SecretFile != "", len(e.Config.Headers), e.Flags["lookup-url"].Value != nil)
		if got != want+"\n" {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

func TestProblemsOfApp(t *testing.T) {
	for text, want := range map[string]string{
		appHead + "effects = [\"a\", \"b\"]\naccept = \"any\"":           "line 5: a: only the kit's responses count",
		appHead + "effects = [\"a\"]\n[effect.a]\nlookup-grace = \"0s\"": "line 6: a: an effect of [app] needs a lookup-grace",
		"app = 5":                        "line 1: write one table [app]",
		appHead:                          "line 1: [app] needs the names",
		appHead + `effects = "a"`:        "line 4: [app] needs the names",
		appHead + `effects = ["a", "a"]`: `line 4: [app]: effects has "a" twice`,
		appHead + `effects = ["a", 1]`:   "line 4: [app]: write each name",
		appHead + `effects = ["A b"]`:    "line 4: ",
		appHead + `effects = ["refund"]`: "line 4: ",
		appHead + "effects = [\"a\", \"b\"]\ntimout = \"5s\"":             "line 5: there is no key timout here: did you mean timeout?",
		appHead + "effects = [\"a\", \"b\"]\nsecret-file = \"x\"":         "line 3: a: secret-env stands in place of secret-file",
		"[app]\nurl = \"http://127.0.0.1:9/\"\neffects = [\"a\"]":         "line 1: [app] needs a secret",
		"[app]\nsecret-file = \"x\"\neffects = [\"a\"]":                   "line 1: [app] needs the address",
		"[app]\nurl = \"x\"\neffects = [\"a\"]\nsecret-env = \"whsec_1\"": "line 4: a: secret-env must be the name",
	} {
		_, err := Read(write(t, text), appFlags())
		problems, _ := err.(*Problems)
		if problems == nil || len(problems.List) != 1 || !strings.Contains(problems.List[0].String(), want) {
			t.Errorf("%s\nhas %v, want one problem %q", text, err, want)
		}
	}
}

func TestAppDBMayStandInApp(t *testing.T) {
	f, err := Read(write(t, "[app]\ndb = \"app.db\""), appFlags())
	if err != nil || f.Settings["app-db"].Text() != "app.db" || len(f.Targets) > 0 {
		t.Errorf("got %v, %v", f.Settings, err)
	}
}

func TestOwnTableMayHaveOnlyHeaders(t *testing.T) {
	f, err := Read(write(t, appHead+"effects = [\"mail.send\"]\n[effect.mail.send]\nheaders = { X-Team = \"mail\" }"), appFlags())
	if err != nil || len(f.Targets) != 1 || f.Targets[0].Config.Headers["X-Team"] != "mail" {
		t.Errorf("got %v, %v", f.Targets, err)
	}
}

func TestMisplacedSecretIsNotKeptForShow(t *testing.T) {
	for _, line := range []string{`secret-env = "whsec_1"`, `secret = "whsec_1"`, `token-env = "whsec_1"`} {
		f, _ := Read(write(t, "[app]\nurl = \"http://127.0.0.1:9/\"\neffects = [\"a\", \"b\"]\n"+line), appFlags())
		for _, effect := range f.Targets {
			if strings.Contains(fmt.Sprint(effect.FromApp, effect.Config), "whsec_1") {
				t.Errorf("%s is kept in %s", line, effect.Name)
			}
		}
	}
}
