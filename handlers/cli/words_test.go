package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/translate"
)

// The flag takes the languages that there are; each has every message, with the same things to fill in.
func TestCataloguesAgree(t *testing.T) {
	read := func(lang string) (texts map[string]string) {
		raw, err := catalogues.ReadFile("words/" + lang + ".json")
		if err == nil {
			err = json.Unmarshal(raw, &texts)
		}
		if err != nil {
			t.Fatal(err)
		}
		return texts
	}
	filled := func(text string) []string {
		names := regexp.MustCompile(`{{.*?}}`).FindAllString(text, -1)
		slices.Sort(names)
		return names
	}
	texts := read("en")
	for _, lang := range translate.Languages[1:] {
		other := read(lang)
		for id, text := range texts {
			if diff := cmp.Diff(filled(text), filled(other[id])); diff != "" || other[id] == "" || other[id] == text {
				t.Errorf("%s: %s is %q: %s", lang, id, other[id], diff)
			}
		}
		if len(other) != len(texts) {
			t.Errorf("%s has %d messages instead of %d", lang, len(other), len(texts))
		}
	}
	flags, err := Flags()
	if err != nil || !slices.ContainsFunc(flags, func(f Flag) bool {
		return f.Name == "--lang" && strings.Contains(f.Help, strings.Join(translate.Languages, " or "))
	}) {
		t.Errorf("--lang does not name %q: %v", translate.Languages, err)
	}
}

// Every message is said, here, by the appliance or by the demo.
func TestNoDeadWords(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	for _, file := range append(files, "../app/commands.go", "../../e2e/commands/demo.go") {
		if !strings.HasSuffix(file, "_test.go") {
			source.WriteString(readText(t, file))
		}
	}
	var texts map[string]string
	if err := json.Unmarshal([]byte(readText(t, "words/en.json")), &texts); err != nil {
		t.Fatal(err)
	}
	for id := range texts {
		if !strings.Contains(source.String(), `.Text("`+id+`"`) {
			t.Errorf("nobody says %q", id)
		}
	}
}

func readText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestBannerSpeaks(t *testing.T) {
	spanish, err := Speak("es")
	if err != nil {
		t.Fatal(err)
	}
	for part, words := range map[string]Words{"  comanda is up\n": {}, "  comanda está en marcha\n": spanish} {
		for _, info := range []BannerInfo{{URL: "http://x", File: "/it's a file.db", Words: words}, {URL: "http://x", Words: words}} {
			var b strings.Builder
			Banner(&b, info)
			for _, part := range []string{part, "http://x/welcome", info.File, "Ctrl-C"} {
				if !strings.Contains(b.String(), part) || strings.Contains(b.String(), "<no value>") {
					t.Errorf("it does not say %q:\n%s", part, &b)
				}
			}
		}
	}
	var b strings.Builder
	Banner(&b, BannerInfo{URL: "http://[::]:8080", Insecure: true})
	if !strings.Contains(b.String(), "--insecure") || !strings.Contains(b.String(), "http://127.0.0.1:8080/") {
		t.Errorf("at every address without a password it says\n%s", &b)
	}
	if _, err := Speak("fr"); !isUsage(err) {
		t.Errorf("an unknown language: %v", err)
	}
}
