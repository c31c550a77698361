package manual

import (
	"bytes"
	"fmt"
	"html/template"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

var markdown = goldmark.New(
	goldmark.WithExtensions(extension.Table),
	goldmark.WithParserOptions(parser.WithAutoHeadingID(), parser.WithASTTransformers(util.Prioritized(links{}, 100))),
)

// HTML is the page as a browser shows it, without <html> and <body>. It has no script and no style.
func (p Page) HTML() (template.HTML, error) {
	var b bytes.Buffer
	if err := markdown.Convert([]byte(p.Text), &b, parser.WithContext(parser.NewContext(parser.WithIDs(anchors{})))); err != nil {
		return "", fmt.Errorf("show the page %s of the manual: %w", p.Topic, err)
	}
	page := drawing.ReplaceAllString(b.String(), `<pre class="drawing" tabindex="0">$1`)
	return template.HTML(p.withEnglishAnchors(page)), nil // the page is part of the program
}

// withEnglishAnchors adds the English anchors to a translated page, since a link does not know its reader's language.
func (p Page) withEnglishAnchors(page string) string {
	english, _ := Find(p.Topic, "en")
	for _, anchor := range english.Anchors() {
		if strings.Contains(page, ` id="`+anchor+`"`) {
			continue
		}
		heading := ` id="` + p.anchor(anchor) + `">`
		page = strings.Replace(page, heading, heading+`<span id="`+anchor+`"></span>`, 1)
	}
	return page
}

// drawing matches the start of a block with a diagram. Its lines must not wrap, so it slides sideways, also by the keyboard.
var drawing = regexp.MustCompile(`<pre>(<code[^>]*>[^<]*│)`)

// links turns links to the manual's files into the console's addresses.
type links struct{}

func (links) Transform(doc *ast.Document, _ text.Reader, _ parser.Context) {
	_ = ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Link:
			n.Destination = []byte(linkAddress(string(n.Destination)))
		case *ast.Image:
			// Pictures are static files, since a cashier may open no address below /manual but one page.
			n.Destination = []byte("/static/" + path.Base(string(n.Destination)))
		}
		return ast.WalkContinue, nil
	})
}

func linkAddress(link string) string {
	if strings.Contains(link, "://") || strings.HasPrefix(link, "#") {
		return link
	}
	file, heading, within := strings.Cut(link, "#")
	address := "/manual/" + strings.TrimSuffix(strings.TrimSuffix(file, ".md"), ".es")
	if within {
		address += "#" + heading
	}
	return address
}

// anchors name headings as GitHub does, so that a link within a page works in both places. Two headings of a page must
// not have the same text.
type anchors struct{}

// Generate lowers the heading, turns spaces into hyphens and drops punctuation.
func (anchors) Generate(heading []byte, _ ast.NodeKind) []byte {
	return []byte(strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, string(heading)))
}

// Put is for headings that name their own anchor; the manual has none.
func (anchors) Put([]byte) {}

// Anchors returns the anchors of the page's headings, in order.
func (p Page) Anchors() (all []string) {
	code := false
	for line := range strings.Lines(p.Text) {
		code = code != strings.HasPrefix(line, "```")
		if !code && strings.HasPrefix(line, "#") {
			all = append(all, string(anchors{}.Generate([]byte(strings.Trim(line, "# \n")), ast.KindHeading)))
		}
	}
	return all
}

// anchor translates the English anchor of a section into the page's language. A translation has the same headings in the
// same order.
func (p Page) anchor(english string) string {
	original, _ := Find(p.Topic, "en")
	if i, all := slices.Index(original.Anchors(), english), p.Anchors(); i >= 0 && i < len(all) {
		return all[i]
	}
	return english
}

// Address returns the console's address of a section, such as "operate#health", for a reader of lang. The section is named
// by its English anchor.
func Address(section, lang string) string {
	if topic, anchor, within := strings.Cut(section, "#"); within {
		shown, _ := Find(topic, lang)
		section = topic + "#" + shown.anchor(anchor)
	}
	return "/manual/" + section
}
