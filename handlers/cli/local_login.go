package cli

import (
	"errors"
	"fmt"
	"slices"

	"comanda/store/login"
	"comanda/store/outbox"
)

// loginSwitch notes whether a change of users or tokens has made this machine need a login.
type loginSwitch struct {
	before, after login.LocalLogin
	hasOwner      bool // afterwards
}

func (l *loginSwitch) around(change func(*outbox.Tx) error) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) (err error) {
		l.before, err = login.In(tx).LocalLogin()
		if err != nil {
			return err
		}
		err = change(tx)
		switch {
		case errors.Is(err, login.ErrNoOwner) && l.before.HasCashier:
			return fmt.Errorf("%w: make another with `comanda passwd NAME --role operate` first; nothing was changed", err)
		case errors.Is(err, login.ErrNoOwner):
			return errOwnerFirst
		case err != nil:
			return err
		}
		l.after, err = login.In(tx).LocalLogin()
		if err != nil {
			return err
		}
		users, err := login.In(tx).Accounts()
		l.hasOwner = slices.ContainsFunc(users, func(a login.Account) bool { return a.Role == login.RoleOperate })
		return err
	}
}

// tell writes to the standard error, since the output may be a token or JSON.
func (l *loginSwitch) tell(s *session) {
	say := func(text string) { fmt.Fprintln(s.program.Stderr, "comanda: "+text) }
	const needsLogin = "People at this machine log in too, and its programs send a token, also to a running server"
	switch {
	case l.after.HasRestricted() && !l.before.HasRestricted():
		say("a cashier or a limited login closes localhost, whatever you have chosen. " + needsLogin)
	case l.before.HasRestricted() && !l.after.HasRestricted():
		say("localhost stays closed, until `comanda passwd --local-login optional`")
	case l.after.Choice == "" && !l.before.HadSecret:
		say("this closes localhost, unless the server runs with --require-login=false. " + needsLogin)
	}
	if l.cause() != "" && !l.hasOwner {
		say("no user has the role operate, so nobody can operate the console: `comanda passwd` makes one")
	}
}

// cause leaves out the settings, since a server's flags are not known here.
func (l *loginSwitch) cause() login.LoginCause { return l.after.Cause(login.LocalLoginSettings{}) }

// tellChoice says what holds after the owner's choice, which a cashier or a limited login overrules.
func (l *loginSwitch) tellChoice(s *session) {
	if l.cause() != "" {
		s.printf("a login is %s\n", l.cause().Text())
		return
	}
	s.printf("this machine needs no login, unless the server runs with --require-login; " +
		"nor do the visitors of a proxy that adds no header\n")
}
