package login

import (
	"context"
	"database/sql"
	"strings"

	"comanda/store/db"
	"comanda/store/db/postgres"
)

// The roles of accounts and tokens: view, view and act, or use the till alone. A token may instead be for sending orders
// alone, or for reading the metrics alone.
const (
	RoleView    = "view"
	RoleOperate = "operate"
	RoleCashier = "cashier"
	RoleSend    = "send"
	RoleMetrics = "metrics"
)

// Account is a person who may log in.
type Account struct {
	Name      string `json:"name"`
	Role      string `json:"role"`
	Password  string `json:"-"` // argon2id, as a PHC string
	CreatedAt int64  `json:"created_at"`
	ChangedAt int64  `json:"changed_at"`

	Limits *Limits `json:"limits,omitempty"` // of the role limited, whose Password has a mark: see PasswordHash
}

const accountColumns = `name, ` + SQLRole + `, password, created_at, changed_at, limits`

func scanAccount(scan func(...any) error, a *Account) (err error) {
	var limits string
	if err := scan(&a.Name, &a.Role, &a.Password, &a.CreatedAt, &a.ChangedAt, &limits); err != nil {
		return err
	}
	a.Limits, err = ReadLimits(limits)
	return err
}

const sqlAccount = `SELECT ` + accountColumns + ` FROM accounts WHERE name = $1`

// Account returns an account; false means that there is none of that name.
func (tx *Tx) Account(name string) (Account, bool, error) {
	return db.First(tx.sql, sqlAccount, []any{name}, scanAccount)
}

const sqlAccounts = `SELECT ` + accountColumns + ` FROM accounts ORDER BY name`

// Accounts lists all accounts by name.
func (tx *Tx) Accounts() ([]Account, error) {
	return db.Collect(tx.sql, sqlAccounts, nil, scanAccount)
}

const (
	sqlSetAccount = `INSERT INTO accounts (name, role, password, created_at, changed_at, limits) VALUES ($1, $2, $3, $4, $4, $5)
	ON CONFLICT (name) DO UPDATE SET role = excluded.role, password = excluded.password, changed_at = excluded.changed_at,
	limits = excluded.limits`
	sqlEndAccountSessions = `DELETE FROM sessions WHERE account = $1`
)

// SetAccount makes an account or gives it another password and role, and ends its sessions and its PIN. Like SetRole,
// RemoveAccount and PutToken it may return ErrNoOwner.
func (tx *Tx) SetAccount(name, role, password, who string) error {
	return tx.PutAccount(Account{Name: name, Role: role, Password: password}, who)
}

// PutAccount is SetAccount for a user who may have Limits. With them, the role is RoleLimited.
func (tx *Tx) PutAccount(a Account, who string) error {
	storedRole, password := a.Role, a.Password
	if a.Limits != nil {
		a.Role = RoleLimited
		storedRole = RoleView
		password = strings.Replace(a.PasswordHash(), plainHash, limitedHash, 1)
	}
	if _, err := tx.changeLogin(who, sqlSetAccount, a.Name, storedRole, password, tx.Now(), limitsColumn(a.Limits)); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlEndAccountSessions, a.Name); err != nil {
		return err
	}
	if err := tx.endTillAccess(a.Name); err != nil {
		return err
	}
	return tx.logChange(who, "password set", "account "+a.Name, a.Role)
}

const sqlSetRole = `UPDATE accounts SET role = $2 WHERE name = $1 AND role <> $2`

// SetRole gives an account another role. Its logins go on with that role, and its PIN ends.
func (tx *Tx) SetRole(name, role, who string) error {
	n, err := tx.changeLogin(who, sqlSetRole, name, role)
	if err != nil || n == 0 {
		return err
	}
	if err := tx.endTillAccess(name); err != nil {
		return err
	}
	return tx.logChange(who, "role set", "account "+name, role)
}

const sqlRemoveAccount = `DELETE FROM accounts WHERE name = $1`

// RemoveAccount takes an account away, and its sessions with it. False means that there was none.
func (tx *Tx) RemoveAccount(name, who string) (bool, error) {
	if _, err := tx.sql.Exec(sqlEndAccountSessions, name); err != nil {
		return false, err
	}
	if err := tx.endTillAccess(name); err != nil {
		return false, err
	}
	n, err := tx.changeLogin(who, sqlRemoveAccount, name)
	if err != nil || n == 0 {
		return false, err
	}
	return true, tx.logChange(who, "account removed", "account "+name, "")
}

const (
	sqlKnowsAccounts = `SELECT /*SQLite*/ EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'accounts')
	/*PostgreSQL to_regclass('accounts') IS NOT NULL AND to_regclass('schema_steps') IS NOT NULL*/`
	sqlHasAccounts = `SELECT EXISTS (SELECT 1 FROM accounts)`
)

// HasAccounts reports whether the file at path, if there is one, has an account. It makes no file and migrates none. It
// returns ErrRefused as Open does.
func HasAccounts(ctx context.Context, path string) (has bool, err error) {
	return askUnopened(ctx, path, sqlHasAccounts)
}

// askUnopened asks a question about users or tokens. The answer is false for a database that has no tables for them.
func askUnopened(ctx context.Context, path, question string) (has bool, err error) {
	ask := func(db *sql.DB) error {
		if err := db.QueryRowContext(ctx, sqlKnowsAccounts).Scan(&has); err != nil || !has {
			return err
		}
		return db.QueryRowContext(ctx, question).Scan(&has)
	}
	if postgres.IsURL(path) {
		err = db.ReadServerAsItIs(path, ask)
	} else {
		err = db.ReadAsItIs(ctx, path, ask)
	}
	return has, err
}
