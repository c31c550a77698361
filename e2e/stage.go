package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"comanda/store"
)

// quick are the flags of every server and relay that a proof starts.
var quick = []string{"--schedule", "@every 1s", "--log-format", "json"}

// serve starts a server on the proof's file and waits until it listens. crash is a crash plan or "".
func (p *proof) serve(crash string, args ...string) (*child, error) {
	return p.start("serve", crash, append([]string{"serve", "--addr", "127.0.0.1:0"}, args...))
}

// makeFile has a server create the proof's file.
func (p *proof) makeFile(ctx context.Context) error {
	s, err := p.serve("", "--no-relay")
	if err != nil {
		return err
	}
	return p.endAll(ctx, s)
}

// relay starts a relay on the proof's file.
func (p *proof) relay(name, crash string, args ...string) (*child, error) {
	return p.start(name, crash, append([]string{"relay"}, args...))
}

func (p *proof) start(name, crash string, args []string) (*child, error) {
	if err := p.closeFile(); err != nil {
		return nil, err
	}
	c := command{exe: p.exe, dir: p.dir, name: name, args: append(args, quick...)}
	p.giveDatabase(&c)
	if crash != "" {
		c.env = append(c.env, CrashVar+"="+crash)
	}
	if p.without != "" {
		c.env = append(c.env, bugVar+"="+p.without)
	}
	ch, err := c.start()
	if ch != nil {
		p.children = append(p.children, ch)
	}
	if err != nil && crash != "" && ch != nil && ch.hasDied() { // it reached its crash point before it logged that it was ready
		return ch, nil
	}
	return ch, err
}

func (p *proof) onServer() bool { return store.IsURL(p.file) }

// beside is the path of another file of this proof, such as its settings.
func (p *proof) beside(suffix string) string {
	if p.onServer() {
		return filepath.Join(p.dir, p.name+suffix)
	}
	return strings.TrimSuffix(p.file, filepath.Ext(p.file)) + suffix
}

// giveDatabase points a child at the proof's database. A URL may hold a password, so it goes by the environment, with the
// PG variables that complete it.
func (p *proof) giveDatabase(c *command) {
	if !p.onServer() {
		c.args = slices.Insert(c.args, 1, "--db", p.file)
		return
	}
	c.env = append(c.env, "COMANDA_DB="+p.file)
	for _, v := range os.Environ() {
		if strings.HasPrefix(v, "PG") {
			c.env = append(c.env, v)
		}
	}
	if _, err := os.Stat(p.beside(".toml")); err == nil {
		c.env = append(c.env, "COMANDA_CONFIG="+p.beside(".toml"))
	}
}

// post sends an order and shows it with its answer in a few words.
func (p *proof) post(ctx context.Context, s *child, body, want string) (answer, error) {
	a, err := p.client.order(ctx, s.url, body)
	if err != nil {
		return a, fmt.Errorf("send %s: %w", body, err)
	}
	p.expect("POST /webhooks/orders\n"+breakJSON(body), a.brief(), want)
	return a, nil
}

// noLocksLeft checks that every lock file beside the database belongs to a relay that lives.
func (p *proof) noLocksLeft(alive int) error {
	if p.onServer() {
		return nil
	}
	beside, err := os.ReadDir(filepath.Dir(p.file)) // Glob would take characters of the directory's name as a pattern
	locks := 0
	for _, e := range beside {
		if strings.HasPrefix(e.Name(), filepath.Base(p.file)+".relay-") && strings.HasSuffix(e.Name(), ".lock") {
			locks++
		}
	}
	p.expect(p.text("proof.locks"), fmt.Sprint(locks), fmt.Sprint(alive))
	return err
}

// endAll ends children gently, in order, and wants exit code 0 of each. The client hangs up first:
// a server gives connections that never carried a request five seconds to do so.
func (p *proof) endAll(ctx context.Context, children ...*child) error {
	p.client.close()
	var errs []error
	for _, c := range children {
		errs = append(errs, c.endGently(ctx))
	}
	return errors.Join(errs...)
}
