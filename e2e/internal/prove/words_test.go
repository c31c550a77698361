package prove

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/testrun"
)

// catalogue is a language's texts by their ids, those with a form for one and for more as two.
func catalogue(t *testing.T, lang string) map[string]string {
	t.Helper()
	var entries map[string]any
	if err := json.Unmarshal(must(catalogues.ReadFile("words/"+lang+".json"))(t), &entries); err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for id, entry := range entries {
		switch entry := entry.(type) {
		case string:
			texts[id] = entry
		case map[string]any:
			for form, text := range entry {
				texts[id+" "+form], _ = text.(string)
			}
		}
	}
	return texts
}

var placeholder = regexp.MustCompile(`{{\.(\w+)}}`)

// Every message that the source says is in the catalogue, with all that it is filled with, and every one in the
// catalogue is said. A message is a literal: in a call that says it, in a constant, or in a field.
func TestEveryMessageExists(t *testing.T) {
	english := catalogue(t, "en")
	known := map[string]bool{}
	for id := range english {
		id, _, _ = strings.Cut(id, " ")
		known[id] = true
	}
	said := map[string]bool{}
	for _, path := range must(filepath.Glob("*.go"))(t) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		fset := token.NewFileSet()
		ast.Inspect(must(parser.ParseFile(fset, path, nil, 0))(t), func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CallExpr:
				checkCall(t, fset, n, english, known)
			case *ast.BasicLit:
				if text, err := strconv.Unquote(n.Value); err == nil && known[text] {
					said[text] = true
				}
			}
			return true
		})
	}
	if diff := cmp.Diff(slices.Sorted(maps.Keys(known)), slices.Sorted(maps.Keys(said))); diff != "" {
		t.Errorf("nobody says these messages:\n%s", diff)
	}
}

// checkCall looks at a call of say, text or count with a literal id: it must be known, and be filled with all that it has.
func checkCall(t *testing.T, fset *token.FileSet, call *ast.CallExpr, english map[string]string, known map[string]bool) {
	t.Helper()
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) == 0 || !slices.Contains([]string{"say", "announce", "text", "count"}, method.Sel.Name) {
		return
	}
	id, ok := literal(call.Args[0])
	if !ok {
		return
	}
	if !known[id] {
		t.Errorf("%s: %q is in no catalogue", fset.Position(call.Pos()), id)
		return
	}
	given, want := []string{}, []string{}
	rest, text := call.Args[1:], english[id]
	if method.Sel.Name == "count" {
		given, rest, text = append(given, "N"), call.Args[2:], english[id+" other"]
	}
	for i := 0; i < len(rest); i += 2 {
		name, _ := literal(rest[i])
		given = append(given, name)
	}
	for _, m := range placeholder.FindAllStringSubmatch(text, -1) {
		want = append(want, m[1])
	}
	slices.Sort(given)
	slices.Sort(want)
	if !slices.Equal(given, slices.Compact(want)) {
		t.Errorf("%s: %q is filled with %q and has %q", fset.Position(call.Pos()), id, given, want)
	}
}

func literal(e ast.Expr) (string, bool) {
	l, ok := e.(*ast.BasicLit)
	if !ok || l.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(l.Value)
	return text, err == nil
}

// foreign lists what of the English catalogue stands in a text that should speak another language.
func foreign(t *testing.T, lang, text string) (found []string) {
	t.Helper()
	text = strings.Join(strings.Fields(text), " ")
	other := catalogue(t, lang)
	for id, english := range catalogue(t, "en") {
		for _, part := range placeholder.Split(english, -1) {
			part = strings.TrimSpace(part)
			if len(part) > 7 && !strings.Contains(other[id], part) && strings.Contains(text, part) {
				found = append(found, id+": "+part)
			}
		}
	}
	return found
}

// In Spanish nothing that prove says is English, nothing is left to be filled in, and it finds out the same.
func TestProveInSpanish(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	t.Parallel()
	stdout, stderr, code := e2etest.Run(t, []string{"COMANDA_LANG=fr"}, e2etest.BuiltProgram(t), "prove", "A", "C", "--verbose", "--lang", "es")
	if code != 0 {
		t.Fatalf("exit code %d, stderr %q, stdout:\n%s", code, stderr, stdout)
	}
	if found := foreign(t, "es", stdout); len(found) > 0 || strings.Contains(stdout, "<no value>") {
		t.Errorf("it is not Spanish: %q\n%s", found, stdout)
	}
	for _, part := range []string{"── A ── El camino feliz", "Pasaron 2 de 2 pruebas", "✓ anotaciones en el ledger: 1", "responden: ninguna fila", "1 fila cambiada"} {
		if !strings.Contains(stdout, part) {
			t.Errorf("it does not say %q:\n%s", part, stdout)
		}
	}
}

func TestUnknownLanguageHasNoCatalogue(t *testing.T) {
	if _, err := speak("../en"); err == nil {
		t.Error("an unknown language speaks")
	}
}
