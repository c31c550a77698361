package store

import (
	"go/ast"
	"go/build"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/store/lab/filetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// layers is the table of who may import whom, among the packages in internal. All may use the engine and the platform.
var layers = map[string][]string{
	"doctor":   {"appdb", "deploy", "retain", "centre", "views", "journal", "restore", "shop", "stock", "backup", "login", "outbox"},
	"repair":   {"repair/salvage", "views", "journal", "restore", "shop", "stock", "backup", "login", "outbox"},
	"retain":   {"prune", "centre", "views", "shop", "runs", "backup", "login", "outbox"},
	"centre":   {"views", "shop", "outbox"},
	"views":    {"trend", "journal", "shop", "stock", "runs", "login", "backup", "outbox"},
	"journal":  {"shop", "stock", "login", "backup", "outbox"},
	"restore":  {"shop", "operator", "backup", "runs", "login", "outbox", "outbox/form"},
	"upgrade":  {"upgrade/oldbook", "shop", "outbox"},
	"deploy":   {"shop", "runs", "login", "outbox"},
	"shop":     {"operator", "stock", "runs", "backup", "outbox", "outbox/form"},
	"operator": {"appdb", "runs", "outbox"},
	"appdb":    {"appdb", "outbox", "outbox/form"},
	"trend":    {"runs", "outbox"},
	"prune":    {"runs", "outbox"},
	"runs":     {"outbox", "outbox/form"},
	"stock":    {"outbox"},
	"backup":   {"outbox"},
	"login":    {"outbox"},
	"outbox":   {"outbox/form", "outbox/blame"},
	"engine":   {},

	"platform": {},

	"upgrade/oldbook": {},
	"repair/salvage":  {"repair/btree", "outbox"},
	"repair/btree":    {},
	"outbox/form":     {},
	"outbox/blame":    {},
}

// outboxTables are the only tables that the outbox's SQL may name. The table shop has the file's name, a part of its keys.
var outboxTables = strings.Fields(`outbox ticket_counts attempts retired_keys turns lines ordered_types pruned_keys effect_retention private_letters ledger external_effects_log targets relays relay_state
	private_payloads step_windows samples epochs comanda_differences home losses processes unclean_stops clock operator_log shop sequence schema_steps`)

func layerDirs() (dirs []string) {
	for _, name := range slices.Sorted(maps.Keys(layers)) {
		dirs = append(dirs, "internal/"+name)
	}
	return dirs
}

// Who may import and call whom, below the front door and from the relay. TestStar in e2e has the top-level folders.
func TestLayers(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Run("a layer imports only what stands below it", testImports)
	t.Run("the outbox names no table of a shop", testOutboxTables)
	t.Run("the relay calls the outbox and its shopSide", testRelayCalls)
	t.Run("only store asks which database it is", testOnServer)
	t.Run("the front door hands on no field", func(t *testing.T) {
		for _, door := range []reflect.Type{reflect.TypeFor[DB](), reflect.TypeFor[outbox.Tx]()} {
			for _, f := range reflect.VisibleFields(door) {
				if f.IsExported() {
					t.Errorf("other packages reach %s.%s: embed under an unexported name", door, f.Name)
				}
			}
		}
	})
}

func testImports(t *testing.T) {
	dirs, err := os.ReadDir("internal")
	noError(t, err)
	for _, dir := range dirs {
		if _, listed := layers[dir.Name()]; !listed && dir.Name() != "filetest" {
			t.Errorf("internal/%s has no place among the layers", dir.Name())
		}
	}
	for from, below := range layers {
		pkg, err := build.ImportDir("internal/"+from, 0)
		noError(t, err)
		for _, path := range pkg.Imports {
			to, isInner := strings.CutPrefix(path, "comanda/store/")
			if _, listed := layers[to]; !listed { // it counts as the layer in whose folder it lies
				to, _, _ = strings.Cut(to, "/")
			}
			isForAll := to == "engine" || to == "platform"
			if (isInner && !isForAll && !slices.Contains(below, to)) || (from == "outbox" && strings.HasPrefix(path, "comanda/schema/")) {
				t.Errorf("%s may not import %s", from, path)
			}
		}
	}
}

func testOutboxTables(t *testing.T) {
	var others []string
	for _, step := range filetest.Steps(t) {
		for _, m := range regexp.MustCompile(`(?i)CREATE (?:TABLE|VIEW) (\w+)`).FindAllStringSubmatch(step.SQL, -1) {
			if !slices.Contains(outboxTables, m[1]) {
				others = append(others, m[1])
			}
		}
	}
	texts := readDirs("internal/outbox").texts(regexp.MustCompile(`\b(SELECT|INSERT|UPDATE|DELETE)\b`))
	if !slices.Contains(others, "orders") || !slices.Contains(texts, sqlText("outbox.sqlSetClaimed")) {
		t.Fatalf("found only %d tables and %d statements", len(others), len(texts))
	}
	quoted, named := regexp.MustCompile(`'[^']*'`), regexp.MustCompile(`\b(`+strings.Join(others, "|")+`)\b`)
	for _, text := range texts {
		if table := named.FindString(quoted.ReplaceAllString(text, "")); table != "" {
			t.Errorf("%s\n\tnames the table %s: add a hook, or move the statement up", text, table)
		}
	}
}

// testRelayCalls finds the relay's databases and transactions by the names that it declares for them.
func testRelayCalls(t *testing.T) {
	above := map[string]string{} // "Tx.AskGate", "shop.Fold" → their layer
	for _, f := range readDirs(layerDirs()...).files {
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && !slices.Contains([]string{"outbox", "form", "blame", "engine", "platform"}, f.Name.Name) {
				above[receiver(fn)+"."+fn.Name.Name] = f.Name.Name
			}
		}
	}
	for _, own := range []string{"DB.Update", "DB.Accept", "DB.View", "store.Open"} { // every layer has them
		delete(above, own)
	}
	relay, kinds := readDirs("../relay"), map[string]string{"store": "store"}
	relay.inspect(func(n ast.Node) {
		if field, ok := n.(*ast.Field); ok {
			if kind, found := strings.CutPrefix(types.ExprString(field.Type), "*store."); found {
				for _, name := range field.Names {
					kinds[name.Name] = kind
				}
			}
		}
	})
	if kinds["tx"] != "Tx" || kinds["DB"] != "DB" || above["Tx.AskGate"] != "shop" {
		t.Fatalf("the relay's names are %v, and AskGate is in %q", kinds, above["Tx.AskGate"])
	}
	relay.inspect(func(n ast.Node) {
		if sel, ok := n.(*ast.SelectorExpr); ok {
			of := types.ExprString(sel.X)
			if layer := above[kinds[of[strings.LastIndex(of, ".")+1:]]+"."+sel.Sel.Name]; layer != "" {
				t.Errorf("the relay calls %s of the layer %s: go through shopSide", types.ExprString(sel), layer)
			}
		}
	})
}

func testOnServer(t *testing.T) {
	asks, read := regexp.MustCompile(`.*\.OnServer\b.*`), 0
	for _, top := range []string{"../handlers", "../relay", "../effects"} {
		noError(t, filepath.WalkDir(top, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			for _, line := range asks.FindAll(text, -1) {
				t.Errorf("%s: %s\n\tlet store answer what this code needs to know", path, line)
			}
			read++
			return err
		}))
	}
	if read < 100 {
		t.Fatalf("read only %d files", read)
	}
}

// receiver is the type of a method, and "store" for a function.
func receiver(fn *ast.FuncDecl) string {
	if fn.Recv == nil {
		return "store"
	}
	return strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*")
}
