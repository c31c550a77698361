package page

import (
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/bojanz/currency"
	textlanguage "golang.org/x/text/language"
	"golang.org/x/text/message"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

const LanguageCookie = "comanda_lang"

// Language is one that the console speaks, as one region writes it, with its pages.
type Language struct {
	Code     string
	name     string // as it calls itself
	Region   Region
	local    *translate.Catalogue
	timeline *translate.Catalogue // the sentences of an order's story, which commands tell too
	numbers  *message.Printer
	Money    *currency.Formatter
	Zone     *time.Location
	Graph    func(string) string                  // translates the graph's labels
	Pages    map[string]func() *template.Template // parsed on first use; TestEveryPageCanBeRead

	variant
	localMoney *currency.Formatter // for ShopCurrency
	variants   *variants           // shared by all variants of the region
}

// ReadLanguages sets up each language for each region. It runs at the first request, since it would add a tenth to the
// server's start.
func (lib *Library) ReadLanguages(zone *time.Location) map[string]*Language {
	all := map[string]*Language{}
	for code, words := range lib.catalogues() {
		for _, r := range RegionsOf(code) {
			l := &Language{Code: code, Region: r, Zone: zone, local: words.local, timeline: words.timeline, Graph: words.graph}
			l.numbers = message.NewPrinter(textlanguage.MustParse(r.Tag))
			l.Money = currency.NewFormatter(currency.NewLocale(r.Tag))
			l.Money.CurrencyDisplay = currency.DisplayCode
			l.name = l.Say("language")
			l.Pages = lib.pagesIn(l)
			l.variants = &variants{library: lib, known: map[variant]*Language{{}: l}}
			all[r.Tag] = l
		}
		all[code] = all[RegionsOf(code)[0].Tag]
	}
	return all
}

// Say returns a message of the catalogue. pairs are names and values of its placeholders; N selects singular or plural.
func (l *Language) Say(id string, pairs ...any) string {
	if l.NoShop {
		said := l.sayFrom(l.local, NoShopPrefix+id, pairs...)
		if said != NoShopPrefix+id {
			return said
		}
	}
	return l.sayFrom(l.local, id, pairs...)
}

func (l *Language) sayFrom(words *translate.Catalogue, id string, pairs ...any) string {
	var count any
	pairs = slices.Clone(pairs)
	for i := 1; i < len(pairs); i += 2 {
		if pairs[i-1] == "N" {
			count = pairs[i]
		}
		switch value := pairs[i].(type) {
		case int:
			pairs[i] = l.Number(int64(value))
		case int64:
			pairs[i] = l.Number(value)
		}
	}
	return words.Say(id, count, pairs...)
}

// SayOr says a message if there is one, and the given text if not. That is often stored text, so it is made visible.
func (l *Language) SayOr(id, text string, pairs ...any) string {
	if said := l.Say(id, pairs...); said != id {
		return said
	}
	return Visible(text)
}

// Target returns a target's translated name: "reembolso (stripe)" for refund.stripe. An effect of the settings keeps its own.
func (l *Language) Target(name string) string {
	if family, gateway, several := strings.Cut(name, "."); several && outbox.Family(name) != name {
		return l.Target(family) + " (" + Visible(gateway) + ")"
	}
	return l.SayOr("ledger."+name, name)
}

// connection names a target by who answers there, as the settings do: "Gateway for refunds (stripe)".
func (l *Language) connection(name string) string {
	family := outbox.Family(name)
	if !slices.Contains([]string{outbox.LedgerRefund, outbox.LedgerInventory, outbox.LedgerRelease}, family) {
		return l.Target(name)
	}
	text := l.Say("settings.kind." + family)
	if gateway, several := strings.CutPrefix(name, family+"."); several {
		text += " (" + Visible(gateway) + ")"
	}
	return text
}

func (l *Language) Number(n int64) string { return l.numbers.Sprintf("%d", n) }

// chooseLanguage is GET /language?code=es&from=/rail. The code may name a region: es-AR.
func (c *Site) chooseLanguage(v *Visit) error {
	code := v.QueryParam("code")
	if c.Languages()[code] == nil {
		return Refusal{http.StatusNotFound, "error.not_found", ""}
	}
	v.KeepLanguage(code)
	return v.Back(OwnPath(v.QueryParam("from")))
}

func (v *Visit) KeepLanguage(code string) {
	v.SetCookie(&http.Cookie{Name: LanguageCookie, Value: code, Path: "/", MaxAge: 365 * 24 * 3600, HttpOnly: true, SameSite: http.SameSiteStrictMode})
}

// OwnPath returns its argument if that is a path on this server, and otherwise "/".
func OwnPath(path string) string {
	u, err := url.Parse(path)
	if err != nil || u.Host != "" || u.Scheme != "" || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//") || strings.Contains(path, `\`) {
		return "/"
	}
	return path
}
