package app_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/handlers/access"
)

// withDefaults is a visitor at a box on which nobody has opened localhost.
func withDefaults(b *box) *owner {
	b.env.Environ = []string{"HOOK=http://127.0.0.1:9000/hook", "KEY=made-up"}
	b.write("token", "made-up")
	b.write("secret", orderSecret)
	return b.atTheBox()
}

const plainEffect = "[effect.pay]\nurl = 'http://127.0.0.1:9000/pay'\n"

var (
	forAnybody   = regexp.MustCompile(`^\w+ /(healthz|readyz|login|code|first-user|language|static|webhooks/orders)\b`) // an order needs a body
	notOnThisBox = regexp.MustCompile(`^\w+ /(demo|break|webhooks/{)`)
	isRefusal    = regexp.MustCompile(`^status (401|303 See Other\n$)`)
)

func TestEachSecretClosesEveryRoute(t *testing.T) {
	routes := everyRoute(t)
	for name, c := range map[string]struct{ settings, commands string }{
		"a source":           {settings: "[[source]]\nname = 'web'\nsignature = 'none'\nmap = 'skip(\"no\")'\n"},
		"a signed sender":    {settings: "webhook-secret-file = 'secret'\n"},
		"a refund target":    {settings: "[refund]\nurl = 'http://127.0.0.1:9000/refunds'\n"},
		"a token file":       {settings: plainEffect + "token-file = 'token'\n"},
		"a token variable":   {settings: plainEffect + "token-env = 'KEY'\n"},
		"a secret header":    {settings: plainEffect + "headers = { Subscription-Key = 'made-up' }\n"},
		"a secret query":     {settings: "[effect.pay]\nurl = 'http://127.0.0.1:9000/pay?api_key=made-up'\n"},
		"a secret path":      {settings: "[effect.pay]\nurl = 'http://127.0.0.1:9000/hook/k8Zq3Vn1Lw7Rt5Yb2Xc9Md4F'\n"},
		"a signing effect":   {settings: plainEffect + "secret-file = 'secret'\n"},
		"a secret address":   {settings: "[effect.pay]\nurl-env = 'HOOK'\n"},
		"a password file":    {settings: "admin-password-file = 'secret'\n"},
		"a token":            {commands: "token add app --role view"},
		"a revoked token":    {commands: "token add app --role view; token revoke app"},
		"a former limit":     {commands: "passwd --local-login optional; token add app --tickets pay; token revoke app"},
		"a limit and a flag": {settings: "require-login = false\n", commands: "token add app --tickets pay; token revoke app"},
	} {
		t.Run(name, func(t *testing.T) {
			inBoxes(t, func(newBox func() *box) {
				o := withDefaults(newBox())
				o.write("shop.toml", c.settings)
				o.serve()
				for line := range strings.SplitSeq(c.commands, "; ") {
					if line != "" {
						o.run(line)
					}
				}
				if !isRefusal.MatchString(o.askRoute("GET /api/stats", http.Header{}).text) {
					o.Fatal("localhost is open") // and the stream of events would never end
				}
				for _, route := range routes {
					got := o.askRoute(route, http.Header{})
					isAbsent := notOnThisBox.MatchString(route) && strings.HasPrefix(got.text, "status 404")
					if !forAnybody.MatchString(route) && !isAbsent && !isRefusal.MatchString(got.text) {
						t.Errorf("%s: %.100s", route, got.text)
					}
				}
				o.send("POST", "/webhooks/orders", anOrder).has("401 ")
				if name == "a source" {
					o.send("POST", "/webhooks/web/orders", anOrder).has("401 ")
				}
				o.askRoute("GET /api/tickets", http.Header{}).has("comanda passwd", "comanda token add").lacks("first-user")
				o.askRoute("GET /api/tickets", o.newToken()).has("status 200")
			})
		})
	}
}

