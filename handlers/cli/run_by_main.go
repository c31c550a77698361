package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"comanda/handlers/graph"
	"comanda/store"
)

// The commands in this file are carried out by functions that main passes in.

func (c *serveCmd) Run(s *session) error {
	config, err := c.understood(s)
	if err != nil {
		return err
	}
	if err := c.checkAddr(s); err != nil {
		return err
	}
	config.Start = &Start{s}
	return callUntilStopped(s, s.program.Serve, config)
}

// understood is the meaning of the settings, with all their faults. No file but those that they name is opened.
func (c *serveCmd) understood(s *session) (ServeConfig, error) {
	settings := ServeConfig{
		DB: c.DB, Addr: c.Addr, Schedule: c.Schedule, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers,
		NoRelay: c.NoRelay, Insecure: c.Insecure, RequireLogin: c.RequireLogin, AdminPasswordFile: c.AdminPasswordFile,
		Log: c.logFlags.config(), Settings: s.settings, Home: c.HomeConfig,
	}
	var wrong [9]error
	wrong[0] = c.check()
	settings.Zone, wrong[1] = readZone(c.Zone)
	settings.TLS, wrong[2] = c.tlsFlags.config()
	settings.Hosts, wrong[3] = c.hosts()
	settings.Remote, wrong[4] = c.remoteFlags.config(s.file, c.Lease)
	settings.Credit, wrong[5] = c.Credit.config()
	settings.Webhooks, wrong[6] = c.webhooks()
	wrong[7] = s.addFile(&settings)
	settings.Backup, wrong[8] = c.Backup.checked()
	return settings, errors.Join(append(wrong[:], checkDatabase(c.DB, c.HomeConfig, c.Backup))...)
}

func (c *relayCmd) Run(s *session) error {
	if err := errors.Join(c.check(), checkDatabase(c.DB, c.HomeConfig, BackupConfig{})); err != nil {
		return err
	}
	remote, err := c.remoteFlags.config(s.file, c.Lease)
	if err != nil {
		return err
	}
	return callUntilStopped(s, s.program.Relay, RelayConfig{
		DB: c.DB, Schedule: c.Schedule, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers, Remote: remote, Home: c.HomeConfig, Log: c.logFlags.config(),
	})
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
	dir, err := absolute(c.Dir)
	if err != nil {
		return err
	}
	keep, err := absolute(c.Keep)
	if err != nil {
		return err
	}
	return call(s, s.program.Prove, ProveConfig{Names: names, As: c.As, All: c.All, JSON: c.JSON, Dir: dir, Keep: keep, Lang: c.Lang, DB: c.DB, OwnPostgres: c.OwnPostgres})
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
	if err := needsFile(c.DB, "drill", "run `comanda doctor`, and rehearse a restore with pg_dump and pg_restore"); err != nil {
		return err
	}
	db, err := absolute(c.DB)
	if err != nil {
		return err
	}
	dir, err := absolute(c.Dir)
	if err != nil {
		return err
	}
	return call(s, s.program.Drill, DrillConfig{DB: db, Time: c.Time, Dir: dir, JSON: c.JSON})
}

// absolute makes a path that the proofs' children, in other directories, understand; "" stays "".
func absolute(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	full, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("make %s absolute: %w", path, err)
	}
	return full, nil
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
	switch g := s.program.Graph(outline(s.file)); c.Format {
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
