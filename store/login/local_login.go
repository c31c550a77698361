package login

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// The owner's choices for requests from the server's own machine. No program can tell those from the requests of a reverse
// proxy that adds no header.
const (
	LocalLoginRequired = "required"
	LocalLoginOptional = "optional"
)

// Subjects in the operator log.
const (
	LocalLoginSubject = "local login" // of the choices, whose last one holds
	ClosedSubject     = "localhost"   // of the line of CloseLocalhost
)

// LocalLogin is what the database says about a login for requests from this machine.
type LocalLogin struct {
	Choice     string // LocalLoginRequired, LocalLoginOptional, or "" before the first
	HasCashier bool
	HasLimited bool // a limited user or token
	HadSecret  bool // there has been a user or a token, or CloseLocalhost was called
}

// LocalLoginSettings is what a server's settings say about that login.
type LocalLoginSettings struct {
	Required  bool `json:"require_login,omitempty"`  // require-login is true
	Optional  bool `json:"login_optional,omitempty"` // require-login is given, and false
	HasSecret bool `json:"has_secret,omitempty"`
}

// LoginCause is the reason for which this machine needs a login. It is "" if it needs none.
type LoginCause string

// The causes.
const (
	ByCashier  LoginCause = "cashier"
	ByLimits   LoginCause = "limits"
	ByFlag     LoginCause = "flag"
	ByChoice   LoginCause = "choice"
	BySettings LoginCause = "settings"
	ByDatabase LoginCause = "database"
)

// Cause is the rule for the login at localhost. A cashier and a limited login overrule the owner, since they would gain
// rights by showing no credentials.
func (l LocalLogin) Cause(s LocalLoginSettings) LoginCause {
	switch {
	case l.HasCashier:
		return ByCashier
	case l.HasLimited:
		return ByLimits
	case s.Required:
		return ByFlag
	case l.Choice == LocalLoginRequired:
		return ByChoice
	case s.Optional, l.Choice == LocalLoginOptional:
		return ""
	case s.HasSecret:
		return BySettings
	case l.HadSecret:
		return ByDatabase
	}
	return ""
}

// Text completes "a login is". It is "" for no cause.
func (c LoginCause) Text() string {
	if c == "" {
		return ""
	}
	return "required at this machine too, " + map[LoginCause]string{
		ByCashier:  "because the shop has a cashier",
		ByLimits:   "because a user or a token is limited",
		ByFlag:     "by require-login",
		ByChoice:   "until `comanda passwd --local-login optional`",
		BySettings: "because the settings have a source, a secret or an effect that moves money",
		ByDatabase: "because the database has had a user, a token or an effect with a secret",
	}[c]
}

// Describe is the text of the cause. Without one it says that the owner has opened localhost, or is "" if there is nothing to lose.
func (l LocalLogin) Describe(s LocalLoginSettings) string {
	if l.Cause(s) == "" && (s.HasSecret || l.HadSecret) {
		return "not required at this machine, by require-login=false or `comanda passwd --local-login optional`"
	}
	return l.Cause(s).Text()
}

// HasRestricted reports whether there is a cashier or a limited login.
func (l LocalLogin) HasRestricted() bool { return l.HasCashier || l.HasLimited }

// SQLLocalLogin gives the fields of LocalLogin in their order, by operator_log_subject.
const SQLLocalLogin = `SELECT coalesce((SELECT detail FROM operator_log WHERE subject = '` + LocalLoginSubject + `'
		ORDER BY ` + db.Sorted + `id DESC LIMIT 1), ''), ` + hasCashier + `,
	EXISTS (SELECT 1 FROM accounts WHERE limits <> '') OR EXISTS (SELECT 1 FROM tokens WHERE limits <> ''),
	EXISTS (SELECT 1 FROM accounts) OR EXISTS (SELECT 1 FROM tokens)
		OR EXISTS (SELECT 1 FROM operator_log WHERE ` + changesAccount + `)
		OR EXISTS (SELECT 1 FROM operator_log WHERE ` + changesToken + `)
		OR EXISTS (SELECT 1 FROM operator_log WHERE subject = '` + ClosedSubject + `')`

// LocalLogin reads the database's side of the rule.
func (tx *Tx) LocalLogin() (l LocalLogin, err error) {
	_, err = tx.sql.Find(SQLLocalLogin, nil, &l.Choice, &l.HasCashier, &l.HasLimited, &l.HadSecret)
	return l, err
}

// ChooseLocalLogin stores LocalLoginRequired or LocalLoginOptional.
func (tx *Tx) ChooseLocalLogin(choice, who string) error {
	if choice != LocalLoginRequired && choice != LocalLoginOptional {
		return db.Refuse("a local login is %s or %s, not %.50q", LocalLoginRequired, LocalLoginOptional, choice)
	}
	return tx.Log(who, "chosen", LocalLoginSubject, choice)
}

// RequireLocalLogin stores LocalLoginRequired, unless that is the choice already.
func (tx *Tx) RequireLocalLogin(who string) error {
	local, err := tx.LocalLogin()
	if err != nil {
		return err
	}
	if local.Choice == LocalLoginRequired {
		return nil
	}
	return tx.ChooseLocalLogin(LocalLoginRequired, who)
}

// CloseLocalhost has the effect on localhost of a user who has been removed. It stands for a secret that a server can't see:
// another process's, or a login in a database that this one has replaced.
func (tx *Tx) CloseLocalhost(who string) error {
	local, err := tx.LocalLogin()
	if err != nil {
		return err
	}
	if local.HadSecret {
		return nil
	}
	return tx.LogAct(outbox.OperatorAction{Who: who, Action: "secret noted", Subject: ClosedSubject})
}

// changeLogin runs a statement that may remove the last cashier or limited login, and returns its count of rows. Localhost then
// stays closed, or an earlier choice of the owner would give that login's holder all rights.
func (tx *Tx) changeLogin(who, statement string, args ...any) (int64, error) {
	before, err := tx.LocalLogin()
	if err != nil {
		return 0, err
	}
	n, err := tx.sql.Exec(statement, args...)
	if err != nil {
		return 0, err
	}
	after, err := tx.LocalLogin()
	if err != nil {
		return 0, err
	}
	if before.HasRestricted() && !after.HasRestricted() {
		return n, tx.RequireLocalLogin(who)
	}
	return n, nil
}
