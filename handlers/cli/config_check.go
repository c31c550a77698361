package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/config"
	"comanda/handlers/settings"
	"comanda/handlers/signature"
	"comanda/handlers/source"
	"comanda/handlers/vendor"
)

type configCmd struct {
	Check configCheckCmd `cmd:"" help:"Explain the settings and list their faults. No connection is made, and the database is not changed."`
}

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
	settings, file, err := s.asServer(c.fileFlag, c.File)
	if file != nil {
		m.File = file.Path
	}
	var problems *config.Problems
	if errors.As(err, &problems) {
		m.Problems, err = problems.List, nil
	}
	m.tell(settings, s.program.TargetNames)
	m.Warnings = append(m.Warnings, s.doorWarnings(settings)...)
	return m, err
}

// asServer reads the settings as a server would, the environment included, but goes on past problems: the error is
// *config.Problems where the file could be read. The file is nil if there is none.
func (s *session) asServer(f fileFlag, file string) (settings ServeConfig, read *config.File, err error) {
	args := []string{"serve", "--db", f.DB}
	if file = cmp.Or(file, f.Config); file != "" {
		args = []string{"serve", "--config", file}
	}
	return s.asStart(args, nil)
}

// asStart is asServer for a command line. A draft, if there is one, takes the place of the file on disk.
func (s *session) asStart(args []string, draft *config.File) (settings ServeConfig, read *config.File, err error) {
	serve := &serveGrammar{}
	k, env, err := parser(serve, s.program.TargetNames, s.program.Environ)
	if err != nil {
		return settings, nil, err
	}
	env.lenient, env.draft = true, draft
	parsed, err := k.Parse(args)
	if env.fault != nil {
		return settings, nil, Usage(env.fault)
	}
	if err == nil {
		settings, err = serve.Serve.Checked(serve.Serve.DB, env.file)
		err = errors.Join(env.misspelt(parsed.Selected()), env.contradiction(parsed), err, checkKeys(settings.Sources))
	}
	problems := &config.Problems{List: env.problems}
	if err != nil {
		for line := range strings.Lines(err.Error()) {
			problems.List = append(problems.List, config.Problem{Says: env.blame(strings.TrimSpace(line))})
		}
	}
	if env.file != nil {
		problems.Path, settings.Sources = env.file.Path, env.file.Sources
	}
	if len(problems.List) == 0 {
		return settings, env.file, nil
	}
	return settings, env.file, problems
}

// checkKeys opens the files of secrets that sources name, as a server does.
func checkKeys(sources []source.Config) error {
	var wrong []error
	for _, c := range sources {
		if c.Signature == "" { // without its preset nothing is known of it
			continue
		}
		if c.SecretFile != "" {
			_, err := signature.OpenScheme(c.Signing(), "source "+c.Name, c.SecretFile)
			wrong = append(wrong, err)
		}
		if c.URL != "" && (c.TokenFile != "" || c.ClientFile != "") {
			if _, err := vendor.Open(vendor.Options{Source: c, Transport: settings.NoNetwork{}}); err != nil {
				wrong = append(wrong, fmt.Errorf("source %s: %w", c.Name, err))
			}
		}
	}
	return errors.Join(wrong...)
}
