package app_test

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func (r *rig) contains(text string, wants ...string) {
	r.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			r.Errorf("%q is missing from:\n%s", want, text)
		}
	}
}

func TestWayInIsPrintedAtAnyLogLevel(t *testing.T) {
	for flag, want := range map[string]string{"--require-login": "/first-user?code=", "--setup-addr=" + everywhere: "type the code"} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			r.start("serve", "--log-level", "error", flag)()
			r.contains(r.log.String(), want)
			if strings.Contains(r.log.String(), "listening") {
				t.Errorf("the level hides nothing:\n%s", r.log.String())
			}
		})
	}
}

var (
	namesAShop = regexp.MustCompile(`(?i)\b(shops?|refunds?|refunded|inventory|orders?)\b`)
	noShopWord = regexp.MustCompile(`--shop|the order of things`)
)

func TestOutboxHearsOfNoShop(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.db = filepath.Join(r.dir, "app.db")
		r.env.Disk.Synchronous = "" // or the doctor objects
		settings := r.write("app.toml", ownTable("mail", "204")+"[[workflow.signup.step]]\nname = 'a'\neffect = 'mail'\n")
		r.inGo(queue.NewEffect("greet", func(context.Context, queue.Ticket[int]) error { return nil }, nil))
		r.start("serve")()
		r.start("relay")()
		runs := "settings=" + settings + " effects=greet,mail workflows=signup\n"
		r.contains(r.log.String(), "msg=listening url="+here+" console="+here+"/ db="+r.db+" "+runs, "msg=relaying", "idempotency keys")
		if strings.Count(r.log.String(), runs) != 2 {
			t.Errorf("the relay does not say what it runs:\n%s", r.log.String())
		}
		said := map[string]string{"the log": r.log.String()}
		for _, command := range []string{"doctor", "config check", "graph", "targets list", "tickets list", "runs list", "migrate", "upgrade", "prune",
			"repair", "backup " + filepath.Join(r.dir, "copy.db")} {
			said[command] = r.command(strings.Fields(command)...)
		}
		r.contains(said["doctor"], "name in idempotency keys: ")
		r.contains(r.command("doctor", "--json"), `"name": "shop"`)
		for what, text := range said {
			if word := namesAShop.FindString(noShopWord.ReplaceAllString(text, "")); word != "" {
				t.Errorf("%s says %q:\n%s", what, word, text)
			}
		}
	})
}

func TestShopHearsWhichTargetsAreSimulated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write("shop.toml", tillSource)
		r.start("serve")()
		r.contains(r.log.String(), "targets.refund=lab")
	})
}

func TestRemovedSourceIsGoneAtOnce(t *testing.T) {
	testrun.Slow(t, "starts a server twice")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		named := func(name string) string { return strings.Replace(tillSource, `"till"`, `"`+name+`"`, 1) }
		r.write("shop.toml", named("north")+named("south"))
		stop := r.start("serve")
		r.ask("POST", here+"/webhooks/south/orders", `{"id":"T-1"}`)
		time.Sleep(time.Second)
		shown := map[string]string{"/": ": %s</a>", "/sources": `id="s-%s"`}
		for path, format := range shown {
			r.contains(r.page(path, "en"), fmt.Sprintf(format, "north"), fmt.Sprintf(format, "south"))
		}
		stop()
		r.write("shop.toml", named("north"))
		r.start("serve")
		for path, format := range shown {
			page := r.page(path, "en")
			r.contains(page, fmt.Sprintf(format, "north"))
			if strings.Contains(page, fmt.Sprintf(format, "south")) {
				t.Errorf("%s still shows the source:\n%s", path, page)
			}
		}
	})
}

func TestTimeoutsAreInPlainWords(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.receiver(func(req *http.Request) int { <-req.Context().Done(); return http.StatusOK })
		r.write("shop.toml", "alert-url = 'http://127.0.0.1:9000/alert'\nalert-insecure-http = true\n")
		r.inGo(queue.NewEffect("slow", func(ctx context.Context, ticket queue.Ticket[int]) error {
			if ticket.Key == "raises-an-alert" {
				return queue.ErrPermanent
			}
			<-ctx.Done()
			return fmt.Errorf("call the bank: %w", ctx.Err())
		}, &queue.EffectOptions{Timeout: 1200 * time.Millisecond}))
		stop := r.start("serve")
		for _, key := range []string{"hangs", "raises-an-alert"} {
			r.ask("POST", here+"/api/tickets", fmt.Sprintf(`{"aggregate_id":%q,"effect_type":"slow","idempotency_key":%[1]q,"payload":1}`, key))
		}
		time.Sleep(10 * time.Minute)
		said := r.command("tickets", "show", "1") + r.ask("GET", here+"/api/tickets/1", "") + r.page("/tickets/1", "en")
		stop()
		r.contains(said, "call the bank: timed out")
		r.contains(r.log.String(), "post the alert: timed out")

		late, cancel := context.WithTimeout(t.Context(), 0)
		defer cancel()
		app.Main(late, []string{"tickets", "list", "--db", r.db}, r.env)
		r.contains(r.log.String(), r.db+": timed out")
		if all := said + r.log.String(); strings.Contains(all, context.DeadlineExceeded.Error()) {
			t.Errorf("a timeout is in Go's words:\n%s", all)
		}
	})
}
