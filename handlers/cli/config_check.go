package cli

import (
	"cmp"
	"errors"
	"fmt"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store/db"
)

type configCheckCmd struct {
	File string `arg:"" optional:"" help:"The file of settings, if not that of --config or the one beside --db."`
	fileFlag
	jsonFlag
}

// Run exits with 1 if anything is wrong.
func (c *configCheckCmd) Run(s *session) error {
	m, err := c.read(s)
	if err != nil {
		return err
	}
	if c.JSON {
		err = s.json(m)
	} else {
		s.explain(m)
	}
	if n := len(m.Problems); err == nil && n > 0 {
		return fmt.Errorf("the settings have %s: a server would not start with them", plural(n, "problem"))
	}
	return err
}

// read goes on past problems.
func (c *configCheckCmd) read(s *session) (m meaning, err error) {
	settings, file, err := s.serverLine(c.fileFlag, c.File).Read(nil)
	if file != nil {
		m.File = file.Path
	}
	var problems *config.Problems
	if errors.As(err, &problems) {
		m.Problems, err = problems.List, nil
	}
	if len(m.Problems) == 0 && s.program.CheckWorkflows != nil { // an effect with a problem would be reported again as unknown
		m.Problems = s.program.CheckWorkflows(settings.Remote)
	}
	if len(m.Problems) == 0 {
		m.Problems = s.refusedAddresses(settings)
	}
	m.tell(settings, s.program.TargetNames)
	m.hasShop = hasShopSettings(settings) || s.hasShop(settings.DB, file)
	m.Login = settings.WhyLogin(s.ctx, s.onDisk(db.Options{}))
	m.tellAPIs(s, file, settings.DB)
	return m, err
}

// refusedAddresses has the first address that a start would refuse.
func (s *session) refusedAddresses(c settings.ServeConfig) []config.Problem {
	check := s.program.CheckAddress
	if check == nil {
		return nil
	}
	if err := cmp.Or(c.Remote.CheckAddresses(check), c.CheckServices(check)); err != nil {
		return []config.Problem{{Says: err.Error(), Why: err}}
	}
	return nil
}

// hasShopSettings reports whether any setting is about orders, be it in the file, a flag or a variable.
func hasShopSettings(c settings.ServeConfig) bool {
	return !c.IsLesson() || c.Credit.URL != "" || c.Classify.URL != "" || hasClassifyRules(c) || len(c.Remote.RefundLimits) > 0
}

// tellAPIs makes no connection, so it lacks the vendors' notices on PostgreSQL.
func (m *meaning) tellAPIs(s *session, file *config.File, database string) {
	if db.IsURL(database) || !exists(database) {
		database = ""
	}
	m.APIs = settings.APIVersions(s.ctx, file, database, s.onDisk(db.Options{}), s.now())
	for _, r := range m.APIs {
		if r.Warning != "" {
			m.Warnings = append(m.Warnings, r.Sentence())
		}
	}
}
