package settings

import (
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/store/login"
	"comanda/store/outbox"
)

// localLoginCard shows whether this machine needs a login too.
type localLoginCard struct {
	State      string
	CanChange  bool // nothing overrules the choice
	IsOptional bool
	Password   *PasswordPrompt
}

func newLocalLoginCard(v *page.Visit, local login.LocalLogin, password *PasswordPrompt) *localLoginCard {
	cause := v.Site.Gate.LoginCause(local)
	card := &localLoginCard{State: v.Lang.Say("local_login.is.optional"), IsOptional: cause == "", Password: password}
	if cause != "" {
		card.State = v.Lang.Say("local_login.by." + string(cause))
	}
	local.Choice = login.LocalLoginOptional
	card.CanChange = v.Site.Gate.LoginCause(local) == ""
	return card
}

// readLocalLogin returns a form's choice, or "" if it has no such field.
func readLocalLogin(f url.Values) (string, error) {
	choice := f.Get("local_login")
	if !slices.Contains([]string{"", login.LocalLoginRequired, login.LocalLoginOptional}, choice) {
		return "", page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return choice, nil
}

// chooseLocalLogin is POST /settings/local-login.
func (c *Pages) chooseLocalLogin(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	choice, err := readLocalLogin(f)
	if err != nil {
		return err
	}
	if choice == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	you, err := confirmAccessChange(v, "", f)
	if err != nil {
		return refuseAccess(v, "/sessions", err)
	}
	_, err = changeAccess(v, func(tx *outbox.Tx) error { return login.In(tx).ChooseLocalLogin(choice, v.Who()) })
	if err != nil {
		return refuseAccess(v, "/sessions", err)
	}
	said := &page.Flash{Text: v.Lang.Say("local_login.saved")}
	if choice == login.LocalLoginRequired {
		c.stayLoggedIn(v, you, f.Get("yours"), said)
	}
	return v.Tell("/sessions", said)
}

// stayLoggedIn gives a session to a visitor who has needed none until now. If that fails, the login page comes next.
func (c *Pages) stayLoggedIn(v *page.Visit, name, password string, said *page.Flash) {
	if access.VisitorOf(v.Context).Account != "" {
		return
	}
	key, err := c.Gate.Login(v.Request(), name, password)
	if err != nil {
		return
	}
	v.SetCookie(access.Cookie(v.Request(), key))
	said.Reader = name
}

// closesOnSecret reports whether localhost is open, and would close if comanda got a secret.
func closesOnSecret(gate *access.Gate, local login.LocalLogin) bool {
	isOpen := gate.LoginCause(local) == ""
	local.HadSecret = true
	return isOpen && gate.LoginCause(local) != ""
}

// refuseLockOut returns a *setup.Refusal for a form that would close localhost while there is no user.
func refuseLockOut(v *page.Visit, form *setup.Form, f url.Values) error {
	if !form.AddsSecret(f) {
		return nil
	}
	return v.View(func(tx *outbox.Tx) error {
		local, err := login.In(tx).LocalLogin()
		if err != nil {
			return err
		}
		if closesOnSecret(v.Site.Gate, local) {
			return &setup.Refusal{Code: "user_first"}
		}
		return nil
	})
}
