package page

import (
	"errors"
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/access"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Some changes decide where money goes, or who may decide that. An open browser or a token is not enough for them: once the
// shop has a user who may act, a person gives that user's password, at this machine too. Their forms have the template
// "passwordprompt".

// AccessFault is the id of the message that says why a change of access, or one that needs a password, was not made.
type AccessFault string

func (f AccessFault) Error() string { return string(f) }

// Confirmers are the users whose password this visitor may give; none if the shop has no user who may act.
func (v *Visit) Confirmers() (names []string, err error) {
	if you := access.VisitorOf(v.Context).Account; you != "" {
		return []string{you}, nil
	}
	err = v.View(func(tx *outbox.Tx) error {
		all, err := login.In(tx).Accounts()
		for _, a := range all {
			if a.Role == login.RoleOperate {
				names = append(names, a.Name)
			}
		}
		return err
	})
	return names, err
}

// ConfirmPerson checks the password of a form, and returns its user, or "" if none is needed. A wrong one is an
// AccessFault, and counts like a wrong login.
func (v *Visit) ConfirmPerson(f url.Values) (name string, err error) {
	if access.VisitorOf(v.Context).ByToken() {
		return "", Refusal{http.StatusForbidden, "error.forbidden", ""}
	}
	names, err := v.Confirmers()
	if err != nil || len(names) == 0 {
		return "", err
	}
	name = names[max(0, slices.Index(names, f.Get("you")))]
	if err := v.Site.Gate.Confirm(v.Request(), name, f.Get("yours")); err != nil {
		return "", PasswordFault(err)
	}
	return name, nil
}

// NeedsTLS is the fault of a visitor from whom no password is taken.
const NeedsTLS AccessFault = "login.needs_tls"

// PasswordFault turns the gate's refusal of a password into an AccessFault. Other errors stay as they are.
func PasswordFault(err error) error {
	switch {
	case errors.As(err, new(*access.TooManyTries)):
		return AccessFault("access.wait")
	case errors.Is(err, access.ErrBusy):
		return AccessFault("login.busy")
	case errors.Is(err, access.ErrWrongLogin):
		return AccessFault("access.not_yours")
	case errors.Is(err, access.ErrNeedsTLS):
		return NeedsTLS
	}
	return err
}
