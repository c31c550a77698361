package login

import (
	"encoding/json"
	"fmt"
	"strings"

	"comanda/schema/till"
	"comanda/store/db"
)

// Seller is a user who may sell, or a token of the role cashier.
type Seller struct {
	till.Cashier
	IsOwner   bool
	HasPIN    bool
	PINLocked bool
	Rights    till.Rights
}

const sqlSellers = `SELECT FALSE, name, role, rights, pin <> '', pin_penalty > $1 FROM accounts WHERE role IN ('operate', 'cashier')
	UNION ALL SELECT TRUE, name, role, rights, FALSE, FALSE FROM tokens WHERE role = 'cashier' ORDER BY 1, 2`

// Sellers lists the users by name, and then the tokens.
func (tx *Tx) Sellers() ([]Seller, error) {
	return db.Collect(tx.sql, sqlSellers, []any{mostPenalty}, func(scan func(...any) error, s *Seller) (err error) {
		var role, stored string
		if err := scan(&s.IsToken, &s.Name, &role, &stored, &s.HasPIN, &s.PINLocked); err != nil {
			return err
		}
		s.IsOwner = role == RoleOperate
		s.Rights, err = rightsOfRole(role, stored)
		return err
	})
}

const (
	sqlUserRights  = `SELECT role, rights FROM accounts WHERE name = $1`
	sqlTokenRights = `SELECT role, rights FROM tokens WHERE name = $1`
)

// RightsOf returns a cashier's rights. An owner who has come in by her PIN has all, and a user or a token that is gone has none.
func RightsOf(tx *Tx, c till.Cashier) (till.Rights, error) {
	query := sqlUserRights
	if c.IsToken {
		query = sqlTokenRights
	}
	var role, stored string
	if _, err := tx.sql.Find(query, []any{c.Name}, &role, &stored); err != nil {
		return till.Rights{}, err
	}
	return rightsOfRole(role, stored)
}

// HasLogin reports whether a name, as the till's journal writes it, is that of a user or a token.
func HasLogin(tx *Tx, who string) (bool, error) {
	query := sqlUserRights
	name, isToken := strings.CutPrefix(who, "token ")
	if isToken {
		query = sqlTokenRights
	}
	return tx.sql.Find(query, []any{name}, new(string), new(string))
}

func rightsOfRole(role, stored string) (rights till.Rights, err error) {
	switch {
	case role == RoleOperate:
		return till.OwnerRights(), nil
	case role != RoleCashier:
		return till.Rights{}, nil
	case stored == "":
		return till.DefaultRights(), nil
	}
	if err := json.Unmarshal([]byte(stored), &rights); err != nil {
		return till.Rights{}, fmt.Errorf("read a cashier's rights: %w", err)
	}
	return rights, nil
}

const (
	sqlSetUserRights  = `UPDATE accounts SET rights = $2 WHERE name = $1 AND role = 'cashier'`
	sqlSetTokenRights = `UPDATE tokens SET rights = $2 WHERE name = $1 AND role = 'cashier'`
)

// SetRights sets the rights of a user or a token of the role cashier. False means that there is none of that name.
func (tx *Tx) SetRights(c till.Cashier, rights till.Rights, who string) (bool, error) {
	stored, err := json.Marshal(rights)
	if err != nil {
		return false, err
	}
	statement := sqlSetUserRights
	if c.IsToken {
		statement = sqlSetTokenRights
	}
	n, err := tx.sql.Exec(statement, c.Name, string(stored))
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	return true, tx.Log(who, RightsSet, subjectOf(c), string(stored))
}

// subjectOf is how the operator log names a user or a token.
func subjectOf(c till.Cashier) string {
	if c.IsToken {
		return "token " + c.Name
	}
	return "account " + c.Name
}
