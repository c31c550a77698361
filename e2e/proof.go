package e2e

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"comanda/store"
	"comanda/store/wake"
)

// Step is one action or check of a proof. A step with neither SQL nor Want is narration.
type Step struct {
	Text   string `json:"text,omitempty"`
	SQL    string `json:"sql,omitempty"`
	Answer string `json:"answer,omitempty"`
	Want   string `json:"want,omitempty"`
	OK     bool   `json:"ok"`

	label  string // says what SQL does, and is printed in its place
	silent bool   // printed only if it fails
	detail bool   // printed only if it fails, or if the SQL is asked for
	row    bool   // a row of a table: text and answer on one line
	table  string // the name of that table, where a proof has several
}

// isCheck reports whether the step can fail.
func (s Step) isCheck() bool { return s.Want != "" || !s.OK }

// proof is a running proof: its file, its child processes and its steps so far.
type proof struct {
	words
	exe     string
	mutant  string
	without string
	as      []string
	dir     string
	name    string
	file    string // or the URL of a PostgreSQL schema
	out     io.Writer
	showSQL bool
	client  *client

	pg        *postgres // nil for files
	appliance Appliance // nil outside of the program

	steps    []Step
	faults   []FaultSummary
	children []*child
	db       *store.DB // opened by the first query, closed before a child starts
}

func newProof(c Config, e entry, dir string) *proof {
	p := &proof{words: c.words, pg: c.pg, exe: c.Exe, mutant: c.Mutant, without: c.without, as: c.As, dir: dir, name: e.name, file: filepath.Join(dir, e.name+".db"), out: io.Discard, showSQL: c.SQL, client: newClient(), appliance: c.Appliance}
	if !c.JSON && c.Stdout != nil {
		p.out = c.Stdout
	}
	return p
}

// sub returns a proof with a database and children of its own, which prints where p does.
func (p *proof) sub(name string) (*proof, error) {
	s := *p
	s.name, s.file, s.client = name, filepath.Join(p.dir, name+".db"), newClient()
	s.steps, s.faults, s.children, s.db = nil, nil, nil, nil
	return &s, s.useSchema()
}

// apart runs a part of p on a database of its own, which is not kept.
func (p *proof) apart(ctx context.Context, name string, run part) error {
	s, err := p.sub(name)
	if err != nil {
		return err
	}
	err = run(ctx, s)
	s.end(ctx)
	p.steps, p.faults = append(p.steps, s.steps...), append(p.faults, s.faults...)
	return err
}

func (p *proof) add(s Step) {
	p.steps = append(p.steps, s)
	switch {
	case !s.OK:
		s.print(p.out, p.words)
	case s.silent, s.detail && !p.showSQL:
	case s.label != "" && !p.showSQL:
		s.printLabelled(p.out, p.words)
	default:
		s.print(p.out, p.words)
	}
}

// say adds a step of narration.
func (p *proof) say(id message, filled ...any) {
	p.add(Step{Text: p.text(id, filled...), OK: true})
}

// expect compares an answer that is not a query's.
func (p *proof) expect(text, got, want string) {
	p.add(Step{Text: text, Answer: got, Want: want, OK: got == want})
}

// measure runs one query on the live file and compares its answer: columns joined by " | ", rows by newlines, "no row"
// where there is none.
func (p *proof) measure(ctx context.Context, label message, query, want string) {
	p.askAs(ctx, Step{label: p.text(label), SQL: query, Want: want})
}

// measureAll runs queries that must all give the same answer. Without their SQL, one line stands for those that do.
func (p *proof) measureAll(ctx context.Context, queries []string, want string) {
	right := 0
	for _, query := range queries {
		if p.askAs(ctx, Step{SQL: query, Want: want, detail: true}) == want {
			right++
		}
	}
	if !p.showSQL {
		Step{label: p.text("measure.all", "Right", right, "All", len(queries)), Answer: want, OK: right == len(queries)}.printLabelled(p.out, p.words)
	}
}

// show runs one query and returns its answer unchecked, for comparison with a later one.
func (p *proof) show(ctx context.Context, query string) string {
	answer, err := p.query(ctx, query)
	if err != nil {
		p.add(Step{SQL: query, Answer: err.Error(), Want: p.text("proof.no-error")})
		return "error: " + err.Error()
	}
	p.add(Step{SQL: query, Answer: answer, OK: true, detail: true})
	return answer
}

// note is measure for a cell of a table: it is printed only when it is wrong.
func (p *proof) note(ctx context.Context, text, query, want string) string {
	return p.askAs(ctx, Step{Text: text, SQL: query, Want: want, silent: true})
}

