package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/handlers/graph"
	"comanda/handlers/settings"
	"comanda/store"
)

// The commands in this file are carried out by functions of the Program.

func (c *serveCmd) Run(s *session) error {
	config, err := c.Checked(c.DB, s.file)
	if err != nil {
		return err
	}
	if err := c.checkAddr(s); err != nil {
		return err
	}
	config.Settings, config.Start = s.settings, &Start{Command: s}
	return callUntilStopped(s, s.program.Serve, config)
}

func (c *relayCmd) Run(s *session) error {
	config, err := c.Checked(c.DB, s.file)
	if err != nil {
		return err
	}
	return callUntilStopped(s, s.program.Relay, config)
}

func (c *demoCmd) Run(s *session) error {
	return callUntilStopped(s, s.program.Demo, DemoConfig{Log: LogConfig{Format: c.LogFormat, Level: c.LogLevel}, Lang: c.Lang})
}

func (c *proveCmd) Run(s *session) error {
	names, err := checkProofs(c.Names, c.All)
	if err == nil {
		err = cmp.Or(c.checkAs(names), c.checkPostgres())
	}
	if err != nil {
		return err
	}
	dir, err := settings.Absolute(c.Dir)
	if err != nil {
		return err
	}
	keep, err := settings.Absolute(c.Keep)
	if err != nil {
		return err
	}
	return call(s, s.program.Prove, ProveConfig{Names: names, As: c.As, All: c.All, SQL: c.SQL, JSON: c.JSON, Dir: dir, Keep: keep, Lang: c.Lang, DB: c.DB, OwnPostgres: c.OwnPostgres})
}

func (c *proveCmd) checkPostgres() error {
	switch {
	case c.DB != "" && !store.IsURL(c.DB):
		return Usage(errors.New("--db of prove takes postgres://USER@HOST:5432/DATABASE: leave it out to prove on temporary files, or try a file with `comanda drill`"))
	case c.DB != "" && c.OwnPostgres:
		return Usage(errors.New("prove takes --db or --own-postgres, not both"))
	case c.Keep != "" && (c.DB != "" || c.OwnPostgres):
		return Usage(errors.New("--keep keeps files, and proofs on PostgreSQL have none: leave it out"))
	}
	return nil
}

func (c *drillCmd) Run(s *session) error {
	if c.Time < 2*time.Second || c.Time > 24*time.Hour {
		return Usage(fmt.Errorf("--time %s is not between 2s and 24h", c.Time))
	}
	if err := settings.NeedsFile(c.DB, "drill", "run `comanda doctor`, and rehearse a restore with pg_dump and pg_restore"); err != nil {
		return err
	}
	db, err := settings.Absolute(c.DB)
	if err != nil {
		return err
	}
	dir, err := settings.Absolute(c.Dir)
	if err != nil {
		return err
	}
	return call(s, s.program.Drill, DrillConfig{DB: db, Time: c.Time, Dir: dir, JSON: c.JSON})
}

func call[C any](s *session, do func(context.Context, C) error, config C) error {
	if do == nil {
		return fmt.Errorf("this build of comanda can't do that: use a complete one")
	}
	return do(s.ctx, config)
}

func (c *graphCmd) Run(s *session) error {
	words, err := graph.Words(c.Lang)
	if err != nil {
		return Usage(err)
	}
	switch g := s.program.Graph(settings.Outline(s.file)); c.Format {
	case "mermaid":
		s.out.WriteString(g.In(words).Mermaid())
	case "svg":
		s.out.WriteString(g.SVG(graph.SVGOptions{Words: words}))
	case "json":
		return s.json(g)
	default:
		s.out.WriteString(g.In(words).Text())
	}
	return nil
}

func (c *versionCmd) Run(s *session) error {
	v := s.program.Version
	if c.JSON {
		return s.json(v)
	}
	return s.table(func(row func(...string)) {
		row("comanda", v.Version)
		row("commit", v.Commit)
		row("go", v.Go)
		row("sqlite", v.SQLite)
	})
}

// callUntilStopped is call for a command that a signal ends. A start that was stopped, also while it waited for the file,
// has not failed.
func callUntilStopped[C any](s *session, run func(context.Context, C) error, config C) error {
	err := call(s, run, config)
	if s.ctx.Err() != nil && (errors.Is(err, context.Canceled) || errors.Is(err, store.ErrBusy)) && !errors.Is(err, store.ErrMoved) {
		return nil
	}
	return err
}
