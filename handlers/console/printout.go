package console

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strings"

	"github.com/bojanz/currency"

	"comanda/store"
)

// papers are those on which a receipt can be printed.
var papers = []string{store.PaperPage, store.PaperRoll, store.PaperNarrowRoll}

func isPaper(paper string) bool { return slices.Contains(papers, paper) }

// printout is the part that all papers for a customer have. The paper has a language of its own, inside the visitor's page.
type printout struct {
	Shop             store.Letterhead
	Lang, Tag, Paper string
	Printed          template.HTML

	path  string // of its page
	words *language
}

// choose takes paper and language from the address, or else from the customer's locale, the letterhead and the visitor.
func (p *printout) choose(v *visit, path, locale string) {
	if p.Paper = v.QueryParam("paper"); !isPaper(p.Paper) {
		p.Paper = p.Shop.Paper
	}
	c := v.console
	usual := cmp.Or(c.shown()[p.Shop.Language], v.lang)
	p.words = cmp.Or(c.languageNear(v.QueryParam("lang"), usual), c.languageNear(locale, usual), usual)
	p.path, p.Lang, p.Tag = path, p.words.code, p.words.region.Tag
}

// languageNear returns the language of a tag, or nil. Without a known region it has that of usual, if that fits.
func (c *Console) languageNear(tag string, usual *language) *language {
	code, _, hasRegion := strings.Cut(tag, "-")
	switch exact := c.shown()[tag]; {
	case hasRegion && exact != nil:
		return exact
	case code == usual.code:
		return usual
	}
	return c.shown()[code]
}

// print fills Printed from the template "paper" of a page.
func (p *printout) print(page string, data any) error {
	var paper strings.Builder
	if err := p.words.pages[page]().ExecuteTemplate(&paper, "paper", data); err != nil {
		return fmt.Errorf("write the paper of the page %s: %w", page, err)
	}
	p.Printed = template.HTML(paper.String()) // its template has escaped it
	return nil
}

// Link is the address of this paper in a language and a width.
func (p *printout) Link(lang, paper string) string {
	path, query, _ := strings.Cut(p.path, "?")
	return path + "?" + strings.TrimPrefix(query+"&", "&") + url.Values{"lang": {lang}, "paper": {paper}}.Encode()
}

// bare is an amount without its currency, for which a line of a roll has no room.
func (l *language) bare(number, code string) string {
	a, err := currency.NewAmount(number, code)
	if err != nil {
		return number
	}
	format := *l.money
	format.CurrencyDisplay = currency.DisplayNone
	return strings.TrimSpace(format.Format(a))
}
