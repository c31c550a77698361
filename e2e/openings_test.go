package e2e

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// opening are the functions that open a descriptor of an existing file by its name.
var opening = map[string][]string{
	"os":                     {"Open", "OpenFile", "OpenInRoot", "OpenRoot", "DirFS", "ReadFile", "WriteFile", "Create"},
	"syscall":                {"Open", "Openat", "Creat"},
	"golang.org/x/sys/unix":  {"Open", "Openat", "Openat2", "Creat"},
	"github.com/gofrs/flock": {"New"},
	"comanda/store/platform": {"OpenFile", "NewLock", "InUse"},
}

// besideTheDatabase matches the packages that know the database's path, and derive the names of other files from it.
var besideTheDatabase = regexp.MustCompile(`^(store|relay|handlers/(app|cli)|handlers/ops/(recovery|whole))(/|$)`)

// notWatched matches the tools of tests, the wrappers whose callers are watched, and the client of PostgreSQL, which gets no path.
var notWatched = regexp.MustCompile(`^store/(lab/.*|platform|db/postgres)$`)

// mayOpen has the functions of each package that open a file, with the reason why it is not the live database or its -shm.
// Closing any descriptor of these drops every lock that the process has on them (https://sqlite.org/howtocorrupt.html, 2.2),
// and commits of another process can be lost.
var mayOpen = map[string]map[string]string{
	"handlers/cli": {
		"saveKey":      "a directory",
		"isWhole":      "a backup, read by a command that has no database open",
		"whole":        "the same",
		"read":         "source test opens no database",
		"content":      "a spreadsheet, read and closed before the database is opened",
		"readJSONFile": "a command reads it before it opens a database",
	},
	"handlers/ops/recovery": {
		"readGuardsAt":    "the guards, by their ending",
		"guardsBeside":    "the guards, by their ending",
		"RepairOf":        "a note, by its ending",
		"isBeyondEditing": "the settings, before any database is open",
		"open":            "an upload, or one of backupsIn, which leaves the database out under any name",
	},
	"handlers/ops/whole": {
		"beginsWithMagic": "an encrypted backup, by the form of its name, and no link",
		"ReadKept":        "a note, by its ending",
		"unpack":          "a manifest in a private directory",
		"Finish":          "a note, by its ending",
		"lock":            "that note's lock file",
	},
	"store/appdb/apptable": {
		"takeTurn":        "the -wal of the application, on which SQLite takes no lock",
		"NewClaim":        "a directory, and a lock file in the folder of locks",
		"lockGate":        "a lock file in the folder of locks",
		"removeFreeLocks": "the same",
		"share":           "the same",
	},
	"store/backup": {
		"readManifest": "a manifest, by its ending",
		"readBack":     "a closed copy in a scratch directory",
		"served":       "a relay's lock file",
		"scratchAt":    "the lock file of a scratch directory",
		"copyIn":       "the source, while restore has no database open",
	},
	"store/db": {
		"conditionByHeader": "a broken file, between two starts or in a command that has not opened it",
		"reserve":           "the ballast, by its ending, and no link",
		"MarkBallast":       "the ballast, by its ending, and no link",
		"ShopOfBallast":     "the ballast, by its ending, and no link",
		"write":             "the journal of a swap, by its ending",
		"recoverSwap":       "the journal of a swap, by its ending",
		"lockJournal":       "the journal of a swap, by its ending",
		"writeNote":         "a note, by its ending",
		"damageNote":        "a note, by its ending",
		"CheckUnused":       "a file that this process has closed; if it has not, the descriptor stays open",
		"openWAL":           "the -wal, on which SQLite takes no lock: its locks are on the file and on the -shm",
	},
	"store/outbox": {
		"lockNew":    "this relay's lock file, by its ending",
		"makeSlots":  "this relay's lock file",
		"isLocked":   "another relay's lock file",
		"notesIn":    "another relay's lock file",
		"takeIfDead": "another relay's lock file",
		"witnessIn":  "another relay's lock file",
		"lockOfDead": "another relay's lock file",
	},
	"store/repair/btree": {
		"Open": "the damaged file and its -wal, once backup.CheckVacant has found that no process has them open",
	},
}

// Only SQLite opens the live database and its -shm.
func TestNothingButSQLiteOpensTheFile(t *testing.T) {
	testrun.Slow(t, "reads the source tree")
	found := map[string][]string{}
	for _, f := range sources(t) {
		if !besideTheDatabase.MatchString(f.pkg) || notWatched.MatchString(f.pkg) {
			continue
		}
		for _, use := range uses(t, f.path, opening) {
			function, _, _ := strings.Cut(use, ": ")
			found[f.pkg] = append(found[f.pkg], function)
			if mayOpen[f.pkg][function] == "" {
				t.Errorf("%s, %s\n\topens a file; if that can never be a live database or its -shm, list it in mayOpen", f.path, use)
			}
		}
	}
	for pkg, functions := range mayOpen {
		for function := range functions {
			if !slices.Contains(found[pkg], function) {
				t.Errorf("%s, %s\n\tis in mayOpen and opens no file any more", pkg, function)
			}
		}
	}
}

// uses are the uses of a package's names in one file, each as "function: call".
func uses(t *testing.T, path string, watched map[string][]string) []string {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, "../"+path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string][]string{} // the name of a package in this file → its names
	for _, spec := range f.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		funcs := watched[imported]
		if funcs == nil {
			continue
		}
		name := imported[strings.LastIndexByte(imported, '/')+1:]
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = funcs
	}
	var all []string
	for _, decl := range f.Decls {
		where := "a declaration"
		if fn, ok := decl.(*ast.FuncDecl); ok {
			where = fn.Name.Name
		}
		calls := map[ast.Node]ast.Node{} // a function's name → its call
		ast.Inspect(decl, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				calls[call.Fun] = call
			}
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			pkg, isName := sel.X.(*ast.Ident)
			if !isName || !slices.Contains(names[pkg.Name], sel.Sel.Name) {
				return true
			}
			var shown ast.Node = sel
			if call := calls[sel]; call != nil {
				shown = call
			}
			var text bytes.Buffer
			if err := printer.Fprint(&text, fset, shown); err != nil {
				t.Fatal(err)
			}
			all = append(all, where+": "+text.String())
			return true
		})
	}
	return all
}
