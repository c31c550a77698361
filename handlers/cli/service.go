package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/ops/winapp"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/text/terminal"
)

type serviceCmd struct {
	Install serviceInstallCmd `cmd:"" help:"On Windows, make comanda start at boot, or upgrade the service to this program. Run it as an administrator."`
	Remove  serviceRemoveCmd  `cmd:"" help:"On Windows, stop and remove the service. The data stays."`
}

type serviceInstallCmd struct {
	DB string `name:"db" placeholder:"FILE" help:"The database. Without this flag it is the one that a double click opens."`
}

type serviceRemoveCmd struct{}

func (c *serviceInstallCmd) Run(s *session) error {
	done, err := winapp.Install(s.ctx, winapp.InstallOptions{DB: c.DB, ReadSettings: s.readServiceSettings})
	defer s.printServiceNotes(done) // they may explain a failure
	if err != nil {
		return err
	}
	s.printf("The service comanda runs, and starts at every boot.\n\n")
	s.printf("    console  %s\n    file     %s\n    log      %s\n    program  %s\n", done.URL, s.show(done.DB), s.show(done.Log), s.show(done.Program))
	code, _ := access.ReadCode(settings.CodeFile(done.DB)) // only a shop that is open to the network has one
	asked := codeCmd{fileFlag: fileFlag{DB: done.DB}}
	if code != "" && asked.check(s, code) == nil {
		s.printf("    code     %s\n", code)
	}
	return nil
}

// readServiceSettings reads the settings without this terminal's variables, which the service will not have.
func (s *session) readServiceSettings(db string) (named []string, err error) {
	line := settings.CommandLine{Args: []string{"serve", "--db", db}, TargetNames: s.program.TargetNames}
	_, file, err := line.Read(nil)
	if refusal := refuseURLEnv(file); refusal != nil { // first: err would call the variable unset, even if it is set here
		return nil, settings.Usage(refusal)
	}
	if err != nil {
		return nil, settings.Usage(err)
	}
	if file == nil {
		return nil, nil
	}
	return file.Named, nil
}

// refuseURLEnv refuses an address from the environment, since nothing here shows which variables the service will have.
func refuseURLEnv(file *config.File) error {
	if file == nil {
		return nil
	}
	for _, t := range file.Targets {
		if t.Config.URLEnv != "" {
			return fmt.Errorf("the effect %s takes its address from the variable %s, and the service does not get this terminal's variables: write url in place of url-env in %s",
				t.Name, t.Config.URLEnv, file.Path)
		}
		if t.Config.TokenEnv != "" {
			const says = "the effect %s takes its token from the variable %s, and the service does not get this terminal's variables: " +
				"write token-file in place of token-env in %s"
			return fmt.Errorf(says, t.Name, t.Config.TokenEnv, file.Path)
		}
		if t.Config.SecretEnv != "" {
			const says = "the effect %s takes its secret from the variable %s, and the service does not get this terminal's variables: " +
				"write secret-file in place of secret-env in %s"
			return fmt.Errorf(says, t.Name, t.Config.SecretEnv, file.Path)
		}
	}
	return nil
}

func (*serviceRemoveCmd) Run(s *session) error {
	done, err := winapp.Remove(s.ctx)
	if err != nil {
		return err
	}
	s.printf("The service is removed. The data stays in %s\n", s.show(done.DB))
	s.printServiceNotes(done)
	return nil
}

func (s *session) printServiceNotes(done winapp.Result) {
	for _, note := range done.Notes {
		s.printf("\n%s\n", s.show(note))
	}
}

// withClickedShop names the shop of a double click in the error of a command that has found no database of its own. Without
// that, its owner would follow the advice to start a new one.
func (s *session) withClickedShop(failure error) error {
	at := slices.IndexFunc(s.settings, func(one settings.Setting) bool { return one.Name == "--db" && one.Origin == "default" })
	if failure == nil || at < 0 || s.settings[at].Value == "" {
		return failure
	}
	if _, err := os.Stat(s.settings[at].Value); !errors.Is(err, fs.ErrNotExist) {
		return failure
	}
	db := winapp.ClickedShop()
	if db == "" {
		return failure
	}
	return fmt.Errorf("%w. For the database that a double click opens, add --db %s", failure, terminal.QuoteForPowerShell(db))
}
