package settings

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

const cashiersPath = "/cashiers"

// cashiersView is the owner's page of the cashiers' logins.
type cashiersView struct {
	Cashiers []accountForm
	HasOwner bool // a cashier can be added only beside a user who may act
	Password *PasswordPrompt
}

func newCashiersView(accounts []store.Account, password *PasswordPrompt) cashiersView {
	view := cashiersView{Password: password}
	for _, a := range accounts {
		switch a.Role {
		case store.RoleCashier:
			view.Cashiers = append(view.Cashiers, accountForm{Name: a.Name, ChangedAt: a.ChangedAt, Password: password})
		case store.RoleOperate:
			view.HasOwner = true
		}
	}
	return view
}

// cashiers is GET /cashiers.
func (c *Pages) cashiers(v *page.Visit) error {
	var accounts []store.Account
	if err := v.View(func(tx *store.Tx) (err error) { accounts, err = tx.Accounts(); return err }); err != nil {
		return err
	}
	password, err := AskForPassword(v)
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "cashiers", page.Sheet{Body: newCashiersView(accounts, password)})
}

// changeCashier is POST /cashiers. The only role that it gives is that of a cashier.
func (c *Pages) changeCashier(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	f.Set("role", store.RoleCashier)
	return c.saveAccount(v, f, cashiersPath)
}
