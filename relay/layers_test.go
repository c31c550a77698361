package relay

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// layers are the packages of the engine, from the top down. Each may import only those after it.
var layers = []string{
	".",
	"internal/lane",
	"internal/send",
	"internal/lookup",
	"internal/steps",
	"internal/shoprules",
	"recheck",
	"internal/local",
	"internal/periodic",
	"internal/planner",
	"internal/transition",
	"internal/job",
	"internal/claims",
	"config",
	"internal/rules",
	"internal/seats",
	"internal/pace",
	"internal/sets",
	"internal/background",
}

// sourcesOf parses the files of a package that are no tests, and returns them by path.
func sourcesOf(t *testing.T, dir string) map[string]*ast.File {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("%s has no Go files: %v", dir, err)
	}
	files := map[string]*ast.File{}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		files[filepath.ToSlash(path)], err = parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func importsOf(file *ast.File) (paths []string) {
	for _, spec := range file.Imports {
		path, _ := strconv.Unquote(spec.Path.Value) // the parser has accepted it
		paths = append(paths, path)
	}
	return paths
}

func TestEveryPackageHasALayer(t *testing.T) {
	dirs, err := os.ReadDir("internal")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		if dir.Name() != "relaytest" && !slices.Contains(layers, "internal/"+dir.Name()) {
			t.Errorf("internal/%s is not among the layers", dir.Name())
		}
	}
}

func TestPackagesImportOnlyThoseBelow(t *testing.T) {
	for i, dir := range layers {
		for path, file := range sourcesOf(t, dir) {
			for _, imported := range importsOf(file) {
				below, isOurs := strings.CutPrefix(imported, "comanda/relay/")
				if isOurs && !slices.Contains(layers[i+1:], below) {
					t.Errorf("%s imports %s, which is not below it", path, imported)
				}
			}
		}
	}
}

// The engine knows the shop only by job.Shop and local.Shop, and by the type of a refund limit in its options.
func TestShopStaysBehindItsInterfaces(t *testing.T) {
	for _, dir := range layers {
		isOfShop := dir == "internal/shoprules" || dir == "recheck"
		for path, file := range sourcesOf(t, dir) {
			imports := importsOf(file)
			if slices.Contains(imports, "comanda/relay/internal/shoprules") && dir != "." {
				t.Errorf("%s imports shoprules, which only the root may", path)
			}
			if slices.Contains(imports, "comanda/store/shop") && !isOfShop && path != "options.go" {
				t.Errorf("%s imports store/shop", path)
			}
		}
	}
}

func TestRulesHaveNoTransactionContextOrClock(t *testing.T) {
	mayImport := []string{"cmp", "fmt", "net/http", "time", "comanda/store/outbox"}
	mayUseOfTime := []string{"Duration", "Millisecond", "Second", "Minute", "Hour"}
	for path, file := range sourcesOf(t, "internal/rules") {
		for _, imported := range importsOf(file) {
			if !slices.Contains(mayImport, imported) {
				t.Errorf("%s imports %s", path, imported)
			}
		}
		for node := range ast.Preorder(file) {
			selector, isSelector := node.(*ast.SelectorExpr)
			if !isSelector {
				continue
			}
			pkg, isName := selector.X.(*ast.Ident)
			if !isName {
				continue
			}
			name := selector.Sel.Name
			readsClock := pkg.Name == "time" && !slices.Contains(mayUseOfTime, name)
			reachesDatabase := pkg.Name == "outbox" && (name == "Tx" || name == "DB")
			if readsClock || reachesDatabase {
				t.Errorf("%s uses %s.%s", path, pkg.Name, name)
			}
		}
	}
}
