package settings

import (
	"net/http"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

const cashiersPath = "/cashiers"

// cashiers is GET /cashiers.
func (c *Pages) cashiers(v *page.Visit) error {
	var accounts []login.Account
	var sellers []login.Seller
	err := v.View(func(tx *outbox.Tx) error {
		return tx.Together(db.Into(&accounts, login.In(tx).Accounts), db.Into(&sellers, login.In(tx).Sellers))
	})
	if err != nil {
		return err
	}
	password, err := AskForPassword(v)
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "cashiers", page.Sheet{Body: newCashiersView(v.Lang, accounts, sellers, password)})
}

// changeCashier is POST /cashiers. The only role that it gives is that of a cashier.
func (c *Pages) changeCashier(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	f.Set("role", login.RoleCashier)
	return c.saveAccount(v, f, cashiersPath)
}

// setPIN is POST /cashiers/pin. It asks for the password, or a cashier at the owner's open browser could give herself the PIN
// that approves.
func (c *Pages) setPIN(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	name := f.Get("user")
	removes := f.Get("do") == "remove"
	if access.CheckName(name) != "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	if !removes && !access.IsGoodPIN(f.Get("pin")) {
		return refuseAccess(v, cashiersPath, page.AccessFault("pin.bad"))
	}
	if err := c.mayChangeAccess(v, name, f); err != nil {
		return refuseAccess(v, cashiersPath, err)
	}
	var hash string
	if !removes {
		hash, err = c.Gate.Hash(v.Request(), f.Get("pin"))
	}
	if err != nil {
		return refuseAccess(v, cashiersPath, page.PasswordFault(err))
	}
	done := v.Lang.Say("pin.done.set", "Name", name)
	if removes {
		done = v.Lang.Say("pin.done.removed", "Name", name)
	}
	return changeSeller(v, done, func(tx *outbox.Tx) (bool, error) { return login.In(tx).SetPIN(name, hash, v.Who()) })
}

// setRights is POST /cashiers/rights.
func (c *Pages) setRights(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	cashier := till.Cashier{Name: f.Get("user")}
	if f.Has("token") {
		cashier = till.Cashier{Name: f.Get("token"), IsToken: true}
	}
	if access.CheckName(cashier.Name) != "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	rights, err := till.ReadRights(page.ReadPercent(f.Get("max_discount")), f["granted"])
	if err != nil {
		return refuseAccess(v, cashiersPath, page.AccessFault("rights.bad"))
	}
	done := v.Lang.Say("rights.done", "Name", cashier.Name)
	return changeSeller(v, done, func(tx *outbox.Tx) (bool, error) { return login.In(tx).SetRights(cashier, rights, v.Who()) })
}

// changeSeller runs a change that reports whether its user or token still exists, and leads back to the page.
func changeSeller(v *page.Visit, done string, change func(*outbox.Tx) (bool, error)) error {
	var exists bool
	err := v.Site.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		exists, err = change(tx)
		return err
	})
	if err != nil {
		return err
	}
	if !exists {
		return refuseAccess(v, cashiersPath, page.AccessFault("access.changed"))
	}
	return v.Done(cashiersPath, done)
}
