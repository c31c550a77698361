package cli

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"

	"comanda/handlers/config"
	"comanda/handlers/inbox"
	"comanda/handlers/settings"
	"comanda/handlers/setup"
	"comanda/store"
)

// PlainStart is the start `comanda serve --db DB`, for a server whose settings were made in code.
func PlainStart(db string) *Start {
	return &Start{Command: &session{program: Program{TargetNames: documentedTargets}, args: []string{"serve", "--db", db}}}
}

// Editor returns the editor of the server's comanda.toml. It is nil if there can be none.
func (s *session) Editor(c ServeConfig, db *store.DB, check AddressCheck, alert AlertSender) *setup.Editor {
	if s.file == nil && besideFile(c.DB) == c.DB { // a new database called shop.toml, which only SQLite may open
		return nil
	}
	path, _ := filepath.Abs(besideFile(c.DB)) // the database was opened by the same path
	file := cmp.Or(s.file, &config.File{Path: path})
	given := map[string]setup.Override{}
	for _, one := range c.Settings {
		if one.Origin == one.Name || strings.HasPrefix(one.Origin, "COMANDA_") {
			given[strings.TrimPrefix(one.Name, "--")] = setup.Override{By: one.Origin, Value: one.Value}
		}
	}
	return setup.New(setup.Options{Path: file.Path, Started: file.Text, Targets: s.program.TargetNames, Overrides: given,
		CheckAddress: check, Next: nextStart{s, file.Path, db, check, alert}})
}

// nextStart reads texts as a start with the same command line and environment would. It is a setup.NextStart.
type nextStart struct {
	*session
	path  string
	db    *store.DB
	check AddressCheck
	alert AlertSender
}

func (n nextStart) read(text []byte) (ServeConfig, error) {
	c, _, err := n.asStart(n.args, &config.File{Path: n.path, Text: text})
	if err != nil {
		return c, err
	}
	return c, c.Remote.CheckAddresses(n.check)
}

func (n nextStart) Parse(text []byte) error {
	k, _, err := parser(&serveGrammar{}, n.program.TargetNames, nil)
	if err == nil {
		_, err = config.Parse(n.path, text, fileSettings(k.Model.Node))
	}
	return err
}

func (n nextStart) Check(ctx context.Context, text []byte) (warnings []string, err error) {
	c, err := n.read(text)
	if err != nil {
		return nil, err
	}
	err = n.db.View(ctx, c.Remote.CheckReal)
	return c.Warnings, errors.Join(err, c.CheckServices(n.check), inbox.CheckSources(ctx, n.db, c.Sources, settings.NoNetwork{}))
}

func (n nextStart) Try(ctx context.Context, text []byte, target string) (string, error) {
	c, err := n.read(text)
	if err != nil {
		return "", err
	}
	for _, t := range c.Remote.Targets {
		if t.Name == target && n.program.Try != nil {
			return n.program.Try(ctx, t)
		}
	}
	return "", setup.ErrNoAddress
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
