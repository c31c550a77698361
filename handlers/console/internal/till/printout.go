package till

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

// Printout is the part that all papers for a customer have. The paper has a language of its own, inside the visitor's page.
type Printout struct {
	Shop             store.Letterhead
	Lang, Tag, Paper string
	Printed          template.HTML

	path  string // of its page
	Words *page.Language
}

// Choose takes paper and language from the address, or else from the customer's locale, the letterhead and the visitor.
func (p *Printout) Choose(v *page.Visit, path, locale string) {
	if p.Paper = v.QueryParam("paper"); !page.IsPaper(p.Paper) {
		p.Paper = p.Shop.Paper
	}
	c := v.Site
	usual := cmp.Or(c.Languages()[p.Shop.Language], v.Lang)
	p.Words = cmp.Or(languageNear(c, v.QueryParam("lang"), usual), languageNear(c, locale, usual), usual)
	p.path, p.Lang, p.Tag = path, p.Words.Code, p.Words.Region.Tag
}

// languageNear returns the language of a tag, or nil. Without a known region it has that of usual, if that fits.
func languageNear(c *page.Site, tag string, usual *page.Language) *page.Language {
	code, _, hasRegion := strings.Cut(tag, "-")
	switch exact := c.Languages()[tag]; {
	case hasRegion && exact != nil:
		return exact
	case code == usual.Code:
		return usual
	}
	return c.Languages()[code]
}

// Print fills Printed from the template "paper" of a page.
func (p *Printout) Print(name string, data any) error {
	var paper strings.Builder
	if err := p.Words.Pages[name]().ExecuteTemplate(&paper, "paper", data); err != nil {
		return fmt.Errorf("write the paper of the page %s: %w", name, err)
	}
	p.Printed = template.HTML(paper.String()) // its template has escaped it
	return nil
}

// Link is the address of this paper in a language and a width.
func (p *Printout) Link(lang, paper string) string {
	path, query, _ := strings.Cut(p.path, "?")
	return path + "?" + strings.TrimPrefix(query+"&", "&") + url.Values{"lang": {lang}, "paper": {paper}}.Encode()
}

// bareAmount is an amount without its currency, for which a line of a roll has no room.
func bareAmount(l *page.Language, number, code string) string {
	a, err := currency.NewAmount(number, code)
	if err != nil {
		return number
	}
	format := *l.Money
	format.CurrencyDisplay = currency.DisplayNone
	return strings.TrimSpace(format.Format(a))
}
