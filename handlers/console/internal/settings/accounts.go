package settings

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// refuseAccess shows a page.AccessFault above the forms of a page, and returns any other error.
func refuseAccess(v *page.Visit, back string, err error) error {
	if errors.Is(err, login.ErrNoOwner) {
		err = page.AccessFault("access.owner_first")
	}
	if fault, ok := errors.AsType[page.AccessFault](err); ok {
		return v.Tell(back, &page.Flash{Text: v.Lang.Say(string(fault)), Warn: true})
	}
	return err
}

// mayChangeAccess guards a change to an account, or to tokens if account is "".
func (c *Pages) mayChangeAccess(v *page.Visit, account string, f url.Values) error {
	_, err := confirmAccessChange(v, account, f)
	return err
}

// confirmAccessChange is mayChangeAccess, and returns the user whose password was given, or "" if none is needed.
func confirmAccessChange(v *page.Visit, account string, f url.Values) (you string, err error) {
	you, err = v.ConfirmPerson(f)
	if err != nil || you == "" {
		return "", err
	}
	return you, v.View(func(tx *outbox.Tx) error {
		admin, _, err := login.In(tx).Account(access.Admin)
		if admin.Role == login.RoleOperate && you != access.Admin && you != account {
			return page.AccessFault("access.only_admin")
		}
		return err
	})
}

var userRoles = []string{login.RoleOperate, login.RoleView, login.RoleCashier}

// AccountChange is a form about one account.
type AccountChange struct {
	do         string // "add", "password", "role" or "remove"
	Name, role string
	seen       string // the account's ChangedAt as the form showed it
	Password   string // hashed
	localLogin string // the choice that comes with the first user who may act, or ""
}

// changeAccount is POST /settings/accounts.
func (c *Pages) changeAccount(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	return c.saveAccount(v, f, "/sessions")
}

// saveAccount carries out a form about one account, and leads back to its page.
func (c *Pages) saveAccount(v *page.Visit, f url.Values, back string) error {
	change, err := c.ReadAccountChange(v, f)
	if err == nil {
		err = c.mayChangeAccess(v, change.Name, f)
	}
	var notes []string
	if err == nil {
		notes, err = changeAccess(v, func(tx *outbox.Tx) error { return change.apply(tx, v.Who()) })
	}
	if err != nil {
		return refuseAccess(v, back, err)
	}
	said := &page.Flash{Text: v.Lang.Say("access.done."+change.do, "Name", change.Name), Notes: notes}
	isOwnAccount := change.Name == access.VisitorOf(v.Context).Account
	said.EndsLogin = isOwnAccount && (change.do == "password" || change.do == "remove")
	if change.do == "add" && change.role == login.RoleOperate && c.Gate.LoginRequired() {
		c.stayLoggedIn(v, change.Name, f.Get("password"), said)
	}
	return v.Tell(back, said)
}

// ReadAccountChange checks a form about one account, and hashes its password.
func (c *Pages) ReadAccountChange(v *page.Visit, f url.Values) (a AccountChange, err error) {
	a = AccountChange{do: f.Get("do"), Name: strings.ToLower(strings.TrimSpace(f.Get("name"))), role: f.Get("role"), seen: f.Get("seen")}
	a.localLogin, err = readLocalLogin(f)
	if err != nil {
		return a, err
	}
	byFile := slices.ContainsFunc(c.Settings, func(s page.Setting) bool { return s.Name == "--admin-password-file" && s.Value != "" })
	switch {
	case !slices.Contains([]string{"add", "password", "role", "remove"}, a.do),
		(a.do == "add" || a.do == "role") && !slices.Contains(userRoles, a.role):
		return a, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	case access.CheckName(a.Name) != "":
		return a, page.AccessFault("access.bad_name")
	case byFile && a.Name == access.Admin:
		return a, page.AccessFault("access.by_file")
	case a.do == "role" || a.do == "remove":
		return a, nil
	case access.CheckPassword(f.Get("password")) != "":
		return a, page.AccessFault("access.bad_password")
	case f.Get("password") != f.Get("again"):
		return a, page.AccessFault("access.differ")
	}
	a.Password, err = c.Gate.Hash(v.Request(), f.Get("password"))
	return a, page.PasswordFault(err)
}

