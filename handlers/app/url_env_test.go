package app_test

import (
	"bytes"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/store/lab/testrun"
)

const hookFromEnv = "[effect.hook]\nurl-env = 'HOOK_URL'\n"

func TestAddressFromTheEnvironment(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	synctest.Test(t, func(t *testing.T) {
		const secret = "Zq8xK2mPv7Lw4Rt9Bn3Yc6Hd"
		r := newRig(t)
		r.write("shop.toml", hookFromEnv+"lookup-url = '/sent/{key}'\nkey-ttl = '0s'\nlookup-grace = '0s'\n")
		r.env.Environ = []string{openLocalhost, "HOOK_URL=http://127.0.0.1:9000/in/" + secret + "\n"}
		r.receiver(func(req *http.Request) int {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.heard = append(r.heard, req.Method+" "+req.URL.Path)
			if req.Method == http.MethodPost {
				return http.StatusInternalServerError
			}
			return http.StatusOK
		})
		stop := r.start("relay")
		r.insertHook()
		time.Sleep(5 * time.Minute)
		stop()
		r.wantRows(statusOfHook, "done")
		wantWords(t, r.requests(), "POST /in/"+secret, "GET /sent/")
		shown := r.command("config", "check") + r.command("targets", "list") + r.command("tickets", "show", "1") + r.log.String()
		wantWords(t, shown, "environment variable HOOK_URL")
		if strings.Contains(shown, secret) {
			t.Errorf("the secret path is shown:\n%s", shown)
		}

		r.env.Environ = []string{}
		r.env.Disk.Synchronous = "" // the doctor refuses OFF
		for _, command := range []string{"tickets list", "doctor", "graph", "targets list", "targets pause hook", "replay --all"} {
			r.command(strings.Fields(command)...)
		}
		var out bytes.Buffer
		r.env.Stdout = &out
		if code := app.Main(t.Context(), []string{"config", "check", "--db", r.db}, r.env); code != 1 {
			t.Errorf("config check exits with %d", code)
		}
		wantWords(t, out.String(), "target hook, line 2: url-env names the environment variable HOOK_URL")
	})
}

func TestWrongURLEnvIsRefused(t *testing.T) {
	const unset = "target hook, line 2: url-env names the environment variable HOOK_URL, which is not set or is empty"
	for _, c := range []struct{ table, variable, want string }{
		{hookFromEnv, "OTHER=https://a.example", unset},
		{hookFromEnv, "HOOK_URL=", unset},
		{hookFromEnv, "HOOK_URL= \n", unset},
		{hookFromEnv, "HOOK_URL=a.example", "$HOOK_URL (url-env) must be a complete address"},
		{hookFromEnv, "HOOK_URL=https://u:p@a.example", "$HOOK_URL (url-env) must not hold a name or password"},
		{hookFromEnv, "HOOK_URL=http://a.example", "$HOOK_URL (url-env) in [effect.hook]"},
		{hookFromEnv + "url = 'https://a.example'", "HOOK_URL=https://a.example", "line 2: hook: url-env and url both"},
		{"[effect.hook]\nurl-env = '$HOOK_URL'", "", "line 2: hook: url-env must be the name of an environment variable"},
		{"[effect.hook]\nurl-env = ''", "", "line 2: hook: url-env must be the name"},
		{"[effect.hook]\nurl = { env = 'HOOK_URL' }\nrate = '0'", "", `line 2: hook: write url-env = "NAME"`},
		{"[effect.hook]\nurl = '$HOOK_URL'", "HOOK_URL=https://a.example", "url must be a complete address"},
		{"[refund]\nurl-env = 'HOOK_URL'", "HOOK_URL=https://a.example", "line 2: refund: only an [effect.NAME] has url-env"},
		{hookTable + "[effect.hook.sent]\nurl-env = 'HOOK_URL'", "", `write [effect."hook.sent"]`},
	} {
		r := newRig(t)
		r.write("shop.toml", c.table)
		r.env.Environ = []string{openLocalhost, c.variable}
		wantRefusal(r, c.want)
	}
}
