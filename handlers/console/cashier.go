package console

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/access"
	"comanda/store"
)

// A cashier's first page, and the one page of the manual that a cashier may read.
const (
	tillPath   = "/till"
	tillManual = "sell"
)

func (c *Console) cashierRoutes() []access.Route {
	return []access.Route{
		c.route(http.MethodGet, "/manual/"+tillManual, access.TillView, func(v *visit) error { return v.showManual(tillManual) }),
		c.route(http.MethodGet, cashiersPath, access.Operate, c.cashiers),
		c.post(cashiersPath, c.changeCashier),
	}
}

// turnCashierAway leads a cashier from the console's front page to the till, and refuses any other page.
func (v *visit) turnCashierAway() error {
	if v.Request().URL.Path == "/" {
		return v.back(tillPath)
	}
	return v.refuse(refusal{http.StatusForbidden, "error.cashier", ""})
}

// landing is the page to show a user after the login. The browser may have been on an owner's page when a cashier logs in.
func (v *visit) landing(name, next string) string {
	var user store.Account
	_ = v.view(func(tx *store.Tx) (err error) { // on an error the gate still decides about next
		user, _, err = tx.Account(strings.ToLower(strings.TrimSpace(name)))
		return err
	})
	if user.Role == store.RoleCashier && !strings.HasPrefix(next, tillPath) {
		return tillPath
	}
	return next
}

// changeAccess runs a change of users or tokens. If that made the first cashier or removed the last, notes say what
// follows for the login.
func (v *visit) changeAccess(change func(*store.Tx) error) (notes []string, err error) {
	var before, after bool
	err = v.console.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) (err error) {
		if before, err = tx.HasCashier(); err != nil {
			return err
		}
		if access.VisitorOf(v.Context).ByCode && errors.Is(access.CodeBarred(tx), access.ErrCodeUsed) {
			return refusal{http.StatusConflict, "code.used", ""} // another visitor with the code was first
		}
		if err = change(tx); err == nil {
			after, err = tx.HasCashier()
		}
		return err
	})
	switch {
	case err != nil || before == after:
		return nil, err
	case after:
		return []string{v.lang.say("cashier.first"), v.lang.say("cashier.lost_password")}, nil
	case !v.console.gate.LoginRequired():
		return []string{v.lang.say("cashier.last")}, nil
	}
	return nil, nil
}

// settingsInForce are the settings of the process, with require-login on if a cashier has switched it on.
func (v *visit) settingsInForce() []Setting {
	all := slices.Clone(v.console.opt.Settings)
	for i, s := range all {
		if s.Name == "--require-login" && s.Value != "true" && v.console.gate.LoginRequired() {
			all[i].Value, all[i].Origin = "true", v.lang.say("cashier.origin")
		}
	}
	return all
}

// In reports whether the page belongs to a section of the navigation, such as "till".
func (s sheet) In(section string) bool { return strings.HasPrefix(s.Path, "/"+section) }