// apply makes the change. Its transaction fails if no account would be left that may act.
func (a AccountChange) apply(tx *outbox.Tx, who string) error {
	was, exists, err := login.In(tx).Account(a.Name)
	switch {
	case err != nil:
	case a.do == "add" && exists:
		err = page.AccessFault("access.taken")
	case a.do == "add":
		err = a.add(tx, who)
	case !exists || a.seen != strconv.FormatInt(was.ChangedAt, 10):
		err = page.AccessFault("access.changed")
	case a.do == "password":
		err = login.In(tx).PutAccount(login.Account{Name: a.Name, Role: was.Role, Password: a.Password, Limits: was.Limits}, who)
	case a.do == "role" && was.Limits != nil:
		err = page.AccessFault("access.limited")
	case a.do == "role":
		err = login.In(tx).SetRole(a.Name, a.role, who)
	default:
		_, err = login.In(tx).RemoveAccount(a.Name, who)
	}
	if err != nil {
		return err
	}
	left, err := login.In(tx).Accounts()
	if err != nil {
		return err
	}
	if !hasOwner(left) {
		return page.AccessFault("access.last")
	}
	return nil
}

// add makes the user. Only the first one who may act brings a choice for this machine, since a later form has other guards.
func (a AccountChange) add(tx *outbox.Tx, who string) error {
	before, err := login.In(tx).Accounts()
	if err != nil {
		return err
	}
	if err := login.In(tx).SetAccount(a.Name, a.role, a.Password, who); err != nil {
		return err
	}
	if a.localLogin == "" || hasOwner(before) {
		return nil
	}
	return login.In(tx).ChooseLocalLogin(a.localLogin, who)
}

func hasOwner(accounts []login.Account) bool {
	return slices.ContainsFunc(accounts, func(a login.Account) bool { return a.Role == login.RoleOperate })
}

// addToken is POST /settings/tokens. Only its own answer shows the token, which is kept nowhere.
func (c *Pages) addToken(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	name, role := strings.ToLower(strings.TrimSpace(f.Get("name"))), f.Get("role")
	if !slices.Contains(userRoles, role) && role != login.RoleSend && role != login.RoleMetrics {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	if access.CheckName(name) != "" {
		return refuseAccess(v, "/sessions", page.AccessFault("access.bad_name"))
	}
	if err := c.mayChangeAccess(v, "", f); err != nil {
		return refuseAccess(v, "/sessions", err)
	}
	token, secret := access.NewToken()
	notes, err := changeAccess(v, func(tx *outbox.Tx) error {
		added, err := login.In(tx).PutToken(login.Token{Name: name, Role: role, HoldRefunds: role == login.RoleSend && !f.Has("no_hold")}, secret, v.Who())
		if err == nil && !added {
			return page.AccessFault("access.taken")
		}
		return err
	})
	if err != nil {
		return refuseAccess(v, "/sessions", err)
	}
	view := tokenView{Name: name, Role: roleLabel(v.Lang, role), Token: token, Notes: notes}
	return v.Show(http.StatusOK, "token", page.Sheet{Path: "/sessions", Body: view})
}

// changeAccess runs a change of users or tokens. It refuses one that would close localhost while nobody can log in. The notes
// say what the first cashier means for the login.
func changeAccess(v *page.Visit, change func(*outbox.Tx) error) (notes []string, err error) {
	var before, after login.LocalLogin
	err = v.Site.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		if before, err = login.In(tx).LocalLogin(); err != nil {
			return err
		}
		if access.VisitorOf(v.Context).ByCode && errors.Is(access.CodeBarred(tx), access.ErrCodeUsed) {
			return page.Refusal{Status: http.StatusConflict, Word: "code.used"} // another visitor with the code was first
		}
		if err := change(tx); err != nil {
			return err
		}
		var users []login.Account
		if err := tx.Together(db.Into(&after, login.In(tx).LocalLogin), db.Into(&users, login.In(tx).Accounts)); err != nil {
			return err
		}
		closes := v.Site.Gate.LoginCause(before) == "" && v.Site.Gate.LoginCause(after) != ""
		if closes && !hasOwner(users) {
			return page.AccessFault("local_login.user_first")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if after.HasCashier && !before.HasCashier {
		notes = []string{v.Lang.Say("cashier.first"), v.Lang.Say("cashier.lost_password")}
	}
	return notes, nil
}
