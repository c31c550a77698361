package login

import "comanda/store/db"

// Token is the key of a program.
type Token struct {
	Name      string `json:"name"`
	Role      string `json:"role"`
	CreatedAt int64  `json:"created_at"`
	UsedAt    *int64 `json:"used_at"` // nil for never; to the minute
	Stale     bool   `json:"-"`       // its last use was so long ago that a use now is worth writing down

	HoldRefunds bool `json:"hold_refunds,omitempty"` // of the role send: the real refunds of its orders wait for a person

	Limits *Limits `json:"limits,omitempty"` // of the role limited
}

// Allowed is the token's role, with its limit if it has one.
func (t Token) Allowed() string {
	if t.Limits != nil {
		return RoleLimited + ": " + t.Limits.String()
	}
	if t.HoldRefunds {
		return t.Role + ", refunds wait"
	}
	return t.Role
}

const tokenColumns = `name, ` + SQLRole + `, created_at, used_at, coalesce(abs($1 - used_at) >= $2, TRUE), hold_refunds = 1, limits`

func scanToken(scan func(...any) error, t *Token) (err error) {
	var limits string
	if err := scan(&t.Name, &t.Role, &t.CreatedAt, &t.UsedAt, &t.Stale, &t.HoldRefunds, &limits); err != nil {
		return err
	}
	t.Limits, err = ReadLimits(limits)
	return err
}

const sqlToken = `SELECT ` + tokenColumns + ` FROM tokens WHERE secret = $3`

// Token finds a token by its SHA-256; false means that there is none.
func (tx *Tx) Token(secret [32]byte) (Token, bool, error) {
	return db.First(tx.sql, sqlToken, []any{tx.Now(), sessionSeen.Milliseconds(), secret[:]}, scanToken)
}

const sqlTokens = `SELECT ` + tokenColumns + ` FROM tokens ORDER BY name`

// Tokens lists all tokens by name.
func (tx *Tx) Tokens() ([]Token, error) {
	return db.Collect(tx.sql, sqlTokens, []any{tx.Now(), sessionSeen.Milliseconds()}, scanToken)
}

const sqlAddToken = `INSERT INTO tokens (name, role, secret, created_at, hold_refunds, limits)
	VALUES ($1, $2, $3, $4, CASE WHEN $5 THEN 1 ELSE 0 END, $6) ON CONFLICT (name) DO NOTHING`

// PutToken keeps a new token by its SHA-256. False means that the name is taken.
func (tx *Tx) PutToken(t Token, secret [32]byte, who string) (bool, error) {
	storedRole := t.Role
	if t.Limits != nil {
		storedRole = RoleMetrics
	}
	n, err := tx.sql.Exec(sqlAddToken, t.Name, storedRole, secret[:], tx.Now(), t.HoldRefunds, limitsColumn(t.Limits))
	if err != nil || n == 0 {
		return false, err
	}
	return true, tx.logChange(who, "token added", "token "+t.Name, t.Allowed())
}

const sqlRevokeToken = `DELETE FROM tokens WHERE name = $1`

// RevokeToken takes a token away. False means that there is none of that name.
func (tx *Tx) RevokeToken(name, who string) (bool, error) {
	n, err := tx.changeLogin(who, sqlRevokeToken, name)
	if err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "token revoked", "token "+name, "")
}

const sqlUseToken = `UPDATE tokens SET used_at = $2 WHERE name = $1`

// UseToken notes that a token is in use. On a disk that is nearly full it does nothing.
func (tx *Tx) UseToken(name string) error {
	if tx.db.Tight() {
		return nil
	}
	_, err := tx.sql.Exec(sqlUseToken, name, tx.Now())
	return err
}
