package prove

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/outbox"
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

	inSummary bool // printed without --verbose too
}

// isCheck reports whether the step can fail.
func (s Step) isCheck() bool { return s.Want != "" || !s.OK }

// Proof is a running proof: its file, its child processes and its steps so far.
type Proof struct {
	words
	Exe     string
	mutant  string
	Without string
	as      []string
	Dir     string
	name    string
	File    string // or the URL of a PostgreSQL schema
	out     io.Writer
	showSQL bool
	verbose bool
	Client  *harness.Client

	DefaultLogin bool     // its servers close localhost as a user's do
	Env          []string // for each process that it starts

	pg        *postgres // nil for files
	appliance Appliance // nil outside of the program

	killPoints *killPoints // shared with its parts

	Steps    []Step
	faults   []FaultSummary
	Children []*harness.Child
	db       *store.DB // opened by the first query, closed before a child starts
}

// NewProof returns a proof whose files lie in dir. The caller must call End.
func NewProof(c Config, e Entry, dir string) *Proof {
	p := &Proof{words: c.words, pg: c.pg, Exe: c.Exe, mutant: c.Mutant, Without: c.without, as: c.As, Dir: dir, name: e.Name, File: filepath.Join(dir, e.Name+".db"), out: io.Discard, showSQL: c.SQL, Client: harness.NewClient(), appliance: c.Appliance}
	p.verbose = c.Verbose || c.SQL
	p.killPoints = new(killPoints)
	if !c.JSON && c.Stdout != nil {
		p.out = c.Stdout
	}
	return p
}

// sub returns a proof with a database and children of its own, which prints where p does.
func (p *Proof) sub(name string) (*Proof, error) {
	s := *p
	s.name, s.File, s.Client = name, filepath.Join(p.Dir, name+".db"), harness.NewClient()
	s.Steps, s.faults, s.Children, s.db = nil, nil, nil, nil
	return &s, s.useSchema()
}

// apart runs a part of p on a database of its own, which is not kept.
func (p *Proof) apart(ctx context.Context, name string, run part) error {
	s, err := p.sub(name)
	if err != nil {
		return err
	}
	err = run(ctx, s)
	s.End(ctx)
	p.Steps, p.faults = append(p.Steps, s.Steps...), append(p.faults, s.faults...)
	return err
}

func (p *Proof) add(s Step) {
	p.Steps = append(p.Steps, s)
	switch {
	case !s.OK:
		s.print(p.out, p.words)
	case !p.verbose && !s.inSummary:
	case s.silent, s.detail && !p.showSQL:
	case s.label != "" && !p.showSQL:
		s.printLabelled(p.out, p.words)
	default:
		s.print(p.out, p.words)
	}
}

// say adds a step of narration.
func (p *Proof) say(id message, filled ...any) {
	p.add(Step{Text: p.text(id, filled...), OK: true})
}

// announce is say for narration that the summary needs too.
func (p *Proof) announce(id message, filled ...any) {
	p.add(Step{Text: p.text(id, filled...), OK: true, inSummary: true})
}

// expect compares an answer that is not a query's.
func (p *Proof) expect(text, got, want string) {
	p.add(Step{Text: text, Answer: got, Want: want, OK: got == want})
}

// measure runs one query on the live file and compares its answer: columns joined by " | ", rows by newlines, "no row"
// where there is none.
func (p *Proof) measure(ctx context.Context, label message, query, want string) string {
	return p.askAs(ctx, Step{label: p.text(label), SQL: query, Want: want})
}

// measureAll runs queries that must all give the same answer. Without their SQL, one line stands for those that do.
func (p *Proof) measureAll(ctx context.Context, queries []string, want string) {
	right := 0
	for _, query := range queries {
		if p.askAs(ctx, Step{SQL: query, Want: want, detail: true}) == want {
			right++
		}
	}
	isShown := p.verbose || right < len(queries)
	if isShown && !p.showSQL {
		Step{label: p.text("measure.all", "Right", right, "All", len(queries)), Answer: want, OK: right == len(queries)}.printLabelled(p.out, p.words)
	}
}

// Show runs one query and returns its answer unchecked, for comparison with a later one.
func (p *Proof) Show(ctx context.Context, query string) string {
	answer, err := p.Query(ctx, query)
	if err != nil {
		p.add(Step{SQL: query, Answer: err.Error(), Want: p.text("proof.no-error")})
		return "error: " + err.Error()
	}
	p.add(Step{SQL: query, Answer: answer, OK: true, detail: true})
	return answer
}

// note is measure for a cell of a table: it is printed only when it is wrong.
func (p *Proof) note(ctx context.Context, text, query, want string) string {
	return p.askAs(ctx, Step{Text: text, SQL: query, Want: want, silent: true})
}

