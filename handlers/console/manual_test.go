package console

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/manual"
	"comanda/store/testrun"
)

// Every view has a section of the manual, and that section exists in both languages.
func TestEveryViewLinksToTheManual(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	for _, s.lang = range languages {
		for _, name := range pageNames() {
			section, has := helpSections[name]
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
		{"en", "/waiting", "/manual/attention#orders-that-wait-for-a-person"},
		{"es", "/waiting", "/manual/attention#pedidos-que-esperan-a-una-persona"},
		{"es", "/sessions", "/manual/access"},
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

func TestUntranslatedPageSaysSo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, s.lang = range languages {
		for _, topic := range []string{"settings", "orders"} {
			says := strings.Contains(s.get("/manual/"+topic).wants(200).body, manual.OnlyInEnglish)
			if want := s.lang == "es" && topic == "settings"; says != want {
				t.Errorf("%s in %s says that it is untranslated: %v, want %v", topic, s.lang, says, want)
			}
		}
	}
}

// The list of pages is grouped by reader, in the visitor's language.
func TestManualIsGroupedByReader(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for lang, title := range map[string]string{"en": "Run a shop", "es": "Atienda la tienda"} {
		s.lang = lang
		s.get("/manual").wants(200, "<h2>"+title+"</h2>\n<ul>\n<li><a href=\"/manual/console\"")
	}
}
