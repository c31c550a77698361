package translate

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func TestSay(t *testing.T) {
	files := fstest.MapFS{
		"words/es.json":      {Data: []byte(`{"rows": {"one": "{{.N}} fila", "other": "{{.N}} filas"}}`)},
		"words/shop.es.json": {Data: []byte(`{"left": "quedan: {{.N}}"}`)},
	}
	c, err := Load(files, "es")
	if err != nil {
		t.Fatal(err)
	}
	got := []string{c.Say("rows", 1, "N", 1), c.Say("rows", 2, "N", "dos"), c.Say("left", 1, "N", "<1>"), c.Say("missing", 1)}
	if diff := cmp.Diff([]string{"1 fila", "dos filas", "quedan: <1>", "missing"}, got); diff != "" {
		t.Error(diff)
	}
	for lang, want := range map[string]string{"../es": "does not speak", "en": "en.json"} {
		if _, err := Load(files, lang); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", lang, err)
		}
	}
}

// In every package, each language has the same messages, with the same things to fill in.
func TestCataloguesAgree(t *testing.T) {
	var packages []string
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == "words" {
			packages = append(packages, filepath.Dir(path))
		}
		return err
	})
	if err != nil || len(packages) == 0 {
		t.Fatalf("%d packages have words: %v", len(packages), err)
	}
	for _, dir := range packages {
		english := forms(t, dir, Languages[0])
		for _, lang := range Languages[1:] {
			other := forms(t, dir, lang)
			if diff := cmp.Diff(slices.Sorted(maps.Keys(english)), slices.Sorted(maps.Keys(other))); diff != "" {
				t.Errorf("%s: %s has other messages:\n%s", dir, lang, diff)
			}
			for id, text := range other {
				// Many labels of the console are the same in both languages.
				untranslated := text == english[id] && text != "sync" && !strings.Contains(dir, "console")
				if text == "" || untranslated || !slices.Equal(holes(text), holes(english[id])) || strings.Contains(named.ReplaceAllString(text, ""), "{{") {
					t.Errorf("%s: %s is %q in English and %q in %s", dir, id, english[id], text, lang)
				}
			}
		}
	}
}

// forms are the texts of a package by their ids. The form for one has an entry of its own.
func forms(t *testing.T, dir, lang string) map[string]string {
	messages, err := read(os.DirFS(dir), lang)
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for _, m := range messages {
		if _, twice := texts[m.ID]; twice {
			t.Errorf("%s: %s stands twice in %s", dir, m.ID, lang)
		}
		texts[m.ID], texts[m.ID+" one"] = m.Other, m.One
		if m.One == "" {
			texts[m.ID+" one"] = m.Other
		}
	}
	return texts
}

var named, verb = regexp.MustCompile(`{{[^{}]+}}|{n}`), regexp.MustCompile(`%[sd]`)

// holes are what is filled into a text: names in any order, and fmt's verbs in their order.
func holes(text string) []string {
	names := named.FindAllString(text, -1)
	slices.Sort(names)
	return append(names, verb.FindAllString(text, -1)...)
}
