package console

import (
	"errors"
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/access"
	"comanda/store"
)

// Some changes decide where money goes, or who may decide that. An open browser or a token is not enough for them: once the
// shop has a user who may act, a person gives that user's password, at this machine too. Their forms have the template
// "yourpassword".

// accessFault is the id of the message that says why a change of access, or one that needs a password, was not made.
type accessFault string

func (f accessFault) Error() string { return string(f) }

// confirmers are the users whose password this visitor may give; none if the shop has no user who may act.
func (v *visit) confirmers() (names []string, err error) {
	if you := access.VisitorOf(v.Context).Account; you != "" {
		return []string{you}, nil
	}
	err = v.view(func(tx *store.Tx) error {
		all, err := tx.Accounts()
		for _, a := range all {
			if a.Role == store.RoleOperate {
				names = append(names, a.Name)
			}
		}
		return err
	})
	return names, err
}

// confirmPerson checks the password of a form, and returns its user, or "" if none is needed. A wrong one is an
// accessFault, and counts like a wrong login.
func (v *visit) confirmPerson(f url.Values) (name string, err error) {
	if access.VisitorOf(v.Context).ByToken() {
		return "", refusal{http.StatusForbidden, "error.forbidden", ""}
	}
	names, err := v.confirmers()
	if err != nil || len(names) == 0 {
		return "", err
	}
	name = names[max(0, slices.Index(names, f.Get("you")))]
	switch err = v.console.gate.Confirm(v.Request(), name, f.Get("yours")); {
	case errors.As(err, new(*access.TooManyTries)):
		return "", accessFault("access.wait")
	case errors.Is(err, access.ErrBusy):
		return "", accessFault("login.busy")
	case errors.Is(err, access.ErrWrongLogin):
		return "", accessFault("access.not_yours")
	}
	return name, err
}
