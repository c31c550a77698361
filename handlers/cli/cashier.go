package cli

import (
	"fmt"

	"comanda/store/login"
)

var errOwnerFirst = fmt.Errorf("%w: make one first with `comanda passwd`; nothing was changed", login.ErrNoOwner)

// checkOwnerFirst refuses a cashier in a database without users, before a password is typed or a file is made.
func (s *session) checkOwnerFirst(path, role string) error {
	if role != login.RoleCashier {
		return nil
	}
	if has, err := login.HasAccounts(s.ctx, path); err != nil || has {
		return err
	}
	return errOwnerFirst
}
