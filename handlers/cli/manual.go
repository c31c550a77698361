package cli

import (
	"fmt"
	"regexp"
	"strings"

	"comanda/handlers/manual"
	"comanda/handlers/settings"
)

type manualCmd struct {
	Topic string `arg:"" optional:"" help:"The page, such as connect."`
	langFlag
}

// Run prints a page as it is written, in Markdown, with its paragraphs wrapped.
func (c *manualCmd) Run(s *session) error {
	if c.Topic == "" {
		return s.listManual(c.Lang)
	}
	text, isFile := manual.File(c.Topic)
	if isFile {
		s.printf("%s", text)
		return nil
	}
	p, found := manual.Find(c.Topic, c.Lang)
	if !found {
		return settings.Usage(fmt.Errorf("the manual has no page %q: `comanda help` lists its pages, and `comanda COMMAND --help` tells of a command", c.Topic))
	}
	if c.Lang == "es" && p.Lang != "es" {
		s.printf("%s\n\n", manual.OnlyInEnglish)
	}
	s.printf("%s", inLines(p.Text))
	return nil
}

// listManual prints the usual commands, and then the table of contents.
func (s *session) listManual(lang string) error {
	words, err := Speak(lang)
	if err != nil {
		return err
	}
	s.printf("%s\n%s\n", words.Text("about"), words.Text("usual-commands"))
	s.printf("%s\n\n%s\n", words.Text("manual-commands"), words.Text("manual-first"))
	width := 0
	for _, p := range manual.Pages(lang) {
		width = max(width, len(p.Topic))
	}
	for _, g := range manual.Contents(lang) {
		s.printf("\n%s\n", g.Title)
		for _, p := range g.Pages {
			s.printf("  %-*s  %s\n", width, p.Topic, p.Title)
		}
	}
	return nil
}

// bullet begins an item of a list.
var bullet = regexp.MustCompile(`^(- |\d+\. )?`)

// Links to another page of the manual, to a file beside the pages, and to a heading of the same page.
var (
	pageLink    = regexp.MustCompile(`\[([^]]+)\]\(([\w-]+)(?:\.es)?\.md[^)]*\)`)
	fileLink    = regexp.MustCompile(`\[([^]]+)\]\(([\w-]+\.\w+)\)`)
	headingLink = regexp.MustCompile(`\[([^]]+)\]\(#[^)]*\)`)
)

// picture is a line with a picture, and the empty line after it.
var picture = regexp.MustCompile(`(?m)^ *!\[.*\]\(.*\)\n\n?`)

// inLines breaks the paragraphs and lists of a Markdown text, and names each linked page as `help` takes it. Code is left as
// it is, the rows of tables are not broken, and pictures are left out.
func inLines(text string) string {
	var b strings.Builder
	code := false
	for line := range strings.Lines(picture.ReplaceAllString(text, "")) {
		fence := strings.HasPrefix(line, "```")
		code = code != fence
		if !code {
			line = withHelpLinks(line)
		}
		if code || fence || len(line) <= helpWidth || strings.HasPrefix(line, "|") {
			b.WriteString(line)
			continue
		}
		lead := bullet.FindString(line)
		indent := strings.Repeat(" ", len(lead))
		b.WriteString(lead + strings.TrimPrefix(wrap(line[len(lead):], indent, helpWidth), indent))
	}
	return b.String()
}

// withHelpLinks replaces the links of a Markdown text, which a terminal can't follow.
func withHelpLinks(text string) string {
	text = pageLink.ReplaceAllString(text, "$1 [help $2]")
	text = fileLink.ReplaceAllString(text, "$1 [help $2]")
	return headingLink.ReplaceAllString(text, "$1")
}

// isTopic reports whether the manual has a page of this name, which `help` prefers to a command of the same.
func isTopic(name string) bool {
	_, found := manual.Find(name, "en")
	return found
}
