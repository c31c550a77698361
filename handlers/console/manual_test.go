package console

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
	"comanda/schema/translate"
	"comanda/store/lab/testrun"
)

// Every view has a section of the manual, and that section exists in both languages.
func TestEveryViewLinksToTheManual(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	for _, s.lang = range translate.Languages {
		for _, name := range library.PageNames() {
			section, has := page.HelpSections[name]
			if !has {
				if name != "manual" && name != "login" {
					t.Errorf("the view %s has no section in helpSections", name)
				}
				continue
			}
			path, anchor, within := strings.Cut(manual.Address(section, s.lang), "#")
			p := s.get(path).wants(200, `class="manual" lang="`+s.lang+`"`)
			if within && !strings.Contains(p.body, `id="`+anchor+`"`) {
				t.Errorf("the view %s links to %s#%s, which has no such heading in %s", name, path, anchor, s.lang)
			}
		}
	}
}

func TestHelpLinkFollowsViewAndLanguage(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s, link := newShop(t), regexp.MustCompile(`rel="help" href="([^"]*)"`)
	for _, c := range []struct{ lang, path, want string }{
		{"en", "/?try", "/manual/console"},
		{"en", "/waiting", "/manual/attention#orders-that-need-attention"},
		{"es", "/waiting", "/manual/attention#pedidos-que-requieren-atención"},
		{"es", "/sessions", "/manual/setup#usuarios-y-tokens"},
		{"en", "/manual", ""},
	} {
		s.lang = c.lang
		got := ""
		if m := link.FindStringSubmatch(s.get(c.path).body); m != nil {
			got, _ = url.PathUnescape(m[1])
		}
		if got != c.want {
			t.Errorf("%s in %s links to %q, want %q", c.path, c.lang, got, c.want)
		}
	}
}

func TestManualServesOnlyTheFilesThatItOffers(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.lang = "en"
	s.get("/manual/alerts.yml").wants(200, "- alert: ComandaStalled")
	s.get("/manual/operate.md").wants(404)
}

// A reader of Spanish is told that a reference page is in English only.
func TestReferenceSaysThatItIsInEnglish(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, c := range []struct {
		lang, topic string
		isTold      bool
	}{{"es", "reference-settings", true}, {"es", "settings", false}, {"en", "reference-settings", false}} {
		s.lang = c.lang
		isTold := strings.Contains(s.get("/manual/"+c.topic).wants(200).body, manual.OnlyInEnglish)
		if isTold != c.isTold {
			t.Errorf("%s in %s has the notice: %t, want %t", c.topic, c.lang, isTold, c.isTold)
		}
	}
}

// Every picture of the manual is served at the address that its page gives.
func TestManualPicturesAreServed(t *testing.T) {
	t.Parallel()
	s, image, shown := newShop(t), regexp.MustCompile(`<img src="([^"]*)"`), 0
	for _, lang := range translate.Languages {
		for _, p := range manual.Pages(lang) {
			html, err := p.HTML()
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range image.FindAllStringSubmatch(string(html), -1) {
				s.get(m[1]).wants(200, "\x89PNG")
				shown++
			}
		}
	}
	if shown == 0 {
		t.Error("no page has a picture")
	}
}

// The list of pages is grouped by reader, in the visitor's language.
func TestManualIsGroupedByReader(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for lang, title := range map[string]string{"en": "Run a shop", "es": "Atienda la tienda"} {
		s.lang = lang
		p := s.get("/manual")
		p.body = strings.Join(strings.Fields(p.body), " ")
		p.wants(200, "<h2>"+title+`</h2> <ul> <li><a href="/manual/setup"`)
	}
}

func TestTheLessonsGraphKeepsItsLines(t *testing.T) {
	t.Parallel()
	newShop(t).get("/manual/lesson").wants(200, `<pre class="drawing" tabindex="0">`)
}
