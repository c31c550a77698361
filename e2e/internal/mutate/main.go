//go:build unix

// Mutate alters each condition of the relay's core in turn and lists the alterations that no test notices.
//
//	nice go run ./e2e/internal/mutate [-only REGEXP] [FILE...]
//
// A condition in Go is forced to true and to false, and a comparison after AND in SQL to true. Comparisons of err with
// nil are left alone. All mutants are built into one test binary a package, and COMANDA_MUTANT chooses one. A first run
// notes which tests would see each mutant act; only those are run for it, the quickest first.
//
// The mutants are not among the seeded bugs of package bugs: nobody has chosen them, and no test is bound to see them.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"comanda/e2e/internal/overlay"
)

const (
	outbox    = "store/outbox/"
	inner     = "relay/internal/"
	coreFiles = outbox + "claim.go " + outbox + "claim_due.go " + outbox + "claim_scope.go " + outbox + "lease.go " + outbox + "settle.go " +
		outbox + "write_failures.go " + outbox + "attempts.go " + outbox + "past.go " + outbox + "ledger.go " +
		inner + "local/settle.go " + inner + "rules/plan.go " + inner + "rules/verdict.go"
	testFiles = outbox + `* store/takeback* store/clock* store/compensate* store/impossible* store/operator*
		relay/* relay/internal/lane/* relay/internal/local/* relay/internal/rules/*`
)

// Every SQL text passes one of these places, as the variable text.
var sqlPlaces = map[string]string{"store/db/tx.go": "if err := tx.begin(", "store/db/rows.go": "texts := TextsOf(text)"}

var (
	only   = flag.String("only", "", "try only the mutants whose description matches")
	budget = flag.Duration("budget", 15*time.Second, "processor time of the tests for one mutant")
)

// switches is added to each package. Without a chosen mutant it notes those that would have made a difference.
const switches = `
import ("fmt"; "os"; "strconv"; "strings"; "sync")
var mutantChosen, _ = strconv.Atoi(os.Getenv("COMANDA_MUTANT"))
var mutantsNoted sync.Map
func mutantActs(n int) bool {
	if _, noted := mutantsNoted.LoadOrStore(n, true); !noted && mutantChosen == 0 {
		f, _ := os.OpenFile(os.Getenv("COMANDA_MUTANT_NOTES"), os.O_APPEND|os.O_WRONLY, 0)
		fmt.Fprintln(f, n)
		f.Close()
	}
	return n == mutantChosen
}
func mutant(n int, is bool) bool { return is && !mutantActs(n+1) || !is && mutantActs(n) }
func mutantSQL(text string) string {
	for n, m := range mutantTexts {
		if (mutantChosen == 0 || mutantChosen == n) && strings.Contains(text, m[0]) && mutantActs(n) {
			return strings.Replace(text, m[0], m[1], 1)
		}
	}
	return text
}
var mutantTexts = `

var (
	errCheck   = regexp.MustCompile(`^err [!=]= nil$`)
	comparison = regexp.MustCompile(`AND ([\w.]+(?: \|\| '')? (?:[<>=]+ (?:\$\d+|'[^']*'|[\w.]+)|IN \('[^)]*\)|IS (?:NOT )?NULL))`)
	testName   = regexp.MustCompile(`(?m)^func (Test\w+)\(t `)
)

// lab holds the mutants, numbered from 1, and the directory in which they are built.
type lab struct {
	dir     string
	mutants []string          // descriptions
	texts   map[int][2]string // an SQL text and its mutant
}

// rewrite returns a file's source with a switch around each condition.
func (l *lab) rewrite(name string) string {
	source, set := string(must(os.ReadFile(name))), token.NewFileSet()
	add := func(at ast.Node, what string) int {
		l.mutants = append(l.mutants, fmt.Sprintf("%s:%d: %s", name, set.Position(at.Pos()).Line, what))
		return len(l.mutants)
	}
	inserts := map[int]string{}
	wrap := func(all ...ast.Expr) {
		for _, e := range all {
			from, to := int(e.Pos())-1, int(e.End())-1
			if text := source[from:to]; !isLogic(ast.Unparen(e)) && !errCheck.MatchString(text) {
				inserts[from] += fmt.Sprintf("mutant(%d, ", add(e, text+" => true"))
				inserts[to] += ")"
				add(e, text+" => false")
			}
		}
	}
	for node := range ast.Preorder(must(parser.ParseFile(set, name, source, 0))) {
		switch n := node.(type) {
		case *ast.IfStmt:
			wrap(n.Cond)
		case *ast.SwitchStmt:
			for _, c := range n.Body.List {
				if n.Tag == nil {
					wrap(c.(*ast.CaseClause).List...)
				}
			}
		case *ast.BinaryExpr:
			if isLogic(n) {
				wrap(n.X, n.Y)
			}
		case *ast.BasicLit:
			text := strings.Trim(n.Value, "`")
			for _, at := range comparison.FindAllStringSubmatchIndex(text, -1) {
				c := text[at[2]:at[3]]
				l.texts[add(n, "SQL "+c+" => true")] = [2]string{text, text[:at[2]] + "(" + c + " OR true)" + text[at[3]:]}
			}
		}
	}
	for _, at := range slices.Backward(slices.Sorted(maps.Keys(inserts))) {
		source = source[:at] + inserts[at] + source[at:]
	}
	return source
}

