package settings

import (
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/access/signature"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/vendor"
	"comanda/schema/translate"
)

// serveOnly is the grammar of a command line that starts a server.
type serveOnly struct {
	Serve struct {
		FileFlags
		ServeFlags
	} `cmd:"" default:"withargs"`
}

func (l CommandLine) parser(g *serveOnly) (*kong.Kong, *cmdline.Environment, error) {
	g.Serve.AddTargets(l.TargetNames)
	return cmdline.New(g, l.Environ)
}

// Read reads the settings as a start would, but goes on past problems: the error is *config.Problems where the file could
// be read. A draft, if there is one, takes the place of the file on disk. file is nil if there is none.
func (l CommandLine) Read(draft *config.File) (c ServeConfig, file *config.File, err error) {
	return l.read(draft, func(file *config.File) *config.File { return file })
}

// ReadOffline is Read for a command that sends nothing, and so must work in a shell that lacks the server's variables. It
// leaves out each effect whose url-env, token-env or secret-env is not set, so the result must never start a server.
func (l CommandLine) ReadOffline() (c ServeConfig, file *config.File, err error) {
	return l.read(nil, withoutUnsetAddresses)
}

func withoutUnsetAddresses(file *config.File) *config.File {
	if file == nil {
		return nil
	}
	part := *file
	part.Targets = slices.DeleteFunc(slices.Clone(file.Targets), func(t config.Target) bool {
		if _, err := file.TokenFromEnv(t); err != nil {
			return true
		}
		if _, err := file.SignerFromEnv(t); err != nil {
			return true
		}
		if t.Config.URLEnv == "" {
			return false
		}
		_, err := file.URLFromEnv(t)
		return err != nil
	})
	return &part
}

// read checks the part of the file that pick returns.
func (l CommandLine) read(draft *config.File, pick func(*config.File) *config.File) (c ServeConfig, file *config.File, err error) {
	var g serveOnly
	k, env, err := l.parser(&g)
	if err != nil {
		return c, nil, err
	}
	env.Lenient, env.Draft, env.Edit = true, draft, l.Edit
	parsed, err := k.Parse(l.Args)
	if env.Fault != nil {
		return c, nil, Usage(env.Fault)
	}
	if err == nil {
		c, err = g.Serve.Checked(g.Serve.DB, pick(env.File))
		err = errors.Join(env.Check(parsed), err, checkKeys(c.AllSources()))
	}
	problems := &config.Problems{List: env.Problems}
	if err != nil {
		for _, why := range translate.Split(err) {
			problems.List = append(problems.List, config.Problem{Says: env.Blame(strings.TrimSpace(why.Error())), Why: why})
		}
	}
	if env.File != nil {
		problems.Path, c.Sources, c.TicketSources = env.File.Path, env.File.Sources, env.File.TicketSources
	}
	if len(problems.List) == 0 {
		return c, env.File, nil
	}
	return c, env.File, problems
}

// checkKeys opens the files of secrets that sources name, as a server does.
func checkKeys(sources []source.Config) error {
	var wrong []error
	for _, c := range sources {
		if c.Signature == "" && !c.ByList() { // without its preset nothing is known of it
			continue
		}
		if c.SecretFile != "" {
			_, err := signature.OpenScheme(c.Signing(), "source "+c.Name, c.SecretFile)
			wrong = append(wrong, err)
		}
		if c.URL != "" && (c.TokenFile != "" || c.ClientFile != "") {
			if _, err := vendor.Open(vendor.Options{Source: c, Transport: NoNetwork{}}); err != nil {
				wrong = append(wrong, translate.Errorf("source %s: %w", c.Name, err))
			}
		}
	}
	return errors.Join(wrong...)
}
