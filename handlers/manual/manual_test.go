package manual_test

import (
	"bytes"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/cli"
	"comanda/handlers/manual"
	"comanda/handlers/settings"
	"comanda/handlers/shop/source"
	"comanda/store/lab/testrun"
)

var block = regexp.MustCompile("(?s)```([a-z]+)[^\n]*\n(.*?)```\n")

func page(t *testing.T, topic, lang string) manual.Page {
	t.Helper()
	p, found := manual.Find(topic, lang)
	if !found || p.Lang != lang {
		t.Fatalf("there is no page %s in %s", topic, lang)
	}
	return p
}

// keys returns the contents of the secret files that the settings name.
func keys(settings string) map[string]string {
	all := map[string]string{"shop.secret": strings.Repeat("0a", 32), "kiosk.secret": strings.Repeat("0a", 32), "shop.token": "ck_1:cs_2", "shop.client": "id\nsecret",
		"courier.token": "a-token"}
	switch {
	case strings.Contains(settings, `"stripe"`):
		all["shop.secret"] = "whsec_0123456789abcdefghij"
	case strings.Contains(settings, `"paddle"`):
		all["shop.secret"] = "pdl_ntfset_0123456789abcdefghij"
	}
	return all
}

// A reader copies the settings and `comanda config check` finds nothing wrong. Lines without a table are added to the
// source before them.
func TestSettingsCanBeCopied(t *testing.T) {
	builtIn := settings.StandardTargets()
	text, sourceBefore := page(t, "connect", "en").Text+page(t, "mapping", "en").Text, ""
	for _, m := range block.FindAllStringSubmatch(text, -1) {
		settings := m[2]
		switch {
		case m[1] != "toml":
			continue
		case strings.HasPrefix(settings, "[[source]]"):
			sourceBefore = settings
		case !strings.HasPrefix(settings, "["):
			settings = sourceBefore + settings
		}
		dir := t.TempDir()
		for name, secret := range keys(settings) {
			write(t, filepath.Join(dir, name), secret)
		}
		write(t, filepath.Join(dir, "comanda.toml"), settings)
		var out, errs bytes.Buffer
		code := cli.Run(t.Context(), []string{"config", "check", filepath.Join(dir, "comanda.toml")}, cli.Program{Stdout: &out, Stderr: &errs, TargetNames: builtIn})
		if code != 0 || strings.Contains(out.String(), "\nwarning") {
			t.Errorf("%s\n%s%s", settings, out.String(), errs.String())
		}
	}
}

