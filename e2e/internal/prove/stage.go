package prove

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"comanda/e2e/internal/crash"
	"comanda/e2e/internal/harness"
	"comanda/store/db"
)

// Serve starts a server on the proof's file and waits until it listens. crash is a crash plan or "".
func (p *Proof) Serve(crash string, args ...string) (*harness.Child, error) {
	return p.Start("serve", crash, append([]string{"serve", "--addr", "127.0.0.1:0"}, args...))
}

// MakeFile has a server create the proof's file.
func (p *Proof) MakeFile(ctx context.Context) error {
	s, err := p.Serve("", "--no-relay")
	if err != nil {
		return err
	}
	return p.EndAll(ctx, s)
}

// Relay starts a relay on the proof's file.
func (p *Proof) Relay(name, crash string, args ...string) (*harness.Child, error) {
	return p.Start(name, crash, append([]string{"relay"}, args...))
}

// Start starts a command on the proof's database and waits until it is ready. plan is a crash plan or "".
func (p *Proof) Start(name, plan string, args []string) (*harness.Child, error) {
	if err := p.CloseFile(); err != nil {
		return nil, err
	}
	c := harness.Command{Exe: p.Exe, Dir: p.Dir, Name: name, Args: append(args, harness.Quick...), Env: slices.Clone(p.Env)}
	p.GiveDatabase(&c)
	if !p.DefaultLogin { // the proofs' secrets are made up, and their clients have no token
		c.Env = append(c.Env, "COMANDA_REQUIRE_LOGIN=false")
	}
	if plan != "" {
		c.Env = append(c.Env, crash.CrashVar+"="+plan)
		p.killPoints.add(plan)
	}
	if p.Without != "" {
		c.Env = append(c.Env, harness.BugVar+"="+p.Without)
	}
	ch, err := c.Start()
	if ch != nil {
		p.Children = append(p.Children, ch)
	}
	if err != nil && plan != "" && ch != nil && ch.HasDied() { // it reached its crash point before it logged that it was ready
		return ch, nil
	}
	return ch, err
}

func (p *Proof) onServer() bool { return db.IsURL(p.File) }

// Beside is the path of another file of this proof, such as its settings.
func (p *Proof) Beside(suffix string) string {
	if p.onServer() {
		return filepath.Join(p.Dir, p.name+suffix)
	}
	return strings.TrimSuffix(p.File, filepath.Ext(p.File)) + suffix
}

// GiveDatabase points a child at the proof's database. A URL may hold a password, so it goes by the environment, with the
// PG variables that complete it.
func (p *Proof) GiveDatabase(c *harness.Command) {
	if !p.onServer() {
		c.Args = slices.Insert(c.Args, 1, "--db", p.File)
		return
	}
	c.Env = append(c.Env, "COMANDA_DB="+p.File)
	for _, v := range os.Environ() {
		if strings.HasPrefix(v, "PG") {
			c.Env = append(c.Env, v)
		}
	}
	if _, err := os.Stat(p.Beside(".toml")); err == nil {
		c.Env = append(c.Env, "COMANDA_CONFIG="+p.Beside(".toml"))
	}
}

// Post sends an order and shows it with its answer in a few words.
func (p *Proof) Post(ctx context.Context, s *harness.Child, body, want string) (harness.Answer, error) {
	a, err := p.Client.Order(ctx, s.URL, body)
	if err != nil {
		return a, fmt.Errorf("send %s: %w", body, err)
	}
	p.expect("POST /webhooks/orders\n"+breakJSON(body), a.Brief(), want)
	return a, nil
}

// noLocksLeft checks that every lock file beside the database belongs to a relay that lives.
func (p *Proof) noLocksLeft(alive int) error {
	if p.onServer() {
		return nil
	}
	beside, err := os.ReadDir(filepath.Dir(p.File)) // Glob would take characters of the directory's name as a pattern
	locks := 0
	for _, e := range beside {
		if strings.HasPrefix(e.Name(), filepath.Base(p.File)+".relay-") && strings.HasSuffix(e.Name(), ".lock") {
			locks++
		}
	}
	p.expect(p.text("proof.locks"), fmt.Sprint(locks), fmt.Sprint(alive))
	return err
}

// EndAll ends children gently, in order, and wants exit code 0 of each. The client hangs up first:
// a server gives connections that never carried a request five seconds to do so.
func (p *Proof) EndAll(ctx context.Context, children ...*harness.Child) error {
	p.Client.Close()
	var errs []error
	for _, c := range children {
		errs = append(errs, c.EndGently(ctx))
	}
	return errors.Join(errs...)
}

// ExecOutside runs one statement on the proof's file as another client, and checks how many rows it changed.
func (p *Proof) ExecOutside(ctx context.Context, statement string, want int64) error {
	o, err := harness.OpenOutside(p.File)
	if err != nil {
		return err
	}
	n, err := o.Exec(ctx, statement)
	got := p.rowsChanged(n)
	if err != nil {
		got = "error: " + err.Error()
	}
	p.add(Step{label: p.text("measure.by-hand"), SQL: statement, Answer: got, Want: p.rowsChanged(want), OK: got == p.rowsChanged(want)})
	return o.Close()
}
