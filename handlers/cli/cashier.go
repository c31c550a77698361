package cli

import (
	"errors"
	"fmt"

	"comanda/store"
)

var errOwnerFirst = fmt.Errorf("%w: make one first with `comanda passwd`; nothing was changed", store.ErrNoOwner)

// checkOwnerFirst refuses a cashier in a database without users, before a password is typed or a file is made.
func (s *session) checkOwnerFirst(path, role string) error {
	if role != store.RoleCashier {
		return nil
	}
	if has, err := store.HasAccounts(s.ctx, path); err != nil || has {
		return err
	}
	return errOwnerFirst
}

// loginSwitch notes whether a change of users or tokens made the first cashier, or removed the last.
type loginSwitch struct{ before, after bool }

func (l *loginSwitch) around(change func(*store.Tx) error) func(*store.Tx) error {
	return func(tx *store.Tx) (err error) {
		if l.before, err = tx.HasCashier(); err != nil {
			return err
		}
		switch err := change(tx); {
		case errors.Is(err, store.ErrNoOwner) && l.before:
			return fmt.Errorf("%w: make another with `comanda passwd NAME --role operate` first; nothing was changed", err)
		case errors.Is(err, store.ErrNoOwner):
			return errOwnerFirst
		case err != nil:
			return err
		}
		l.after, err = tx.HasCashier()
		return err
	}
}

// tell writes to the standard error, since the output may be a token or JSON.
func (l *loginSwitch) tell(s *session) {
	switch {
	case l.after && !l.before:
		fmt.Fprintln(s.program.Stderr, "comanda: this is the first cashier, so require-login is on from now, also in a running server and whatever its flags say. "+
			"At this machine too, people log in and programs send a token. Without a webhook secret, any person here can still post an order. "+
			"If you lose your password, `comanda passwd NAME` sets a new one.")
	case l.before && !l.after:
		fmt.Fprintln(s.program.Stderr, "comanda: that was the last cashier, so this machine needs no login any more, unless the server runs with --require-login")
	}
}
