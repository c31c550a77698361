package repair

import (
	"crypto/rand"
	"encoding/base64"
	"slices"

	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

const sqlLoggedAccess = `SELECT count(*) FILTER (WHERE action IN ('password set', 'role set')) > 0,
	count(*) FILTER (WHERE detail = 'role ` + login.RoleCashier + `' OR detail LIKE 'role ` + login.RoleLimited + `%') > 0
	FROM ` + login.LastAccessLines

// closeAccess keeps the logins required. A lost user or token can't enter, but the box itself asks for a password only while it
// has an owner. A lost cashier or limited login counts as one that was removed.
func (m *mender) closeAccess() error {
	logins := login.In(m.tx)
	users, err := logins.Accounts()
	if err != nil {
		return err
	}
	hasOwner := slices.ContainsFunc(users, func(a login.Account) bool { return a.Role == login.RoleOperate })
	ownerWasInLostCommit := m.NewestLost && m.request.HadOwner && !hasOwner
	lostUsers := m.Losses["accounts"] != nil || ownerWasInLostCommit
	lostTokens := m.Losses["tokens"] != nil
	if lostTokens {
		m.noteClosed("tokens")
	}
	if !lostUsers && !lostTokens {
		return nil
	}
	var hadUser, hadRestricted bool
	if _, err := m.sql.Find(sqlLoggedAccess, nil, &hadUser, &hadRestricted); err != nil {
		return err
	}
	hadUser = hadUser || m.request.HadOwner || m.Lost("operator_log")
	hadRestricted = hadRestricted || m.Lost("operator_log")

	if lostUsers && hadUser {
		m.noteClosed("users")
	}
	if lostUsers && hadUser && !hasOwner {
		if err := logins.SetAccount("admin", login.RoleOperate, unknownPassword(), m.request.Who); err != nil {
			return err
		}
	}

	local, err := logins.LocalLogin()
	if err != nil {
		return err
	}
	if hadRestricted && !local.HasRestricted() {
		return logins.RequireLocalLogin(m.request.Who)
	}
	return nil
}

// noteLostLogins follows closeAccess, which needs the log without these lines. It keeps the next repair from missing them again.
func (m *mender) noteLostLogins() error {
	subjects, err := db.Collect(m.sql, sqlMissingLogins, nil, db.ScanText)
	if err != nil {
		return err
	}
	return outbox.LogEach(m.tx, m.request.Who, outbox.LogLoginLost, subjects)
}

// unknownPassword is random bytes in the form of a password's hash, so that a login fails as with any wrong password.
func unknownPassword() string {
	random := make([]byte, 16+32)
	rand.Read(random) // it never fails
	encode := base64.RawStdEncoding.EncodeToString
	return "$argon2id$v=19$m=19456,t=2,p=1$" + encode(random[:16]) + "$" + encode(random[16:])
}