func (p *proof) askAs(ctx context.Context, s Step) string {
	answer, err := p.query(ctx, s.SQL)
	if err != nil {
		answer = "error: " + err.Error()
	}
	s.Answer, s.OK = answer, answer == s.Want
	p.add(s)
	return answer
}

// fault notes that the proof could not be carried through.
func (p *proof) fault(err error) {
	p.add(Step{Text: p.text("proof.fault"), Answer: err.Error(), Want: p.text("proof.no-error")})
}

func (p *proof) ok() bool {
	return len(p.steps) > 0 && !slices.ContainsFunc(p.steps, func(s Step) bool { return !s.OK })
}

func (p *proof) checks() int {
	n := 0
	for _, s := range p.steps {
		if s.isCheck() {
			n++
		}
	}
	return n
}

// openFile opens the file for queries. It is closed again before another child starts.
func (p *proof) openFile(ctx context.Context) (*store.DB, error) {
	if p.db != nil {
		return p.db, nil
	}
	db, err := store.Open(ctx, p.file, store.Options{MustExist: true, Readers: 1, ReadFor: examineFor})
	if err != nil {
		return nil, err
	}
	p.db = db
	return db, nil
}

func (p *proof) closeFile() error {
	if p.db == nil {
		return nil
	}
	db := p.db
	p.db = nil
	return db.Close()
}

func (p *proof) query(ctx context.Context, text string) (string, error) {
	db, err := p.openFile(ctx)
	if err != nil {
		return "", err
	}
	a, err := db.Query(ctx, text)
	if err != nil {
		return "", err
	}
	return rowsText(a.Rows), nil
}

func rowsText(rows [][]any) string {
	if len(rows) == 0 {
		return noRow
	}
	lines := make([]string, len(rows))
	for i, row := range rows {
		cells := make([]string, len(row))
		for j, v := range row {
			cells[j] = fmt.Sprint(v)
			if b, ok := v.([]byte); ok {
				cells[j] = string(b)
			}
		}
		lines[i] = strings.Join(cells, " | ")
	}
	return strings.Join(lines, "\n")
}

const noRow = "no row"

// patience limits every wait of a proof. It is far more than any wait takes, on a busy machine too.
const patience = 60 * time.Second

// until repeats a query on the proof's file until it gives the wanted answer.
func (p *proof) until(ctx context.Context, query, want string) error {
	return p.poll(ctx, p.query, query, want)
}

// poll repeats a query, with growing pauses, until it gives the wanted answer, a child ends unexpectedly, or patience runs out.
func (p *proof) poll(ctx context.Context, ask func(context.Context, string) (string, error), query, want string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	last := "no answer"
	for pause := 5 * time.Millisecond; ; pause = min(pause*3/2, 50*time.Millisecond) {
		switch answer, err := ask(ctx, query); {
		case err == nil && answer == want:
			return nil
		case err == nil:
			last = answer
		case ctx.Err() == nil:
			last = "error: " + err.Error()
		}
		for _, c := range p.children {
			if err := c.unexpected(); err != nil {
				return err
			}
		}
		if wake.Sleep(ctx, pause) != nil {
			return fmt.Errorf("waited in vain for %s: expected %s, found %s", query, want, last)
		}
	}
}

// Answers 0 when no ticket is pending or processing. Both states have a partial index, so it is cheap to poll.
const sqlWaiting = `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending') OR EXISTS (SELECT 1 FROM outbox WHERE status = 'processing')`

func (p *proof) untilDrained(ctx context.Context) error { return p.until(ctx, sqlWaiting, "0") }

// The lesson's measure of a drained rail.
const sqlNotDone = `SELECT count(*) FROM outbox WHERE status <> 'done';`

// invariants runs the queries that must never return a row.
func (p *proof) invariants(ctx context.Context) {
	p.say("proof.invariants")
	p.measureAll(ctx, store.Invariants(), noRow)
}

// end kills the remaining children, closes the file and reports whether it was drained.
func (p *proof) end(ctx context.Context) (drained bool) {
	for _, c := range p.children {
		c.kill()
	}
	for _, c := range p.children {
		<-c.gone
	}
	p.client.close()
	if p.onServer() {
		_ = p.closeFile() // it has only read
		return false
	}
	if _, err := os.Stat(p.file); err != nil {
		return false
	}
	left, err := p.query(context.WithoutCancel(ctx), sqlNotDone)
	if err == nil {
		err = p.closeFile()
	}
	if err != nil {
		p.fault(err)
	}
	return left == "0"
}
