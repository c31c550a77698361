package cli

type versionCmd struct {
	jsonFlag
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
