package console

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/store"
)

// refuseAccess shows an accessFault above the forms of a page, and returns any other error.
func (v *visit) refuseAccess(page string, err error) error {
	if errors.Is(err, store.ErrNoOwner) {
		err = accessFault("access.owner_first")
	}
	if fault, ok := errors.AsType[accessFault](err); ok {
		return v.tell(page, &flash{Text: v.lang.say(string(fault)), Warn: true})
	}
	return err
}

// mayChangeAccess guards a change to an account, or to tokens if account is "".
func (c *Console) mayChangeAccess(v *visit, account string, f url.Values) error {
	you, err := v.confirmPerson(f)
	if err != nil || you == "" {
		return err
	}
	return v.view(func(tx *store.Tx) error {
		admin, _, err := tx.Account(access.Admin)
		if admin.Role == store.RoleOperate && you != access.Admin && you != account {
			return accessFault("access.only_admin")
		}
		return err
	})
}

var userRoles = []string{store.RoleOperate, store.RoleView, store.RoleCashier}

// accountChange is a form about one account.
type accountChange struct {
	do         string // "add", "password", "role" or "remove"
	name, role string
	seen       string // the account's ChangedAt as the form showed it
	password   string // hashed
}

// changeAccount is POST /settings/accounts.
func (c *Console) changeAccount(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	return c.saveAccount(v, f, "/sessions")
}

// saveAccount carries out a form about one account, and leads back to its page.
func (c *Console) saveAccount(v *visit, f url.Values, page string) error {
	change, err := c.readAccountChange(v, f)
	if err == nil {
		err = c.mayChangeAccess(v, change.name, f)
	}
	var notes []string
	if err == nil {
		notes, err = v.changeAccess(func(tx *store.Tx) error { return change.apply(tx, v.who()) })
	}
	if err != nil {
		return v.refuseAccess(page, err)
	}
	return v.tell(page, &flash{Text: v.lang.say("access.done."+change.do, "Name", change.name), Notes: notes})
}

func (c *Console) readAccountChange(v *visit, f url.Values) (a accountChange, err error) {
	a = accountChange{do: f.Get("do"), name: strings.ToLower(strings.TrimSpace(f.Get("name"))), role: f.Get("role"), seen: f.Get("seen")}
	byFile := slices.ContainsFunc(c.opt.Settings, func(s Setting) bool { return s.Name == "--admin-password-file" && s.Value != "" })
	switch {
	case !slices.Contains([]string{"add", "password", "role", "remove"}, a.do),
		(a.do == "add" || a.do == "role") && !slices.Contains(userRoles, a.role):
		return a, refusal{http.StatusBadRequest, "error.form", ""}
	case access.CheckName(a.name) != "":
		return a, accessFault("access.bad_name")
	case byFile && a.name == access.Admin:
		return a, accessFault("access.by_file")
	case a.do == "role" || a.do == "remove":
		return a, nil
	case access.CheckPassword(f.Get("password")) != "":
		return a, accessFault("access.bad_password")
	case f.Get("password") != f.Get("again"):
		return a, accessFault("access.differ")
	}
	if a.password, err = c.gate.Hash(v.Request().Context(), f.Get("password")); errors.Is(err, access.ErrBusy) {
		err = accessFault("login.busy")
	}
	return a, err
}

// apply makes the change. Its transaction fails if no account would be left that may act.
func (a accountChange) apply(tx *store.Tx, who string) error {
	was, exists, err := tx.Account(a.name)
	switch {
	case err != nil:
	case a.do == "add" && exists:
		err = accessFault("access.taken")
	case a.do == "add":
		err = tx.SetAccount(a.name, a.role, a.password, who)
	case !exists || a.seen != strconv.FormatInt(was.ChangedAt, 10):
		err = accessFault("access.changed")
	case a.do == "password":
		err = tx.SetAccount(a.name, was.Role, a.password, who)
	case a.do == "role":
		err = tx.SetRole(a.name, a.role, who)
	default:
		_, err = tx.RemoveAccount(a.name, who)
	}
	if err != nil {
		return err
	}
	left, err := tx.Accounts()
	if err == nil && !slices.ContainsFunc(left, func(a store.Account) bool { return a.Role == store.RoleOperate }) {
		return accessFault("access.last")
	}
	return err
}

// addToken is POST /settings/tokens. Only its own answer shows the token, which is kept nowhere.
func (c *Console) addToken(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	name, role := strings.ToLower(strings.TrimSpace(f.Get("name"))), f.Get("role")
	if !slices.Contains(userRoles, role) && role != store.RoleSend && role != store.RoleMetrics {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	if access.CheckName(name) != "" {
		return v.refuseAccess("/sessions", accessFault("access.bad_name"))
	}
	if err := c.mayChangeAccess(v, "", f); err != nil {
		return v.refuseAccess("/sessions", err)
	}
	token, secret := access.NewToken()
	notes, err := v.changeAccess(func(tx *store.Tx) error {
		added, err := tx.PutToken(store.Token{Name: name, Role: role, HoldRefunds: role == store.RoleSend && f.Has("hold")}, secret, v.who())
		if err == nil && !added {
			return accessFault("access.taken")
		}
		return err
	})
	if err != nil {
		return v.refuseAccess("/sessions", err)
	}
	return v.show(http.StatusOK, "token", sheet{Path: "/sessions", Body: map[string]any{"Name": name, "Role": role, "Token": token, "Notes": notes}})
}
