package settings

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"

	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/inbox"
	"comanda/store"
)

// AlertSender sends one alert to the address of the settings.
type AlertSender func(ctx context.Context, c RemoteConfig, text string) error

// Editor returns the editor of the server's comanda.toml. It is nil if there can be none.
func (c ServeConfig) Editor(db *store.DB, check AddressCheck, alert AlertSender) *setup.Editor {
	line := CommandLine{Args: []string{"serve", "--db", c.DB}, TargetNames: StandardTargets()}
	if c.Start != nil && c.Start.Line != nil {
		line = *c.Start.Line
	}
	if line.File == nil && cmdline.BesideFile(c.DB) == c.DB { // a new database called shop.toml, which only SQLite may open
		return nil
	}
	path, _ := filepath.Abs(cmdline.BesideFile(c.DB)) // the database was opened by the same path
	file := cmp.Or(line.File, &config.File{Path: path})
	given := map[string]setup.Override{}
	for _, one := range c.Settings {
		if one.Origin == one.Name || strings.HasPrefix(one.Origin, "COMANDA_") {
			given[strings.TrimPrefix(one.Name, "--")] = setup.Override{By: one.Origin, Value: one.Value}
		}
	}
	next := nextStart{line, file.Path, db, check, alert}
	return setup.New(setup.Options{Path: file.Path, Started: file.Text, Targets: line.TargetNames, Overrides: given, Creates: line.Again != nil,
		CheckAddress: check, Next: next, TrySource: next.trySource})
}

// nextStart reads texts as a start with the same command line and environment would. It is a setup.NextStart.
type nextStart struct {
	line  CommandLine
	path  string
	db    *store.DB
	check AddressCheck
	alert AlertSender
}

func (n nextStart) read(text []byte) (ServeConfig, error) {
	c, _, err := n.line.Read(&config.File{Path: n.path, Text: text})
	if err != nil {
		return c, err
	}
	return c, c.Remote.CheckAddresses(n.check)
}

func (n nextStart) Parse(text []byte) error {
	k, _, err := n.line.parser(&serveOnly{})
	if err == nil {
		_, err = config.Parse(n.path, text, cmdline.FileSettings(k.Model.Node))
	}
	return err
}

func (n nextStart) Check(ctx context.Context, text []byte) (warnings []string, err error) {
	c, err := n.read(text)
	if err != nil {
		return nil, err
	}
	err = n.db.View(ctx, c.Remote.CheckReal)
	return c.Warnings, errors.Join(err, c.CheckServices(n.check), inbox.CheckSources(ctx, n.db, c.AllSources(), NoNetwork{}))
}

func (n nextStart) Try(ctx context.Context, text []byte, target string) (string, error) {
	c, err := n.read(text)
	if err != nil {
		return "", err
	}
	for _, t := range c.Remote.Targets {
		switch {
		case t.Name != target || n.line.Try == nil:
		case t.LookupURL == "" && (t.Dialect == nil || t.Dialect.At.Test == ""):
			return "", setup.ErrNoTest
		default:
			return n.line.Try(ctx, t)
		}
	}
	return "", setup.ErrNoAddress
}

func (n nextStart) trySource(ctx context.Context, text []byte, name string) error {
	c, err := n.read(text)
	if err != nil {
		return err
	}
	for _, s := range c.Sources {
		if s.Name == name && n.line.TrySource != nil {
			if err := n.line.TrySource(ctx, s); !errors.Is(err, inbox.ErrNoList) {
				return err
			}
		}
	}
	return setup.ErrNoTest
}

func (n nextStart) Alert(ctx context.Context, text []byte, message string) error {
	c, err := n.read(text)
	if err != nil {
		return err
	}
	if c.Remote.AlertURL == "" {
		return setup.ErrNoAddress
	}
	return n.alert(ctx, c.Remote, message)
}