func (p *Proof) askAs(ctx context.Context, s Step) string {
	answer, err := p.Query(ctx, s.SQL)
	if err != nil {
		answer = "error: " + err.Error()
	}
	s.Answer, s.OK = answer, answer == s.Want
	p.add(s)
	return answer
}

// fault notes that the proof could not be carried through.
func (p *Proof) fault(err error) {
	p.add(Step{Text: p.text("proof.fault"), Answer: err.Error(), Want: p.text("proof.no-error")})
}

// OK reports whether the proof has steps and all of them passed.
func (p *Proof) OK() bool {
	return len(p.Steps) > 0 && !slices.ContainsFunc(p.Steps, func(s Step) bool { return !s.OK })
}

func (p *Proof) checks() int {
	n := 0
	for _, s := range p.Steps {
		if s.isCheck() {
			n++
		}
	}
	return n
}

// OpenFile opens the file for queries. It is closed again before another child starts.
func (p *Proof) OpenFile(ctx context.Context) (*store.DB, error) {
	if p.db != nil {
		return p.db, nil
	}
	db, err := store.Open(ctx, p.File, db.Options{MustExist: true, Readers: 1, ReadFor: examineFor})
	if err != nil {
		return nil, err
	}
	p.db = db
	return db, nil
}

// CloseFile closes the connection that OpenFile made, if there is one.
func (p *Proof) CloseFile() error {
	if p.db == nil {
		return nil
	}
	db := p.db
	p.db = nil
	return db.Close()
}

// Query runs one query on the proof's database and returns its rows as text.
func (p *Proof) Query(ctx context.Context, text string) (string, error) {
	db, err := p.OpenFile(ctx)
	if err != nil {
		return "", err
	}
	a, err := db.Query(ctx, text)
	if err != nil {
		return "", err
	}
	return harness.RowsText(a.Rows), nil
}

// Until repeats a query on the proof's file until it gives the wanted answer.
func (p *Proof) Until(ctx context.Context, query, want string) error {
	return p.poll(ctx, p.Query, query, want)
}

// poll repeats a query, with growing pauses, until it gives the wanted answer, a child ends unexpectedly, or patience runs out.
func (p *Proof) poll(ctx context.Context, ask func(context.Context, string) (string, error), query, want string) error {
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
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
		for _, c := range p.Children {
			if err := c.Unexpected(); err != nil {
				return err
			}
		}
		if wake.Sleep(ctx, pause) != nil {
			return fmt.Errorf("waited in vain for %s: expected %s, found %s", query, want, last)
		}
	}
}

// SQLWaiting answers 0 when no ticket is pending or processing. Both states have a partial index, so it is cheap to poll.
const SQLWaiting = `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending') OR EXISTS (SELECT 1 FROM outbox WHERE status = 'processing')`

// UntilDrained waits until no ticket is pending or processing.
func (p *Proof) UntilDrained(ctx context.Context) error { return p.Until(ctx, SQLWaiting, "0") }

// SQLNotDone is the lesson's measure of a drained rail.
const SQLNotDone = `SELECT count(*) FROM outbox WHERE status <> 'done';`

// MakeLab has the proof's database simulate its refunds beside sources too, so that each is a row that can be counted.
func (p *Proof) MakeLab(ctx context.Context) error {
	db, err := store.Open(ctx, p.File, db.Options{Readers: 1})
	if err != nil {
		return err
	}
	err = db.Update(ctx, func(tx *outbox.Tx) error { return tx.MakeLab("prove") })
	return errors.Join(err, db.Close())
}

// Invariants runs the queries that must never return a row.
func (p *Proof) Invariants(ctx context.Context) {
	p.say("proof.invariants")
	p.measureAll(ctx, doctor.Invariants(), harness.NoRow)
}

// End kills the remaining children, closes the file and reports whether it was drained.
func (p *Proof) End(ctx context.Context) (drained bool) {
	for _, c := range p.Children {
		c.Kill()
	}
	for _, c := range p.Children {
		<-c.Gone
	}
	p.Client.Close()
	if p.onServer() {
		_ = p.CloseFile() // it has only read
		return false
	}
	if _, err := os.Stat(p.File); err != nil {
		return false
	}
	left, err := p.Query(context.WithoutCancel(ctx), SQLNotDone)
	err = errors.Join(err, p.CloseFile()) // Windows removes no open file
	if err != nil {
		p.fault(err)
	}
	return left == "0"
}

// Ask is measure for a check that only a test makes.
func (p *Proof) Ask(ctx context.Context, query, want string) {
	p.askAs(ctx, Step{SQL: query, Want: want})
}
