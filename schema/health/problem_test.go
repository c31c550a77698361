package health

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/schema/translate"
	"comanda/store/lab/testrun"
)

// ids returns the id of each code in codes.go, by its name.
func ids(t *testing.T) map[string]string {
	source, err := os.ReadFile("codes.go")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, m := range regexp.MustCompile(`(\w+) += Code\{"(\w+)"`).FindAllStringSubmatch(string(source), -1) {
		all[m[1]] = m[2]
	}
	if len(all) != strings.Count(string(source), "Code{") || all["DeadLetters"] != DeadLetters.id {
		t.Fatalf("only %d codes were read", len(all))
	}
	return all
}

func texts(t *testing.T, lang string) map[string]string {
	all, err := translate.Texts(words, lang)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestCataloguesAgree in translate sees to it that the two differ, and have the same things to fill in.
func TestEveryCodeHasBothTexts(t *testing.T) {
	for _, lang := range translate.Languages {
		unused := texts(t, lang)
		for name, id := range ids(t) {
			if unused[id] == "" {
				t.Errorf("%s has no text of its own in words/%s.json", name, lang)
			} else if New(Code{id: id}, "").In(lang) == id {
				t.Errorf("the text of %s in words/%s.json can't be filled in", name, lang)
			}
			delete(unused, id)
		}
		for id := range unused {
			t.Errorf("words/%s.json has %q, and codes.go has not", lang, id)
		}
	}
}

// Every code is used, and a call of New that names its code gives each argument that the code's text asks for.
func TestEveryCallFillsItsText(t *testing.T) {
	testrun.Slow(t, "reads the whole tree")
	codes, english := ids(t), texts(t, "en")
	asked := regexp.MustCompile(`{{(?:if )?\.(\w+)}}`)
	used, calls := map[string]bool{}, 0
	check := func(path string, n ast.Node) {
		used[nameOfOurs(n)] = true
		call, isCall := n.(*ast.CallExpr)
		if !isCall || nameOfOurs(call.Fun) != "New" {
			return
		}
		calls++
		code, given := nameOfOurs(call.Args[0]), []string{"Subject"}
		for i := 2; i < len(call.Args); i += 2 {
			if literal, is := call.Args[i].(*ast.BasicLit); is {
				name, _ := strconv.Unquote(literal.Value)
				given = append(given, name)
			}
		}
		for _, m := range asked.FindAllStringSubmatch(english[codes[code]], -1) {
			if !slices.Contains(given, m[1]) {
				t.Errorf("%s makes %s without the argument %s", path, code, m[1])
			}
		}
	}
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/testdata/") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			check(path, n)
		}
		return nil
	})
	if err != nil || calls == 0 {
		t.Fatalf("%d calls were found: %v", calls, err)
	}
	for name := range codes {
		if !used[name] {
			t.Errorf("nothing uses %s", name)
		}
	}
}

// nameOfOurs is X for the expression health.X, and otherwise "".
func nameOfOurs(n ast.Node) string {
	selector, is := n.(*ast.SelectorExpr)
	if !is {
		return ""
	}
	if pkg, is := selector.X.(*ast.Ident); is && pkg.Name == "health" {
		return selector.Sel.Name
	}
	return ""
}

func TestRepeatsGoByCodeAndSubject(t *testing.T) {
	stalled := func(target, took string) Problem { return New(LaneStalled, target, "For", took, "Limit", "30s") }
	sameWords := List{New(TargetPaused, "refund"), New(TargetPaused, "inventory")}
	all := Gather(List{stalled("refund", "40s")}, sameWords, List{stalled("refund", "41s"), stalled("mail", "41s")})
	want := []string{"relay stalled", "target refund paused", "target inventory paused", "relay stalled"}
	if !slices.Equal(all.Causes(), want) || all[0].Args["For"] != "40s" {
		t.Errorf("gathered %q", all.Sentences())
	}
}

func TestArgumentsAreSaidInTheReadersLanguage(t *testing.T) {
	unread := translate.Errorf("%s can't be read: %w", "--tls-key", errors.New("permission denied"))
	tooLarge := List{New(BodyTooLarge, "web", "KiB", 2048)}
	for _, c := range []struct {
		trouble          Problem
		english, spanish string
	}{
		{New(CertificateStale, "", "Error", unread),
			"the certificate and key in the files --tls-key can't be read: permission denied; the ones of before are in force",
			"--tls-key no se puede leer: permission denied"},
		{New(OrdersRefused, "", "N", 1200, "TooLarge", tooLarge),
			"1200 refused and not sent again correctly; the console says why; the source web sent a body of 2048 KiB, and 1024 is the most: have its webhook send fewer fields",
			"; el origen web envió un mensaje de 2048 KiB"},
		{New(OrdersRefused, "", "N", 1, "TooLarge", List(nil)), "1 refused and not sent again correctly; the console says why", "pedidos rechazados"},
	} {
		if c.trouble.String() != c.english || !strings.Contains(c.trouble.In("es"), c.spanish) {
			t.Errorf("said %q and %q", c.trouble, c.trouble.In("es"))
		}
	}
}
