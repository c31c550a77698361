package settings

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

const cashiersPath = "/cashiers"

// loginsSheet is the owner's page of the cashiers' logins.
type loginsSheet struct {
	Cashiers []store.Account
	HasOwner bool // a cashier can be added only beside a user who may act
}

// cashiers is GET /cashiers.
func (c *Pages) cashiers(v *page.Visit) error {
	var accounts []store.Account
	if err := v.View(func(tx *store.Tx) (err error) { accounts, err = tx.Accounts(); return err }); err != nil {
		return err
	}
	var s loginsSheet
	for _, a := range accounts {
		switch a.Role {
		case store.RoleCashier:
			s.Cashiers = append(s.Cashiers, a)
		case store.RoleOperate:
			s.HasOwner = true
		}
	}
	return v.Show(http.StatusOK, "cashiers", page.Sheet{Body: s})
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
