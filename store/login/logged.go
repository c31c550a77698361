package login

import (
	"context"

	"comanda/store/outbox"
)

// The operator log has a line for each change of a user or a token, so it is a witness against a damaged table.

// The conditions for such lines. By operator_log_subject.
const (
	changesAccount = `subject > 'account ' AND subject < 'account!' AND action IN ('password set', 'role set', 'account removed', '` + outbox.LoginLost + `')`
	changesToken   = `subject > 'token ' AND subject < 'token!' AND action IN ('token added', 'token revoked', '` + outbox.LoginLost + `')`
)

// LastAccessLines is a subquery with the last line about each user and each token.
const LastAccessLines = `(SELECT subject, action, detail FROM operator_log WHERE id IN (SELECT max(id) FROM operator_log
	WHERE (` + changesAccount + `) OR (` + changesToken + `) GROUP BY subject))`

const (
	namesOwner  = `subject > 'account ' AND subject < 'account!' AND detail = 'role ` + RoleOperate + `'`
	logHasOwner = `EXISTS (SELECT 1 FROM ` + LastAccessLines + ` AS latest WHERE ` + namesOwner + `)`

	sqlHasLostOwner = `SELECT NOT EXISTS (SELECT 1 FROM accounts WHERE role = '` + RoleOperate + `') AND ` + logHasOwner
	// SQLHasRemovedOwner is the query of HasRemovedOwner.
	SQLHasRemovedOwner = `SELECT EXISTS (SELECT 1 FROM operator_log WHERE ` + namesOwner + `) AND NOT ` + logHasOwner
)

// HasLostOwner reports whether the file at path has no user who may operate, although its operator log says that it has one.
// It reads as HasAccounts does.
func HasLostOwner(ctx context.Context, path string) (bool, error) {
	return askUnopened(ctx, path, sqlHasLostOwner)
}

// HasRemovedOwner reports whether the operator log of the file at path shows that a person has taken its last owner away. It
// reads as HasAccounts does.
func HasRemovedOwner(ctx context.Context, path string) (bool, error) {
	return askUnopened(ctx, path, SQLHasRemovedOwner)
}