func TestLocalhostStaysOpen(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := withDefaults(newBox())
		o.write("shop.toml", plainEffect+"lookup-url = 'http://127.0.0.1:9000/pay?key={key}'\n")
		o.serve()
		o.page("/api/tickets").has("200 ")
		o.post("/settings/tokens", "name=app&role=view").has("nobody could log in")
		o.stop()
		shown{o.tillShop, "the log", o.log.String()}.lacks(access.FirstUserPath)

		o.write("shop.toml", plainEffect+"token-file = 'token'\n")
		o.run("token add app --role view").has("closes localhost")
		o.serve("--require-login=false")
		o.page("/api/tickets").has("200 ")
		o.run("doctor").has("not required at this machine")
		o.startAgain()
		o.page("/api/tickets").has("401 ")
		o.run("doctor").has("the settings have a source, a secret")
		o.run("config check").has("the settings have a source, a secret")
		o.run("passwd --local-login optional")
		o.page("/api/tickets").has("200 ")
	})
}

func TestAnotherProcessesSecretClosesLocalhost(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, other := range [][]string{{"relay"}, {"serve", "--addr", "127.0.0.1:8081"}} {
			o := withDefaults(newBox())
			o.serve("--no-relay")
			o.page("/api/tickets").has("200 ")
			o.start(append(other, "--refund-url", "http://127.0.0.1:9000/refunds")...)()
			o.page("/api/tickets").has("401 ")
			o.stop()
		}
	})
}

func TestConsoleAsksForAUserBeforeASecret(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := withDefaults(newBox())
		o.serve()
		o.post("/settings/edit?kind=refund&name=refund", "url=http://127.0.0.1:9000/refunds&untested=1").has("Add your user first")
		o.page("/api/tickets").has("200 ")
	})
}

var printedLink = regexp.MustCompile(`/first-user\?code=(\w+)`)

func TestLinkMakesTheFirstUser(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := withDefaults(newBox())
		lastCode := func() string {
			links := printedLink.FindAllStringSubmatch(o.log.String(), -1)
			return links[len(links)-1][1]
		}
		phrase := url.QueryEscape(theirPhrase)
		form := "name=ana&password=" + phrase + "&again=" + phrase + "&code="
		o.serve("--require-login")
		expired := lastCode()
		o.get("/").has("at /login", "comanda passwd").lacks(expired)
		o.get("/first-user?code="+expired).has("200", "Make the first user")
		time.Sleep(access.FirstUserLife)
		o.post("/first-user", form+expired).has("410", "has expired")

		o.startAgain("--require-login")
		code := lastCode()
		for _, wrong := range []string{"", expired, code + "A"} {
			o.post("/first-user", form+wrong).has("410")
		}
		o.post("/first-user", "name=ana&password=short&again=short&code="+code).has("422")
		o.post("/first-user", form+code).has("200 OK at / ", "ana can log in")
		o.run("passwd ana --remove")
		o.post("/first-user", form+code).has("410")

		o.startAgain()
		code = lastCode()
		o.addUser("eva", theirPhrase)
		o.post("/first-user", form+code).has("410")
		o.run("passwd eva --remove")
		o.post("/first-user", form+code).has("410")
	})
}

func TestBackupFromBeforeTheFirstTokenOpensNothing(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := withDefaults(newBox())
		backup := o.dir + "/early.db"
		o.serve()
		o.run("backup " + backup)
		o.run("token add app --role operate")
		o.run("token revoke app")
		o.stop()
		for _, lost := range []string{"", "", "shop.db*"} { // the second replaced file has only the first restore's note
			if lost != "" {
				o.remove(lost)
			}
			o.run("restore " + backup)
			o.serve()
			o.page("/api/tickets").has("401 ")
			o.stop()
		}
	})
}

func TestStandInFollowsTheRuleForLocalhost(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for choice, page := range map[string]string{"": "at /code", "&local_login=optional": "at /restore"} {
			o := withDefaults(newBox())
			o.serve()
			o.post("/welcome/account", ownerForm+choice)
			time.Sleep(time.Minute)
			o.stop()
			o.spoil("sqlite_schema")
			o.serve()
			o.box.atTheBox().get("/restore").has(page)
			o.stop()
		}
	})
}
