package settings

import (
	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/store/login"
)

// sessionsView is the page of sessions, users and tokens.
type sessionsView struct {
	Idle, Life string // the times after which a session ends
	Sessions   []sessionRow
	Users      *usersCard // nil, like Tokens, unless the visitor may operate
	Tokens     *tokensCard
	LocalLogin *localLoginCard // also nil without any user or token
}

type sessionRow struct {
	ID              int64
	Account, Role   string
	IsOwn           bool // it is the one that shows this page
	Address, Agent  string
	BegunAt, UsedAt int64
}

type usersCard struct {
	Rows             []userRow
	NewRoles         []option // of a new user
	AsksLocalLogin   bool     // the new user is the first who may act
	ExplainsCashiers bool
	Password         *PasswordPrompt
}

// accountForm has what every form about one account needs.
type accountForm struct {
	Name      string
	ChangedAt int64
	Password  *PasswordPrompt
}

type userRow struct {
	accountForm
	Role   string
	Roles  []option // none for a limited user
	Limits *login.Limits
}

type tokensCard struct {
	Rows       []tokenRow
	NewRoles   []option // of a new token
	OffersHold bool     // the form asks whether a new token holds refunds
	Password   *PasswordPrompt
}

type tokenRow struct {
	Name, Role   string
	Limits       *login.Limits
	HoldsRefunds bool
	CreatedAt    int64
	UsedAt       int64 // 0 for never
}

func newSessionsView(v *page.Visit, s accessLists, password *PasswordPrompt) sessionsView {
	l := v.Lang
	you := access.VisitorOf(v.Context)
	view := sessionsView{Idle: l.Age(login.SessionIdle.Milliseconds()), Life: l.Age(login.SessionLife.Milliseconds())}
	for _, one := range s.sessions {
		view.Sessions = append(view.Sessions, sessionRow{
			ID:      one.ID,
			Account: one.Account,
			Role:    roleLabel(l, one.Role),
			IsOwn:   one.ID == you.Session,
			Address: one.Address,
			Agent:   one.Agent,
			BegunAt: one.BegunAt,
			UsedAt:  one.UsedAt,
		})
	}
	if you.MayOperate() {
		hasShop := !v.Uses.NoShop()
		view.Users = newUsersCard(l, s.accounts, hasShop, password)
		view.Tokens = newTokensCard(l, s.tokens, hasShop, password)
	}
	if len(s.accounts)+len(s.tokens) > 0 {
		view.LocalLogin = newLocalLoginCard(v, s.localLogin, password)
	}
	return view
}

func newUsersCard(l *page.Language, accounts []login.Account, hasShop bool, password *PasswordPrompt) *usersCard {
	card := &usersCard{ExplainsCashiers: hasShop, Password: password}
	for _, a := range accounts {
		roles := []string{login.RoleOperate, login.RoleView}
		if hasShop || a.Role == login.RoleCashier {
			roles = append(roles, login.RoleCashier)
		}
		if a.Limits != nil {
			roles = nil
		}
		card.Rows = append(card.Rows, userRow{
			accountForm: accountForm{Name: a.Name, ChangedAt: a.ChangedAt, Password: password},
			Role:        roleLabel(l, a.Role),
			Roles:       roleOptions(l, a.Role, roles...),
			Limits:      a.Limits,
		})
	}
	switch {
	case !hasOwner(accounts): // the first user has to be one who may act
		card.AsksLocalLogin = true
		card.NewRoles = roleOptions(l, "", login.RoleOperate)
	case hasShop:
		card.NewRoles = roleOptions(l, "", login.RoleCashier, login.RoleView, login.RoleOperate)
	default:
		card.NewRoles = roleOptions(l, "", login.RoleView, login.RoleOperate)
	}
	return card
}

func newTokensCard(l *page.Language, tokens []login.Token, hasShop bool, password *PasswordPrompt) *tokensCard {
	roles := []string{login.RoleView, login.RoleOperate}
	if hasShop {
		roles = append(roles, login.RoleSend, login.RoleCashier)
	}
	roles = append(roles, login.RoleMetrics)
	card := &tokensCard{NewRoles: roleOptions(l, "", roles...), OffersHold: hasShop, Password: password}
	for _, t := range tokens {
		row := tokenRow{Name: t.Name, Role: roleLabel(l, t.Role), Limits: t.Limits, HoldsRefunds: t.HoldRefunds, CreatedAt: t.CreatedAt}
		if t.UsedAt != nil {
			row.UsedAt = *t.UsedAt
		}
		card.Rows = append(card.Rows, row)
	}
	return card
}

func roleLabel(l *page.Language, role string) string { return l.Say("role." + role) }

func roleOptions(l *page.Language, chosen string, roles ...string) (all []option) {
	for _, role := range roles {
		all = append(all, option{Value: role, Label: roleLabel(l, role), IsSelected: role == chosen})
	}
	return all
}

// tokenView shows a new token, once.
type tokenView struct {
	Name, Role, Token string
	Notes             []string
}
