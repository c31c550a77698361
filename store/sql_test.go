package store

import (
	"go/ast"
	"go/build"
	"go/parser"
	gotoken "go/token"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/stock"
)

// source is the code of some packages as it is built here.
type source struct {
	files  []*ast.File
	consts map[string]ast.Expr // every constant with a value of its own, as "outbox.sqlDone"
}

// readSource is the code of this package and all its layers. It leaves out package salvage, which copies rows of any schema
// into a file that is not open yet, by statements that it builds from that schema.
var readSource = sync.OnceValue(func() source {
	dirs := slices.DeleteFunc(layerDirs(), func(dir string) bool { return dir == "repair/salvage" })
	s := readDirs(append(dirs, ".")...)
	maps.Copy(s.consts, readDirs("../schema/book", "../schema/till", "../schema/workflow").consts) // statements name their words
	return s
})

func readDirs(dirs ...string) source {
	s := source{consts: map[string]ast.Expr{}}
	for _, dir := range dirs {
		pkg, err := build.ImportDir(dir, 0)
		if err != nil {
			panic(err)
		}
		for _, name := range pkg.GoFiles {
			s.add(filepath.Join(dir, name))
		}
	}
	return s
}

func (s *source) add(path string) {
	f, err := parser.ParseFile(gotoken.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		panic(err)
	}
	s.files = append(s.files, f)
	for n := range ast.Preorder(f) {
		if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Names) == len(spec.Values) {
			for i, name := range spec.Names {
				s.consts[f.Name.Name+"."+name.Name] = spec.Values[i]
			}
		}
	}
}

// sqlText is the value of a layer's own constant, such as "outbox.sqlDone".
func sqlText(name string) string {
	pkg, _, _ := strings.Cut(name, ".")
	text, ok := readSource().text(pkg, readSource().consts[name])
	if !ok {
		panic(name + " is no constant text")
	}
	return text
}

// text is the value of a constant string expression in a package.
func (s source) text(pkg string, e ast.Expr) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil && e.Kind == gotoken.STRING
	case *ast.Ident:
		return s.text(pkg, s.consts[pkg+"."+e.Name])
	case *ast.SelectorExpr:
		if other, ok := e.X.(*ast.Ident); ok {
			return s.text(other.Name, e.Sel)
		}
	case *ast.CallExpr:
		if name, ok := e.Fun.(*ast.Ident); ok && name.Name == "string" {
			return s.text(pkg, e.Args[0])
		}
	case *ast.BinaryExpr:
		a, okA := s.text(pkg, e.X)
		b, okB := s.text(pkg, e.Y)
		return a + b, okA && okB && e.Op == gotoken.ADD
	}
	return "", false
}

