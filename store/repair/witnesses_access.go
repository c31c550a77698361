package repair

import (
	"comanda/store/backup"
	"comanda/store/login"
	"comanda/store/outbox"
)

// A user or a token that is older than its lines in the operator log is lost: its present password is not known. A log that
// has lost lines still proves that a row is older than one of them, but not what its last change was.
const (
	lastOfUser  = ` FROM operator_log WHERE subject = 'account ' || accounts.name AND action IN `
	lastOfToken = ` FROM operator_log WHERE subject = 'token ' || tokens.name AND action IN `
	newest      = ` ORDER BY id DESC LIMIT 1)`

	userIsOlder = `(SELECT at > accounts.changed_at` + lastOfUser + `('password set')` + newest
	userDiffers = `((SELECT at <> accounts.changed_at` + lastOfUser + `('password set')` + newest + `
	OR (SELECT detail <> 'role ' || ` + login.SQLRole + lastOfUser + `('password set', 'role set')` + newest + `
	OR (SELECT action = '` + login.RightsSet + `' AND detail <> accounts.rights` + lastOfUser + `('` + login.RightsSet + `', 'account removed', '` + outbox.LoginLost + `')` + newest + `
	OR pin <> '' AND (SELECT action <> '` + login.PINSet + `'` + lastOfUser + `('` + login.PINSet + `', '` + login.PINRemoved + `', 'password set', 'role set')` + newest + `)`

	tokenIsOlder = `(SELECT at > tokens.created_at` + lastOfToken + `('token added')` + newest
	tokenDiffers = `((SELECT at <> tokens.created_at` + lastOfToken + `('token added')` + newest + `
	OR (SELECT action = '` + login.RightsSet + `' AND detail <> tokens.rights` + lastOfToken + `('` + login.RightsSet + `', 'token added')` + newest + `)`

	isMissingUser  = `action IN ('password set', 'role set') AND subject NOT IN (SELECT 'account ' || name FROM accounts)`
	isMissingToken = `action = 'token added' AND subject NOT IN (SELECT 'token ' || name FROM tokens)`

	sqlMissingUsers  = `SELECT substr(subject, length('account ') + 1) FROM ` + login.LastAccessLines + ` WHERE ` + isMissingUser
	sqlMissingTokens = `SELECT substr(subject, length('token ') + 1) FROM ` + login.LastAccessLines + ` WHERE ` + isMissingToken
	sqlMissingLogins = `SELECT subject FROM ` + login.LastAccessLines + ` WHERE ` + isMissingUser + ` OR ` + isMissingToken

	sqlOwnerIsGone = `SELECT '' WHERE NOT EXISTS (SELECT 1 FROM accounts WHERE role = '` + login.RoleOperate + `') AND NOT (` + login.SQLHasRemovedOwner + `)`
)

// compareAccess deletes the outdated users and tokens first, so that they count among the missing ones.
func (m *mender) compareAccess() error {
	hasLog := !m.Lost("operator_log")
	dropOutdated := []string{`DELETE FROM accounts WHERE ` + userIsOlder, `DELETE FROM tokens WHERE ` + tokenIsOlder}
	if hasLog {
		dropOutdated = []string{`DELETE FROM accounts WHERE ` + userDiffers, `DELETE FROM tokens WHERE ` + tokenDiffers}
	}
	if err := m.dropRemovedLogins(); err != nil {
		return err
	}
	if err := m.sql.ExecAll(dropOutdated); err != nil {
		return err
	}
	madeAt, err := backup.In(m.tx).MadeAt()
	if err != nil {
		return err
	}
	witnesses := []witness{
		{table: "accounts", isDue: true, text: sqlMissingUsers, isComplete: hasLog},
		{table: "accounts", isDue: m.request.HadOwner && m.request.MadeAt == madeAt, text: sqlOwnerIsGone},
		{table: "tokens", isDue: true, text: sqlMissingTokens, isComplete: hasLog},
	}
	for _, w := range witnesses {
		if err := m.ask(w); err != nil {
			return err
		}
	}
	return m.sql.ExecAll(sqlEndOutdatedLogins)
}

// A disk that drops a write leaves an older page, on which a deleted row still stands.
const (
	endedLogins          = `(SELECT subject FROM ` + login.LastAccessLines + ` WHERE action IN ('account removed', 'token revoked', '` + outbox.LoginLost + `'))`
	sqlDropRemovedUsers  = `DELETE FROM accounts WHERE 'account ' || name IN ` + endedLogins
	sqlDropRevokedTokens = `DELETE FROM tokens WHERE 'token ' || name IN ` + endedLogins
)

func (m *mender) dropRemovedLogins() error {
	if err := m.drop("accounts", sqlDropRemovedUsers); err != nil {
		return err
	}
	return m.drop("tokens", sqlDropRevokedTokens)
}

// A new password has ended the sessions from before it. Ending one is no loss.
var sqlEndOutdatedLogins = []string{
	`DELETE FROM sessions WHERE NOT EXISTS (SELECT 1 FROM accounts WHERE name = sessions.account AND (sessions.switched_from <> '' OR changed_at <= sessions.begun_at))
	OR switched_from <> '' AND switched_from NOT IN (SELECT name FROM accounts)`,
	`DELETE FROM approvals WHERE approver NOT IN (SELECT name FROM accounts)`,
}
