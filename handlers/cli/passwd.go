package cli

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/alecthomas/kong"
	"golang.org/x/term"

	"comanda/handlers/access"
	secretfile "comanda/handlers/access/secret"
	"comanda/handlers/settings"
	"comanda/handlers/text/textfile"
	"comanda/store/login"
	"comanda/store/outbox"
)

type passwdCmd struct {
	Name         *string `arg:"" optional:"" help:"The name of the user. Without one it is admin."`
	Role         string  `env:"-" enum:"view,operate,cashier," default:"" placeholder:"ROLE" help:"view can only look, and operate can act too. cashier can only use the till. Without this flag a user keeps the same role, and a new one gets operate."`
	PasswordFile string  `placeholder:"FILE" help:"Read the password from this file instead of the terminal or the standard input."`
	Remove       bool    `env:"-" help:"Remove the user instead."`
	List         bool    `env:"-" help:"List the users instead."`
	LocalLogin   string  `env:"-" enum:"required,optional," default:"" placeholder:"CHOICE" help:"optional lets requests from localhost in without a login, and so every visitor of a proxy that adds no header; required ends that. Without a NAME, no password is set."`
	limitFlags
	fileFlag
	jsonFlag
}

// passwordBytes is more than a password may have, so that one that is too long is told from one that is cut.
const passwordBytes = 8 << 10

func (c *passwdCmd) Run(s *session, line *kong.Context) error {
	if c.LocalLogin == "" && anyFlagGiven(line, "local-login") { // as from a script's variable that is not set
		return settings.Usage(errors.New("--local-login must be required or optional"))
	}
	limits, err := c.limits(c.Role)
	if err != nil {
		return err
	}
	setsPassword := !c.List && !c.Remove
	if !setsPassword && (c.LocalLogin != "" || limits != nil) {
		return settings.Usage(errors.New("--list and --remove take no --local-login, --tickets or --signals"))
	}
	if c.List {
		return c.list(s)
	}
	namesUser := c.Name != nil || c.Role != "" || c.PasswordFile != "" || limits != nil
	if c.LocalLogin != "" && !namesUser {
		return c.chooseLocalLogin(s)
	}
	fault := access.CheckName(c.name())
	if fault != "" {
		return settings.Usage(fmt.Errorf("NAME %s", fault))
	}
	if c.Remove {
		return c.remove(s)
	}
	return c.setPassword(s, limits)
}

func (c *passwdCmd) name() string {
	if c.Name == nil {
		return "admin"
	}
	return *c.Name
}

func (c *passwdCmd) setPassword(s *session, limits *login.Limits) error {
	if err := s.checkOwnerFirst(c.DB, c.Role); err != nil {
		return err
	}
	password, err := c.password(s)
	if err != nil {
		return err
	}
	if fault := access.CheckPassword(password); fault != "" {
		return settings.Usage(fmt.Errorf("the password %s", fault))
	}
	user := login.Account{Name: c.name(), Password: access.HashPassword(password)}
	var change loginSwitch
	file, err := s.makeOrUpdate(c.DB, change.around(func(tx *outbox.Tx) error {
		before, known, err := login.In(tx).Account(user.Name)
		if err != nil {
			return err
		}
		switch {
		case limits != nil:
			user.Role, user.Limits = login.RoleLimited, limits
		case c.Role != "":
			user.Role = c.Role
		case known:
			user.Role, user.Limits = before.Role, before.Limits
		default:
			user.Role = login.RoleOperate
		}
		if err := login.In(tx).PutAccount(user, who()); err != nil {
			return err
		}
		if c.LocalLogin == "" {
			return nil
		}
		return login.In(tx).ChooseLocalLogin(c.LocalLogin, who())
	}))
	if err != nil {
		return err
	}
	defer change.tell(s)
	if c.JSON {
		return s.json(map[string]string{"name": user.Name, "role": user.Role, "file": file.path})
	}
	s.printf("%s may log in, with the role %s; earlier logins of %s have ended\n", user.Name, allowedTo(user), user.Name)
	if c.LocalLogin != "" {
		change.tellChoice(s)
	}
	s.printf("%s\n", file)
	return nil
}

// allowedTo is a user's role, with the limits if there are any.
func allowedTo(a login.Account) string {
	return login.Token{Role: a.Role, Limits: a.Limits}.Allowed()
}

func (c *passwdCmd) chooseLocalLogin(s *session) error {
	var change loginSwitch
	err := s.update(c.DB, change.around(func(tx *outbox.Tx) error {
		return login.In(tx).ChooseLocalLogin(c.LocalLogin, who())
	}))
	if err != nil {
		return err
	}
	defer change.tell(s)
	if c.JSON {
		return s.json(map[string]any{"local_login": c.LocalLogin, "login_required": change.cause() != ""})
	}
	change.tellChoice(s)
	return nil
}