// texts are the constant strings in the code that match the pattern, each as long as it is built.
func (s source) texts(pattern *regexp.Regexp) (all []string) {
	for _, f := range s.files {
		all = append(all, s.textsIn(f, pattern)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (s source) textsIn(f *ast.File, pattern *regexp.Regexp) (all []string) {
	ast.Inspect(f, func(n ast.Node) bool {
		switch e := n.(type) {
		case *ast.BasicLit, *ast.BinaryExpr: // the value of a name stands elsewhere
			text, ok := s.text(f.Name.Name, e.(ast.Expr))
			if ok && pattern.MatchString(text) {
				all = append(all, text)
			}
			return !ok
		}
		return true
	})
	return all
}

// variants are the texts that the code puts together while it runs.
func variants() (texts []string) {
	for _, insert := range outbox.TicketInserts {
		texts = append(texts, insert.Text)
	}
	for _, text := range readSource().texts(statement) {
		if filled := runs.WithStepSQL(shop.OrderSQL).Fill(text); filled != text {
			texts = append(texts, filled)
		}
	}
	return append(texts, shop.SQLInsertReturns, shop.SQLInsertMovements, stock.SQLPutArticles)
}

var statement = regexp.MustCompile(`^\s*(/\*SQLite\*/\s*)?(SELECT|INSERT|UPDATE|DELETE|WITH)\b`)

// isPlainWork reports whether a statement is one of those that only PostgreSQL gets.
func isPlainWork(text string) bool {
	return strings.Contains(text, db.NextSeq) || strings.Contains(text, "overtaken()") ||
		slices.Contains([]string{sqlText("outbox.sqlPlainlyClaimed"), sqlText("runs.sqlPlainlyDue")}, text)
}

func TestEveryStatementPrepares(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's texts; the subtest has a server of its own")
	texts := readSource().texts(statement)
	if len(texts) < 500 || !slices.Contains(texts, sqlText("outbox.sqlSetClaimed")) || !slices.Contains(texts, sqlText("outbox.sqlTicket")) || !slices.Contains(texts, outbox.TicketLists["done"].OfType) {
		t.Fatalf("only %d statements were found in the source", len(texts))
	}
	client := raw(t, openNew(t).Path())
	_, err := client.Exec(`CREATE TABLE comanda_tx_results (idempotency_key, result, rejection)`) // a Go program's
	noError(t, err)
	// The last is for an older schema, and the others are only parts of statements.
	unfit := append(scrubForms(), sqlText("outbox.sqlInsertTickets"), sqlText("shop.insertForm"), sqlText("backup.sqlInsertHome"), sqlText("stock.putArticlesForm"),
		sqlText("upgrade.sqlOldAtShop"), "SELECT {", "SELECT $2 FROM jsonb_array_elements(")
	texts = slices.DeleteFunc(append(texts, variants()...), func(text string) bool { return slices.Contains(unfit, text) || isPlainWork(text) })
	for _, text := range texts {
		if db.IsRowStatement(text) {
			text = db.TextsOf(text).OneRow
		}
		s, err := client.PrepareContext(t.Context(), text)
		if err != nil {
			t.Errorf("%s\n%v", text, err)
			continue
		}
		s.Close()
	}
	t.Run("PostgreSQL", prepareOnServer)
}

// No write transaction begins deferred: one that reads and then writes fails at once beside another
// writer, whatever the busy timeout is. BEGIN DEFERRED is for the connections that can't write.
func TestNoWriteBeginsDeferred(t *testing.T) {
	const sqlBeginRead, sqlBeginWrite = "BEGIN DEFERRED", "BEGIN IMMEDIATE"
	begins := regexp.MustCompile(`^\s*(BEGIN|START|SAVEPOINT)\b`)
	sqlBeginCall := sqlText("db.sqlBeginCall")
	ofApplication := []string{"Begin", "BeginTx", "Call"} // db.Pool's transactions
	s := readSource()
	if got, want := s.texts(begins), []string{sqlBeginRead, sqlBeginWrite, sqlBeginCall}; !slices.Equal(got, want) {
		t.Errorf("transactions begin with %q, want %q", got, want)
	}
	where := map[string][]string{}
	for _, f := range s.files {
		for _, d := range f.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			ast.Inspect(fn, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.Ident, *ast.BasicLit:
					if text, ok := s.text(f.Name.Name, n.(ast.Expr)); ok && begins.MatchString(text) {
						where[text] = append(where[text], fn.Name.Name)
					}
				case *ast.SelectorExpr:
					if n.Sel.Name == "BeginTx" && !slices.Contains(ofApplication, fn.Name.Name) {
						t.Errorf("%s uses database/sql's BeginTx", fn.Name.Name)
					}
				}
				return true
			})
		}
	}
	want := map[string][]string{
		sqlBeginRead:  {"copyOnce", "beginRead", "begin"},                     // on readers
		sqlBeginWrite: {"inTransaction", "rewriteAt", "tryBegin", "tryBegin"}, // on the writer; it tries a second time
		sqlBeginCall:  {"beginCall"},                                          // inside such a transaction
	}
	if diff := cmp.Diff(want, where, cmpopts.SortSlices(strings.Compare)); diff != "" {
		t.Errorf("where transactions begin (-want +got):\n%s", diff)
	}
}

// One function reads SQLite's result codes, so that no other compares an extended code with a primary one.
func TestOneReaderOfCodes(t *testing.T) {
	for _, f := range readSource().files {
		for _, d := range f.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			ast.Inspect(fn, func(n ast.Node) bool {
				call, ok := n.(*ast.CallExpr)
				if !ok {
					return true
				}
				if sel, ok := call.Fun.(*ast.SelectorExpr); ok && sel.Sel.Name == "Code" && fn.Name.Name != "extendedCode" {
					t.Errorf("%s asks for an extended code by itself: code has its kind, extendedCode the rest", fn.Name.Name)
				}
				return true
			})
		}
	}
}

// scrubForms are statements without their tables and columns.
func scrubForms() []string {
	return []string{sqlText("upgrade.sliceForm"), sqlText("upgrade.setByIDForm"), sqlText("upgrade.valuesForm"), sqlText("upgrade.setByValueForm")}
}
