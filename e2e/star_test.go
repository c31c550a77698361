package e2e

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// source is one Go file that is not a test.
type source struct {
	path string // "relay/loop.go"
	pkg  string // "relay", "" for main
	*ast.File
}

func sources(t *testing.T) (all []source) {
	t.Helper()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "testdata" || (strings.HasPrefix(d.Name(), ".") && d.Name() != "..") || isOtherModule(path)) {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly|parser.ParseComments)
		rel, _ := filepath.Rel("..", path)
		dir := filepath.ToSlash(filepath.Dir(rel))
		all = append(all, source{filepath.ToSlash(rel), strings.TrimPrefix(dir, "."), f})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// isOtherModule reports whether a directory holds a module of its own, which is no part of the program.
func isOtherModule(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil && dir != ".."
}

// isProofCode reports whether pkg is package e2e or a part of it. These are linked into the program.
func isProofCode(pkg string) bool {
	switch pkg {
	case "e2e", "e2e/internal/breakit", "e2e/internal/crash", "e2e/internal/harness", "e2e/internal/prove", "e2e/sample":
		return true
	}
	return false
}

// isTestHelper reports whether pkg is one of the packages below e2e that only tests may import.
func isTestHelper(pkg string) bool {
	return slices.Contains([]string{"e2e/internal/e2etest", "e2e/internal/histories", "e2e/internal/shoptest"}, pkg)
}

// The packages form a star: each knows store, and its own subpackages; store knows the schema. Only handlers/app knows both
// the half that decides and the half that acts, so neither can reach the other. Only store speaks to a database, one file
// here that plays an outside client, and the lab's world, which has a file of its own. The library knows the acting half
// alone, and hands an application its pool.
func TestStar(t *testing.T) {
	for _, f := range sources(t) {
		if isTestHelper(f.pkg) {
			continue
		}
		area, _, _ := strings.Cut(f.pkg, "/")
		for _, spec := range f.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			if imported == "database/sql" || strings.HasPrefix(imported, "modernc.org/") {
				isLibrarysPool := isLibrary(f.pkg) && imported == "database/sql"
				if area != "store" && !isLibrarysPool && f.path != "e2e/internal/harness/outside.go" && f.pkg != "e2e/world" && !isTestKit(f.pkg) {
					t.Errorf("%s imports %s: only store, the library, e2e/internal/harness/outside.go, the lab's world and the test kit speak to a database", f.path, imported)
				}
				continue
			}
			ours, ok := strings.CutPrefix(imported, "comanda/")
			if ok && !mayImport(f, ours) {
				t.Errorf("%s may not import %s", f.path, imported)
			}
		}
	}
}

func isTestKit(pkg string) bool { return pkg == "e2e/comandatest" || pkg == "e2e/internal/driver" }

func isLibrary(pkg string) bool { return pkg == "relay/queue" || pkg == "relay/node" }

// mayImport is the table of who may know whom. TestLayers in store has the layers inside it.
func mayImport(f source, imported string) bool {
	from, _, _ := strings.Cut(f.pkg, "/")
	to, _, _ := strings.Cut(imported, "/")
	acting := to == "relay" || to == "effects"
	switch {
	case isTestHelper(imported):
		return false
	case strings.HasPrefix(imported, "schema/"): // amounts and the book
		return true
	case f.pkg == "": // the map of effects, and one call
		return acting || slices.Contains([]string{"store/outbox", "handlers/app", "e2e/commands"}, imported)
	case imported == "handlers/app":
		return from == "e2e" && !isProofCode(f.pkg)
	case f.pkg == "handlers/app" && imported == "handlers/cli": // the appliance needs no command line
		return f.path == "handlers/app/commands.go"
	case f.pkg == "handlers/app" && acting, f.pkg == "e2e/commands" && to == "handlers":
		return true
	case f.pkg == "e2e/commands" && imported == "relay/queue": // the demo's sample effects
		return true
	case f.pkg == "e2e/internal/tryout", f.pkg == "e2e/internal/nosecrets": // a command, on the driver of the test kit
		return to == "handlers" || to == "store" || to == "e2e"
	case f.pkg == "e2e/internal/dev": // the same, and it makes passes of the relay
		return to == "handlers" || to == "store" || to == "e2e" || imported == "relay"
	case isTestKit(f.pkg): // it is an application's test, and also makes the relay's passes
		return to == "store" || slices.Contains([]string{"relay", "e2e/internal/driver"}, imported) || isLibrary(imported)
	case isLibrary(f.pkg) && to == "effects":
		return true
	case from == "store":
		return to == "store" || to == "schema"
	}
	return to == from || (to == "store" && from != "schema")
}

// Every package says what it is for.
func TestEveryPackageHasADoc(t *testing.T) {
	docs := map[string]string{}
	for _, f := range sources(t) {
		docs[f.pkg] += f.Doc.Text()
	}
	for pkg, doc := range docs {
		if len(strings.Fields(doc)) < 5 {
			t.Errorf("package %q has no doc comment", pkg)
		}
	}
}

// The top level is what a newcomer sees first: exactly the rooms of the house.
func TestTopLevel(t *testing.T) {
	want := []string{"LICENSE", "README.md", "e2e", "effects", "go.mod", "go.sum", "handlers", "main.go", "relay", "schema", "store"}
	var got []string
	for _, e := range must(os.ReadDir(".."))(t) {
		if !strings.HasPrefix(e.Name(), ".") {
			got = append(got, e.Name())
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the top level holds %q, want %q", got, want)
	}
}

// The driver is translated C that fits one libc: go.mod must name the very version that the driver
// was made with.
func TestLibcPin(t *testing.T) {
	t.Parallel()
	dir := must(exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "modernc.org/sqlite").Output())(t)
	theirs := requirement(t, filepath.Join(strings.TrimSpace(string(dir)), "go.mod"), "modernc.org/libc")
	ours := requirement(t, "../go.mod", "modernc.org/libc")
	if ours == "" || ours != theirs {
		t.Errorf("go.mod has modernc.org/libc %q, the driver's own has %q", ours, theirs)
	}
}

func requirement(t *testing.T, goMod, module string) string {
	t.Helper()
	for line := range strings.Lines(string(must(os.ReadFile(goMod))(t))) {
		fields := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if len(fields) >= 2 && fields[0] == module {
			return fields[1]
		}
	}
	return ""
}