func (c *passwdCmd) remove(s *session) error {
	var left []login.Account
	var change loginSwitch
	err := s.update(c.DB, change.around(func(tx *outbox.Tx) error {
		removed, err := login.In(tx).RemoveAccount(c.name(), who())
		if err == nil && !removed {
			err = fmt.Errorf("there is no user %s: `comanda passwd --list` lists them", c.name())
		}
		if err == nil {
			left, err = login.In(tx).Accounts()
		}
		return err
	}))
	if err != nil {
		return err
	}
	defer change.tell(s)
	if c.JSON {
		return s.json(map[string]string{"removed": c.name()})
	}
	s.printf("%s may not log in any more, and the logins of %s have ended\n", c.name(), c.name())
	if len(left) == 0 {
		fmt.Fprintln(s.program.Stderr, "comanda: that was the last user: a server beyond this machine starts again only once `comanda passwd` has made another")
	}
	return nil
}

func (c *passwdCmd) list(s *session) error {
	return list[login.Account]{
		read: func(tx *outbox.Tx) ([]login.Account, error) { return login.In(tx).Accounts() },
		none: "there is no user: `comanda passwd` makes one",
		head: []string{"user", "role", "made at", "password set at"},
		row: func(a login.Account) []string {
			return []string{a.Name, allowedTo(a), instant(a.CreatedAt), instant(a.ChangedAt)}
		},
	}.print(s, c.DB, c.JSON)
}

// password is asked for twice at a terminal, and read without its line end from anywhere else.
func (c *passwdCmd) password(s *session) (string, error) {
	if c.PasswordFile != "" {
		text, err := secretfile.Read(c.PasswordFile)
		if err != nil {
			return "", settings.Usage(fmt.Errorf("--password-file: %w", err))
		}
		return access.PasswordIn(text), nil
	}
	if f, ok := s.program.Stdin.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return c.askAtTerminal(s, f)
	}
	if s.program.Stdin == nil {
		return "", settings.Usage(errors.New("there is nowhere to read the password from: give --password-file"))
	}
	return readPassword(s.program.Stdin)
}

func readPassword(from io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(from, passwordBytes))
	if err != nil {
		return "", fmt.Errorf("the password can't be read: %w", err)
	}
	return access.PasswordIn(textfile.Decode(text)), nil
}

// askAtTerminal asks for the password.
//
// It hushes the terminal before the first question and lets go of it after the last one, interrupted or not.
// Nothing else touches its state: a read that still waits for a key when the program is interrupted could not put it back
// in time.
func (c *passwdCmd) askAtTerminal(s *session, terminal *os.File) (string, error) {
	fd := int(terminal.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", fmt.Errorf("the terminal can't be asked for a password: %w", err)
	}
	defer term.Restore(fd, before)
	asked := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{terminal, s.program.Stderr}, "")
	return s.askPassword(asked, c.name())
}

func (s *session) askPassword(asked *term.Terminal, name string) (string, error) {
	first, err := s.awaitLine(func() (string, error) { return asked.ReadPassword("Password of " + name + ": ") })
	if err != nil {
		return "", err
	}
	if fault := access.CheckPassword(first); fault != "" {
		return "", settings.Usage(fmt.Errorf("the password %s", fault))
	}
	second, err := s.awaitLine(func() (string, error) { return asked.ReadPassword("The same again: ") })
	if err == nil && first != second {
		err = settings.Usage(errors.New("the two passwords differ: nothing was changed"))
	}
	return first, err
}

// awaitLine reads a line of a terminal. Ctrl-C and Ctrl-D are keys like others here, and interrupt as a signal does.
func (s *session) awaitLine(read func() (string, error)) (string, error) {
	type answer struct {
		line string
		err  error
	}
	answered := make(chan answer, 1)
	go func() {
		line, err := read()
		answered <- answer{line, err}
	}()
	select {
	case a := <-answered:
		switch {
		case errors.Is(a.err, io.EOF):
			return "", errInterrupted
		case a.err != nil && !errors.Is(a.err, term.ErrPasteIndicator):
			return "", fmt.Errorf("the terminal can't be read: %w", a.err)
		}
		return a.line, nil
	case <-s.ctx.Done():
		fmt.Fprint(s.program.Stderr, "\r\n")
		return "", errInterrupted
	}
}

var errInterrupted = errors.New("interrupted: nothing was changed")
