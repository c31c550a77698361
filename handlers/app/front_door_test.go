package app_test

import (
	"html"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"comanda/effects"
	"comanda/handlers/app"
	"comanda/handlers/cli"
	"comanda/relay/config"
	"comanda/store/outbox"
)

func newLessonRig(t *testing.T) *rig {
	r := newRig(t)
	r.env.Effects = config.Effects{
		outbox.TicketIssueRefund:      effects.IssueRefund{},
		outbox.TicketPartRefund:       effects.PartRefund{},
		outbox.TicketInventorySync:    effects.InventorySync{},
		outbox.TicketInventoryRelease: effects.InventoryRelease{},
	}
	return r
}

func TestOneDescriptionEverywhere(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	synctest.Test(t, func(t *testing.T) {
		r := newLessonRig(t)
		defer r.start("serve")()
		var banner strings.Builder
		cli.Banner(&banner, cli.BannerInfo{})
		places := map[string]string{
			"README":  string(readme),
			"banner":  banner.String(),
			"welcome": html.UnescapeString(r.ask("GET", "http://127.0.0.1:8080/welcome", "")),
		}
		for _, command := range []string{"help", "--help", "--help-all"} {
			var out strings.Builder
			env := r.env
			env.Stdout = &out
			app.Main(t.Context(), []string{command}, env)
			places[command] = out.String()
		}
		for place, text := range places {
			if !strings.Contains(oneLine(text), oneLine(cli.Words{}.Text("about"))) {
				t.Errorf("%s has another description:\n%.600s", place, text)
			}
		}
	})
}

func TestWelcomeLeadsToTheLessonsGraph(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const base = "http://127.0.0.1:8080"
		r := newLessonRig(t)
		defer r.start("serve")()
		firstWay := regexp.MustCompile(`class="ways">\s*<li>\s*<a href="([^"]+)"`).FindStringSubmatch(r.ask("GET", base+"/welcome", ""))
		r.order(base, "O-1")
		synctest.Wait()
		status, page := r.try("GET", base+firstWay[1], "")
		if status != http.StatusOK || strings.Count(page, `<g class="node `) != 6 {
			t.Fatalf("want the lesson's six nodes; got %d:\n%s", status, page)
		}
		for _, part := range []string{"comanda demo", `hx-get="/graph?lesson`} {
			if !strings.Contains(page, part) {
				t.Errorf("the page lacks %s", part)
			}
		}
	})
}

func TestDrawingsLeaveTheLessonOutWithoutAShop(t *testing.T) {
	const effect = "[effect.mail]\nurl = 'http://127.0.0.1:9/'\n"
	for settings, hasShop := range map[string]bool{
		"":     true,
		effect: false,
		effect + "[refund]\nurl = 'http://127.0.0.1:9/'\n":         true,
		effect + "[[rule]]\non = 'refund.done'\nticket = 'mail'\n": true,
	} {
		r := newLessonRig(t)
		r.write("shop.toml", settings)
		for _, format := range []string{"text", "mermaid", "svg", "json"} {
			drawing := r.command("graph", "--format", format)
			hasLesson := regexp.MustCompile(`order-triage|check-credit|issue-refund`).MatchString(drawing)
			if hasLesson != (hasShop || format == "json") {
				t.Errorf("with %q the graph is\n%s", settings, drawing)
			}
		}
	}
}
