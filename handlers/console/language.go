package console

import (
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bojanz/currency"
	textlanguage "golang.org/x/text/language"
	"golang.org/x/text/message"

	"comanda/handlers/graph"
	"comanda/schema/translate"
	"comanda/store"
)

//go:embed words/*.json templates/*.html
var embedded embed.FS

// languages are the console's languages. The first is the default.
var languages = translate.Languages

const languageCookie = "comanda_lang"

// language is one that the console speaks, as one region writes it, with its pages.
type language struct {
	code     string
	name     string // as it calls itself
	region   region
	local    *translate.Catalogue
	timeline *translate.Catalogue // the sentences of an order's story, which commands tell too
	numbers  *message.Printer
	money    *currency.Formatter
	zone     *time.Location
	graph    func(string) string                  // translates the graph's labels
	pages    map[string]func() *template.Template // parsed on first use; TestEveryPageCanBeRead

	noShop bool      // it is spoken by an outbox without a shop
	twin   *language // the same but for noShop
}

// pageNames lists the templates that are pages. The layout and the files *parts.html are shared by all of them.
func pageNames() (names []string) {
	files, _ := fs.Glob(embedded, "templates/*.html") // only a malformed pattern fails
	for _, file := range files {
		if name := strings.TrimSuffix(path.Base(file), ".html"); name != "layout" && !strings.HasSuffix(name, "parts") {
			names = append(names, name)
		}
	}
	return names
}

// catalogues are the words of one language.
type catalogues struct {
	local, timeline *translate.Catalogue
	graph           func(string) string
}

// cataloguesByCode are read once, since a console is built anew whenever the settings change.
var cataloguesByCode = sync.OnceValue(func() map[string]catalogues {
	all := map[string]catalogues{}
	for _, code := range languages {
		local, err := translate.Load(embedded, code)
		if err != nil {
			panic(fmt.Errorf("the words of the console: %w", err))
		}
		timeline, err := translate.Load(store.TimelineWords(), code)
		if err != nil {
			panic(fmt.Errorf("the words of timelines: %w", err))
		}
		labels, err := graph.Words(code)
		if err != nil {
			panic(err)
		}
		all[code] = catalogues{local, timeline, labels}
	}
	return all
})

// languageCache keeps the languages of the last zone. Their parsed templates are most of the cost of a new console, and
// depend on none of its other options.
var languageCache struct {
	sync.Mutex
	zone  *time.Location
	byTag map[string]*language
}

func languagesIn(zone *time.Location) map[string]*language {
	languageCache.Lock()
	defer languageCache.Unlock()
	if languageCache.zone != zone {
		languageCache.byTag = readLanguages(zone, staticAssets())
		languageCache.zone = zone
	}
	return languageCache.byTag
}

// readLanguages sets up each language for each region. It runs at the first request, since it would add a tenth to the
// server's start.
func readLanguages(zone *time.Location, static map[string]asset) map[string]*language {
	all := map[string]*language{}
	for code, words := range cataloguesByCode() {
		for _, r := range regionsOf(code) {
			l := &language{code: code, region: r, zone: zone, local: words.local, timeline: words.timeline, graph: words.graph, pages: map[string]func() *template.Template{}}
			l.numbers = message.NewPrinter(textlanguage.MustParse(r.Tag))
			l.money = currency.NewFormatter(currency.NewLocale(r.Tag))
			l.money.CurrencyDisplay = currency.DisplayCode
			l.name = l.say("language")
			l.twin = new(*l)
			l.twin.noShop, l.twin.twin, l.twin.pages = true, l, map[string]func() *template.Template{}
			l.readPages(static)
			l.twin.readPages(static)
			all[r.Tag] = l
		}
		all[code] = all[regionsOf(code)[0].Tag]
	}
	return all
}

// readPages sets up each template to be parsed on first use. Parsing all would take a third of a fresh server's memory
// and start time, and most are never shown.
func (l *language) readPages(static map[string]asset) {
	base := sync.OnceValue(func() *template.Template {
		t := template.New("").Funcs(l.funcs()).Funcs(template.FuncMap{"static": func(name string) string { return static[name].path }})
		return template.Must(t.ParseFS(embedded, "templates/layout.html", "templates/*parts.html"))
	})
	for _, name := range pageNames() {
		l.pages[name] = sync.OnceValue(func() *template.Template {
			return template.Must(template.Must(base().Clone()).ParseFS(embedded, "templates/"+name+".html"))
		})
	}
}

// say returns a message of the catalogue. pairs are names and values of its placeholders; N selects singular or plural.
func (l *language) say(id string, pairs ...any) string {
	if l.noShop {
		said := l.sayFrom(l.local, noShopPrefix+id, pairs...)
		if said != noShopPrefix+id {
			return said
		}
	}
	return l.sayFrom(l.local, id, pairs...)
}

func (l *language) sayFrom(words *translate.Catalogue, id string, pairs ...any) string {
	var count any
	pairs = slices.Clone(pairs)
	for i := 1; i < len(pairs); i += 2 {
		if pairs[i-1] == "N" {
			count = pairs[i]
		}
		switch value := pairs[i].(type) {
		case int:
			pairs[i] = l.number(int64(value))
		case int64:
			pairs[i] = l.number(value)
		}
	}
	return words.Say(id, count, pairs...)
}

// sayOr says a message if there is one, and the given text if not. That is often stored text, so it is made visible.
func (l *language) sayOr(id, text string, pairs ...any) string {
	if said := l.say(id, pairs...); said != id {
		return said
	}
	return visible(text)
}

// target returns a target's translated name: "reembolso (stripe)" for refund.stripe. An effect of the settings keeps its own.
func (l *language) target(name string) string {
	if family, gateway, several := strings.Cut(name, "."); several && store.Family(name) != name {
		return l.target(family) + " (" + visible(gateway) + ")"
	}
	return l.sayOr("ledger."+name, name)
}

// connection names a target by who answers there, as the settings do: "Gateway for refunds (stripe)".
func (l *language) connection(name string) string {
	family := store.Family(name)
	if !slices.Contains([]string{store.LedgerRefund, store.LedgerInventory, store.LedgerRelease}, family) {
		return l.target(name)
	}
	text := l.say("settings.kind." + family)
	if gateway, several := strings.CutPrefix(name, family+"."); several {
		text += " (" + visible(gateway) + ")"
	}
	return text
}

func (l *language) number(n int64) string { return l.numbers.Sprintf("%d", n) }

// chooseLanguage is GET /language?code=es&from=/rail. The code may name a region: es-AR.
func (c *Console) chooseLanguage(v *visit) error {
	code := v.QueryParam("code")
	if c.shown()[code] == nil {
		return refusal{http.StatusNotFound, "error.not_found", ""}
	}
	v.keepLanguage(code)
	return v.back(ownPath(v.QueryParam("from")))
}

func (v *visit) keepLanguage(code string) {
	v.SetCookie(&http.Cookie{Name: languageCookie, Value: code, Path: "/", MaxAge: 365 * 24 * 3600, HttpOnly: true, SameSite: http.SameSiteStrictMode})
}

// ownPath returns its argument if that is a path on this server, and otherwise "/".
func ownPath(path string) string {
	u, err := url.Parse(path)
	if err != nil || u.Host != "" || u.Scheme != "" || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//") || strings.Contains(path, `\`) {
		return "/"
	}
	return path
}
