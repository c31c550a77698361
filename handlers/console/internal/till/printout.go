package till

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/translate"
	"comanda/store/shop"
)

// Printout is the part that all papers for a customer have. The paper has a language of its own, inside the visitor's page.
type Printout struct {
	Shop             shop.Letterhead
	Lang, Tag, Paper string
	Words            *page.Language // the paper's
	Choices          paperChoices
	Printed          template.HTML
}

// paperChoices are the links to the same paper in each language and each width. The template "paperchoice" shows them.
type paperChoices struct {
	Languages []paperChoice
	Papers    []paperChoice
}

type paperChoice struct {
	Label     string
	Lang      string // of the label, if it is not the visitor's
	Href      string
	IsCurrent bool
}

// Choose takes paper and language from the address, or else from the customer's locale, the letterhead and the visitor.
func (p *Printout) Choose(v *page.Visit, path, locale string) {
	if p.Paper = v.QueryParam("paper"); !page.IsPaper(p.Paper) {
		p.Paper = p.Shop.Paper
	}
	c := v.Site
	usual := cmp.Or(c.Languages()[p.Shop.Language], v.Lang)
	p.Words = cmp.Or(languageNear(c, v.QueryParam("lang"), usual), languageNear(c, locale, usual), usual)
	p.Words = p.Words.ForUses(v.Uses)
	p.Lang = p.Words.Code
	p.Tag = p.Words.Region.Tag
	p.Choices = p.choices(v, path)
}

func (p *Printout) choices(v *page.Visit, path string) (all paperChoices) {
	for _, code := range translate.Languages {
		all.Languages = append(all.Languages, paperChoice{
			Label:     v.Site.Languages()[code].Say("language"),
			Lang:      code,
			Href:      paperHref(path, code, p.Paper),
			IsCurrent: code == p.Lang,
		})
	}
	for _, paper := range page.Papers {
		all.Papers = append(all.Papers, paperChoice{
			Label:     v.Lang.Say("slip.paper." + paper),
			Href:      paperHref(path, p.Tag, paper),
			IsCurrent: paper == p.Paper,
		})
	}
	return all
}

// paperHref adds a language and a width to the address of a paper, which may have a query.
func paperHref(path, lang, paper string) string {
	separator := "?"
	if strings.Contains(path, "?") {
		separator = "&"
	}
	return path + separator + url.Values{"lang": {lang}, "paper": {paper}}.Encode()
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
