package settings

import (
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/login"
)

// cashiersView is the owner's page of those who sell: their logins, PINs and rights.
type cashiersView struct {
	Cashiers []cashierRow
	Owners   []pinForm // a cashier can be added only beside one
	Tokens   []rightsForm
	Password *PasswordPrompt

	NobodyApproves bool // a cashier is limited, and no owner has a PIN that works
}

type cashierRow struct {
	accountForm
	PIN    pinForm
	Rights rightsForm
}

type pinForm struct {
	Name     string
	State    string
	HasPIN   bool
	IsLocked bool
	Password *PasswordPrompt
}

type rightsForm struct {
	Field       string // "user" or "token"
	Name        string
	Summary     string
	MaxDiscount string
	Choices     []option
}

func newCashiersView(l *page.Language, accounts []login.Account, sellers []login.Seller, password *PasswordPrompt) cashiersView {
	view := cashiersView{Password: password}
	changedAt := map[string]int64{}
	for _, a := range accounts {
		changedAt[a.Name] = a.ChangedAt
	}
	var hasLimits, hasApprover bool
	for _, s := range sellers {
		switch {
		case s.IsToken:
			view.Tokens = append(view.Tokens, newRightsForm(l, s))
		case s.IsOwner:
			view.Owners = append(view.Owners, newPINForm(l, s, password))
			hasApprover = hasApprover || (s.HasPIN && !s.PINLocked)
		default:
			view.Cashiers = append(view.Cashiers, cashierRow{
				accountForm: accountForm{Name: s.Name, ChangedAt: changedAt[s.Name], Password: password},
				PIN:         newPINForm(l, s, password),
				Rights:      newRightsForm(l, s),
			})
			hasLimits = hasLimits || isLimited(s.Rights)
		}
	}
	view.NobodyApproves = hasLimits && !hasApprover
	return view
}

// isLimited reports whether the owner has taken one of the default rights away.
func isLimited(r till.Rights) bool {
	usual := till.DefaultRights()
	return usual.MaxDiscount.Above(r.MaxDiscount) || usual.Granted&^r.Granted != 0
}

func newPINForm(l *page.Language, s login.Seller, password *PasswordPrompt) pinForm {
	form := pinForm{Name: s.Name, State: l.Say("pin.state.none"), HasPIN: s.HasPIN, IsLocked: s.PINLocked, Password: password}
	if s.PINLocked {
		form.State = l.Say("pin.state.locked")
	} else if s.HasPIN {
		form.State = l.Say("pin.state.set")
	}
	return form
}

func newRightsForm(l *page.Language, s login.Seller) rightsForm {
	form := rightsForm{Field: "user", Name: s.Name, MaxDiscount: l.Decimal(s.Rights.MaxDiscount.String())}
	if s.IsToken {
		form.Field = "token"
	}
	summary := []string{l.Say("rights.discount_up_to", "Percent", form.MaxDiscount)}
	for _, name := range till.Grantable.Names() {
		choice := option{Value: name, Label: l.Say("till.right." + name), IsSelected: slices.Contains(s.Rights.Granted.Names(), name)}
		form.Choices = append(form.Choices, choice)
		if choice.IsSelected {
			summary = append(summary, choice.Label)
		}
	}
	form.Summary = strings.Join(summary, " · ")
	return form
}
