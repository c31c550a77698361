package translate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

func TestErrorsInSpanish(t *testing.T) {
	inner := Errorf("%s can't be reached (%s): check the address and the network", "no answer in time", Phrase("no answer in time"))
	err := errors.Join(errors.New("only English"), fmt.Errorf("[refund] %w.", Errorf("source %s: %w", "100%", inner)))
	const english = "only English\n[refund] source 100%: no answer in time can't be reached (no answer in time): check the address and the network."
	if err.Error() != english || In(err, "en") != english || !errors.Is(err, inner) {
		t.Errorf("in English: %v", err)
	}
	want := []string{"only English", "[refund] origen 100%: no se pudo conectar con no answer in time (no respondió a tiempo): revise la dirección y la red."}
	if got, parts := Lines(err, "es"), Split(fmt.Errorf("%w", err)); !slices.Equal(got, want) || len(parts) != 2 || In(parts[1], "es") != want[1] {
		t.Errorf("in Spanish: %q, and apart %q", got, parts)
	}
}

// Every format that is given to Errorf or Sprintf has its Spanish with the same verbs, and no entry has lost its English.
func TestErrorsHaveTheirSpanish(t *testing.T) {
	testrun.Slow(t, "reads the whole tree")
	var tree strings.Builder
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if ext := filepath.Ext(path); err == nil && (ext == ".go" || ext == ".toml") && !strings.HasSuffix(path, "_test.go") {
			text, err := os.ReadFile(path)
			tree.Write(text)
			return err
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	verbs, words := regexp.MustCompile(`%[.\d\[\]]*[a-z]`), regexp.MustCompile(`[a-z]`)
	calls := regexp.MustCompile(`translate\.(?:Errorf\(|Phrase\(|Sprintf\(ctx, )(["`+"`"+`].*)`).FindAllStringSubmatch(tree.String(), -1)
	if len(calls) == 0 {
		t.Error("no call was found")
	}
	for _, call := range calls {
		quoted, _ := strconv.QuotedPrefix(call[1])
		if format, _ := strconv.Unquote(quoted); spanish()[format] == "" && words.MatchString(verbs.ReplaceAllString(format, "")) {
			t.Errorf("errors.es.json lacks %q", format)
		}
	}
	for english, text := range spanish() {
		if !strings.Contains(tree.String(), strconv.Quote(english)) && !strings.Contains(tree.String(), "`"+english+"`") {
			t.Errorf("nothing says %q any more", english)
		}
		if !slices.Equal(verbs.FindAllString(english, -1), verbs.FindAllString(text, -1)) {
			t.Errorf("%q has other verbs than %q", text, english)
		}
	}
}
