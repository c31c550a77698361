package console

import (
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/bojanz/currency"
	"github.com/nicksnyder/go-i18n/v2/i18n"
	textlanguage "golang.org/x/text/language"
	"golang.org/x/text/message"

	"comanda/handlers/graph"
)

//go:embed words/*.json templates/*.html
var embedded embed.FS

// languages are the console's languages. The first is the default.
var languages = []string{"en", "es"}

const languageCookie = "comanda_lang"

// language is one that the console speaks, as one region writes it, with its pages.
type language struct {
	code    string
	name    string // as it calls itself
	region  region
	local   *i18n.Localizer
	numbers *message.Printer
	money   *currency.Formatter
	zone    *time.Location
	graph   func(string) string                  // translates the graph's labels
	pages   map[string]func() *template.Template // parsed on first use; TestEveryPageCanBeRead
}

// pageNames lists the templates that are pages. The layout and the files *parts.html are shared by all of them.
func pageNames() (names []string) {
	for _, file := range embeddedFiles("templates/*.html") {
		if name := strings.TrimSuffix(path.Base(file), ".html"); name != "layout" && !strings.HasSuffix(name, "parts") {
			names = append(names, name)
		}
	}
	return names
}

// wordFiles lists the catalogues of a language: en.json with the common words, and TOPIC.en.json for each topic.
func wordFiles(code string) []string { return embeddedFiles("words/*" + code + ".json") }

func embeddedFiles(pattern string) []string {
	files, _ := fs.Glob(embedded, pattern) // only a malformed pattern fails
	return files
}

// readLanguages loads the catalogues. It runs at the first request, since it would add a tenth to the server's start.
func readLanguages(zone *time.Location, static map[string]asset) map[string]*language {
	bundle := i18n.NewBundle(textlanguage.English)
	bundle.RegisterUnmarshalFunc("json", json.Unmarshal)
	all := map[string]*language{}
	for _, code := range languages {
		for _, file := range wordFiles(code) {
			if _, err := bundle.LoadMessageFileFS(embedded, file); err != nil {
				panic(fmt.Errorf("the words of the console: %w", err))
			}
		}
		labels, err := graph.Words(code)
		if err != nil {
			panic(err)
		}
		local := i18n.NewLocalizer(bundle, code)
		for _, r := range regionsOf(code) {
			l := &language{code: code, region: r, zone: zone, local: local, graph: labels, pages: map[string]func() *template.Template{}}
			l.numbers = message.NewPrinter(textlanguage.MustParse(r.Tag))
			l.money = currency.NewFormatter(currency.NewLocale(r.Tag))
			l.money.CurrencyDisplay = currency.DisplayCode
			l.name = l.say("language")
			l.readPages(static)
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
	c := &i18n.LocalizeConfig{MessageID: id}
	data := map[string]any{}
	for i := 0; i+1 < len(pairs); i += 2 {
		name := fmt.Sprint(pairs[i])
		switch value := pairs[i+1].(type) {
		case int:
			data[name] = l.number(int64(value))
		case int64:
			data[name] = l.number(value)
		default:
			data[name] = value
		}
		if name == "N" {
			c.PluralCount = pairs[i+1]
		}
	}
	c.TemplateData = data
	text, err := l.local.Localize(c)
	if err != nil && c.PluralCount != nil { // a message that is the same for every number
		c.PluralCount = nil
		text, err = l.local.Localize(c)
	}
	if err != nil {
		return id // TestWordsAgree finds it
	}
	return text
}

// sayOr says a message if there is one, and the given text if not.
func (l *language) sayOr(id, text string, pairs ...any) string {
	if said := l.say(id, pairs...); said != id {
		return said
	}
	return text
}

// target returns a target's translated name: "reembolso (stripe)" for refund.stripe. An effect of the settings keeps its own.
func (l *language) target(name string) string {
	if family, gateway, several := strings.Cut(name, "."); several {
		return l.target(family) + " (" + gateway + ")"
	}
	return l.sayOr("ledger."+name, name)
}

func (l *language) number(n int64) string { return l.numbers.Sprintf("%d", n) }

// chooseLanguage is GET /language?code=es&from=/rail. The code may name a region: es-AR.
func (c *Console) chooseLanguage(v *visit) error {
	code := v.QueryParam("code")
	if c.shown()[code] == nil {
		return refusal{http.StatusNotFound, "error.not_found", ""}
	}
	v.SetCookie(&http.Cookie{Name: languageCookie, Value: code, Path: "/", MaxAge: 365 * 24 * 3600, HttpOnly: true, SameSite: http.SameSiteStrictMode})
	return v.back(ownPath(v.QueryParam("from")))
}

// ownPath returns its argument if that is a path on this server, and otherwise "/".
func ownPath(path string) string {
	u, err := url.Parse(path)
	if err != nil || u.Host != "" || u.Scheme != "" || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//") || strings.Contains(path, `\`) {
		return "/"
	}
	return path
}