func isLogic(e ast.Expr) bool {
	b, ok := e.(*ast.BinaryExpr)
	return ok && (b.Op == token.LAND || b.Op == token.LOR)
}

// build makes the test binaries. The tree is left as it is.
func (l *lab) build(files []string) {
	texts := map[string]string{}
	for _, name := range files {
		texts[name] = l.rewrite(name)
	}
	for name, place := range sqlPlaces {
		texts[name] = strings.ReplaceAll(string(must(os.ReadFile(name))), place, "text = mutantSQL(text); "+place)
	}
	for _, name := range slices.Collect(maps.Keys(texts)) {
		dir := filepath.Dir(name)
		texts[filepath.Join(dir, "mutant.go")] = fmt.Sprintf("package %s%s%#v", filepath.Base(dir), switches, l.texts)
	}
	path := must(overlay.Add(l.dir, ".", texts))
	cmd := exec.Command("go", "test", "-c", "-vet=off", "-overlay", path, "-o", l.dir,
		"./store", "./"+outbox, "./relay", "./"+inner+"lane", "./"+inner+"local", "./"+inner+"rules")
	cmd.Stderr = os.Stderr
	check(cmd.Run())
}

// test is one test function, as it ran without a mutant.
type test struct {
	pkg, name string
	cost      time.Duration // of the processor
	limit     time.Duration // on the clock
	sees      []string      // numbers of mutants
}

// run runs one test with a mutant, or with none for 0. The result is "survived", "killed" or "timed out".
func (l *lab) run(t *test, mutant int) (result string, cost time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), t.limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(l.dir, filepath.Base(t.pkg)+".test"), "-test.failfast", "-test.run=^"+t.name+"$")
	cmd.Dir, cmd.SysProcAttr = t.pkg, &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = append(append([]string{"COMANDA_TEST=slow"}, os.Environ()...), fmt.Sprint("COMANDA_MUTANT=", mutant), "COMANDA_MUTANT_NOTES="+l.notes(), "TMPDIR="+l.dir)
	check(cmd.Start())
	err := cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the test's own children
	cost = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	switch {
	case err == nil:
		return "survived", cost
	case ctx.Err() != nil:
		return "timed out", cost
	}
	return "killed", cost
}

func (l *lab) notes() string { return filepath.Join(l.dir, "notes") }

// survey runs each test without a mutant, and returns those that pass, the quickest first.
func (l *lab) survey() (tests []*test) {
	for _, pattern := range strings.Fields(testFiles) {
		for _, file := range must(filepath.Glob(pattern + "_test.go")) {
			for _, m := range testName.FindAllStringSubmatch(string(must(os.ReadFile(file))), -1) {
				check(os.WriteFile(l.notes(), nil, 0o600))
				t, began := &test{pkg: filepath.Dir(file), name: m[1], limit: 30 * time.Second}, time.Now()
				result, cost := l.run(t, 0)
				if result != "survived" {
					fmt.Printf("left out: %s fails or is too slow without a mutant\n", t.name)
					continue
				}
				t.cost, t.limit, t.sees = cost, 5*time.Second+5*time.Since(began), strings.Fields(string(must(os.ReadFile(l.notes()))))
				tests = append(tests, t)
			}
		}
	}
	slices.SortFunc(tests, func(a, b *test) int { return cmp.Compare(a.cost, b.cost) })
	return tests
}

// try runs the tests that see a mutant until one fails. That one moves to the front: it is likely to kill the next too.
func (l *lab) try(mutant int, tests []*test) string {
	result, spent := "never reached", time.Duration(0)
	for i, t := range tests {
		if !slices.Contains(t.sees, fmt.Sprint(mutant)) {
			continue
		}
		if spent > *budget {
			return "survived the budget"
		}
		if result, _ = l.run(t, mutant); result != "survived" {
			copy(tests[1:], tests[:i])
			tests[0] = t
			break
		}
		spent += t.cost
	}
	return result
}

func main() {
	flag.Parse()
	files, chosen := flag.Args(), regexp.MustCompile(*only)
	if len(files) == 0 {
		files = strings.Fields(coreFiles)
	}
	l := &lab{dir: must(os.MkdirTemp("", "mutate")), texts: map[int][2]string{}}
	defer os.RemoveAll(l.dir)
	l.build(files)
	tests, counts := l.survey(), map[string]int{}
	fmt.Printf("%d mutants, %d tests\n", len(l.mutants), len(tests))
	for i, description := range l.mutants {
		if !chosen.MatchString(description) {
			continue
		}
		result := l.try(i+1, tests)
		counts[result]++
		if result != "killed" {
			fmt.Printf("%s: %s\n", description, result)
		}
	}
	fmt.Println(counts)
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