// For each vendor that has a preset, the page has a section on its API key, or names the command that prints the steps.
func TestEveryVendorCanBeConnected(t *testing.T) {
	connect := page(t, "connect", "en")
	for _, preset := range source.Presets() {
		vendor := preset
		hasSection := slices.ContainsFunc(connect.Anchors(), func(anchor string) bool { return strings.ReplaceAll(anchor, "-", "") == vendor })
		if !hasSection && !strings.Contains(connect.Text, "`comanda preset "+vendor+"`") {
			t.Errorf("the page does not say how to connect %s", vendor)
		}
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Every command that a page names exists.
func TestCommandsExist(t *testing.T) {
	known, err := cli.Commands()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range append(manual.Pages("en"), manual.Pages("es")...) {
		typed := block.ReplaceAllStringFunc(p.Text, func(code string) string { return strings.ReplaceAll(code, "\n", "\n$ ") })
		for _, m := range regexp.MustCompile("(?:`|\\$ )comanda ([a-z][a-z-]*)(?: ([a-z][a-z-]*))?").FindAllStringSubmatch(typed, -1) {
			if !slices.Contains(known, m[1]) && !slices.Contains(known, m[1]+" "+m[2]) {
				t.Errorf("%s in %s names `comanda %s %s`, which does not exist", p.Topic, p.Lang, m[1], m[2])
			}
		}
	}
}

// A translation has the code blocks, commands, flags, headings and rows of its English page.
func TestTranslationsAreWhole(t *testing.T) {
	shape := func(p manual.Page) (code, lines []string) {
		code = block.FindAllString(p.Text, -1)
		for _, span := range regexp.MustCompile("`[^`]+`").FindAllString(block.ReplaceAllString(p.Text, ""), -1) {
			if strings.HasPrefix(span, "`comanda ") || strings.HasPrefix(span, "`--") {
				code = append(code, span)
			}
		}
		for line := range strings.Lines(block.ReplaceAllString(p.Text, "")) {
			lines = append(lines, regexp.MustCompile(`^(#+ |\| |- |\d+\. )?`).FindString(line))
		}
		return code, lines
	}
	for _, p := range manual.Pages("es") {
		if strings.HasPrefix(p.Topic, "reference-") { // these are in English only
			continue
		}
		if p.Lang != "es" {
			t.Errorf("%s has no Spanish page", p.Topic)
			continue
		}
		code, lines := shape(p)
		wantCode, wantLines := shape(page(t, p.Topic, "en"))
		if diff := cmp.Diff(wantCode, code) + cmp.Diff(wantLines, lines); diff != "" {
			t.Errorf("%s: %s", p.Topic, diff)
		}
	}
}

// Every link within the manual leads to a heading that is there.
func TestLinks(t *testing.T) {
	testrun.Slow(t, "renders the whole manual")
	for _, p := range append(manual.Pages("en"), manual.Pages("es")...) {
		html, err := p.HTML()
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`href="([^"#]*)(?:#([^"]*))?"`).FindAllStringSubmatch(string(html), -1) {
			target := html
			_, isFile := manual.File(strings.TrimPrefix(m[1], "/manual/"))
			if strings.Contains(m[1], "://") || isFile {
				continue
			}
			if m[1] != "" {
				other, found := manual.Find(strings.TrimPrefix(m[1], "/manual/"), p.Lang)
				if !found {
					t.Fatalf("%s in %s leads to %s, which is no page", p.Topic, p.Lang, m[1])
				}
				if target, err = other.HTML(); err != nil {
					t.Fatal(err)
				}
			}
			if heading, err := url.PathUnescape(m[2]); err != nil || (m[2] != "" && !strings.Contains(string(target), `id="`+heading+`"`)) {
				t.Errorf("%s in %s leads to the heading %q, which is not there", p.Topic, p.Lang, m[2])
			}
		}
		for _, name := range regexp.MustCompile(`id="[^"]*"`).FindAllString(string(html), -1) {
			if strings.Count(string(html), name) > 1 {
				t.Errorf("%s in %s has two headings with %s", p.Topic, p.Lang, name)
			}
		}
	}
}

// `comanda help` prints every page with its code blocks intact, so that they can be pasted, and its links as topics.
func TestHelpPrintsEveryPage(t *testing.T) {
	testrun.Slow(t, "prints every page")
	for _, lang := range []string{"en", "es"} {
		for _, p := range manual.Pages(lang) {
			var out bytes.Buffer
			if code := cli.Run(t.Context(), []string{"help", p.Topic, "--lang", lang}, cli.Program{Stdout: &out, Stderr: &out}); code != 0 {
				t.Fatalf("help %s: exit code %d\n%s", p.Topic, code, &out)
			}
			for _, want := range append(block.FindAllString(p.Text, -1), p.Title) {
				if !strings.Contains(out.String(), want) {
					t.Errorf("help %s in %s lacks\n%s", p.Topic, lang, want)
				}
			}
			if strings.Contains(out.String(), ".md)") || strings.Contains(out.String(), ".md#") || strings.Contains(out.String(), "](#") {
				t.Errorf("help %s in %s shows a link to a file or a heading, which a terminal can't follow", p.Topic, lang)
			}
			if strings.Contains(out.String(), ".png") {
				t.Errorf("help %s in %s shows the address of a picture", p.Topic, lang)
			}
		}
	}
}

// Every page stands in one group, and `comanda help` lists the groups in their order.
func TestContentsHaveEveryPage(t *testing.T) {
	for _, lang := range []string{"en", "es"} {
		var listed []manual.Page
		var lines []string
		for _, g := range manual.Contents(lang) {
			listed, lines = append(listed, g.Pages...), append(lines, g.Title)
			for _, p := range g.Pages {
				lines = append(lines, p.Topic+" "+p.Title)
			}
		}
		slices.SortFunc(listed, func(a, b manual.Page) int { return strings.Compare(a.Topic, b.Topic) })
		if diff := cmp.Diff(manual.Pages(lang), listed); diff != "" {
			t.Errorf("-files +contents in %s:\n%s", lang, diff)
		}
		var out bytes.Buffer
		cli.Run(t.Context(), []string{"help", "--lang", lang}, cli.Program{Stdout: &out, Stderr: &out})
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), strings.Join(lines, " ")) {
			t.Errorf("help in %s does not list the contents:\n%s", lang, &out)
		}
	}
}

func TestTranslationHasTheEnglishAnchors(t *testing.T) {
	html, err := page(t, "orders", "es").HTML()
	if err != nil {
		t.Fatal(err)
	}
	if want := `id="respuestas-de-error"><span id="error-answers">`; !strings.Contains(string(html), want) {
		t.Errorf("the page lacks %s", want)
	}
}

func TestHelpPrintsAFileThatAPageOffers(t *testing.T) {
	var out bytes.Buffer
	cli.Run(t.Context(), []string{"help", "alerts.yml", "--lang", "en"}, cli.Program{Stdout: &out, Stderr: &out})
	if !strings.HasPrefix(out.String(), "# Prometheus rules") {
		t.Errorf("it begins with %.60q", out.String())
	}
}
