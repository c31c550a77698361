package e2e

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/store/testrun"
)

// No Go file hides a statement in the head of an if or a switch, and each && within || has parentheses.
func TestNothingIsFolded(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	files := token.NewFileSet()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.Name() == ".git" && d.IsDir() {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, f := range foldsIn(file) {
			t.Errorf("%s: %s", files.Position(f.at), f.what)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestFoldsAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`if a = f(); b {}`:                1,
		`if f(); b {}`:                    1,
		`if b {} else if n++; b {}`:       1,
		`switch a = f(); { case b: }`:     1,
		`_ = a && b || c`:                 1,
		`_ = a || b || c && d`:            1,
		`if err = f(); err != nil {}`:     0,
		`if a := f(); b {}`:               0,
		`switch a = f(); { case a > 0: }`: 0,
		`_ = (a && b) || (c && (d || e))`: 0,
	} {
		file := must(parser.ParseFile(token.NewFileSet(), "", "package p; func _() {"+code+"}", 0))(t)
		if got := foldsIn(file); len(got) != want {
			t.Errorf("%s has %d folds, not %d", code, len(got), want)
		}
	}
}

type fold struct {
	at   token.Pos
	what string
}

func foldsIn(file *ast.File) (folds []fold) {
	const hidden = "the condition does not test this statement, so give it a line of its own"
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.IfStmt:
			if isHidden(n.Init, []ast.Expr{n.Cond}) {
				folds = append(folds, fold{n.Pos(), hidden})
			}
		case *ast.SwitchStmt:
			if isHidden(n.Init, testsOf(n)) {
				folds = append(folds, fold{n.Pos(), hidden})
			}
		case *ast.BinaryExpr:
			if n.Op == token.LOR && (isAnd(n.X) || isAnd(n.Y)) {
				folds = append(folds, fold{n.Pos(), "&& within || needs parentheses or a name"})
			}
		}
	}
	return folds
}

func isAnd(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}

func testsOf(s *ast.SwitchStmt) (tests []ast.Expr) {
	if s.Tag != nil {
		tests = append(tests, s.Tag)
	}
	for _, clause := range s.Body.List {
		tests = append(tests, clause.(*ast.CaseClause).List...)
	}
	return tests
}

// isHidden reports whether the statement before a condition neither declares a name nor sets something that is tested.
func isHidden(init ast.Stmt, tests []ast.Expr) bool {
	if init == nil {
		return false
	}
	assignment, ok := init.(*ast.AssignStmt)
	if !ok {
		return true
	}
	if assignment.Tok == token.DEFINE {
		return false
	}
	var assigned []string
	for _, left := range assignment.Lhs {
		assigned = append(assigned, types.ExprString(left))
	}
	for _, test := range tests {
		for node := range ast.Preorder(test) {
			e, ok := node.(ast.Expr)
			if ok && slices.Contains(assigned, types.ExprString(e)) {
				return false
			}
		}
	}
	return true
}
